//! Reads the numbers and strings of the protocol. Each method returns `None` if the input is too short or invalid.

use std::io::Read;

use flate2::bufread::{DeflateDecoder, ZlibDecoder};

use crate::mysql::value::big_endian;

/// The bytes that remain.
#[derive(Clone, Copy, Default)]
pub struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    /// Takes this many bytes from the start.
    pub fn take(&mut self, count: impl TryInto<usize>) -> Option<&'a [u8]> {
        self.0.split_off(..count.try_into().ok()?)
    }

    /// Takes the next byte.
    pub fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// A little-endian number of up to eight bytes.
    pub fn little(&mut self, bytes: usize) -> Option<u64> {
        let mut all = [0; 8];
        all.get_mut(..bytes)?.copy_from_slice(self.take(bytes)?);
        Some(u64::from_le_bytes(all))
    }

    /// The same with a sign.
    pub fn signed(&mut self, bytes: usize) -> Option<i64> {
        let number = self.little(bytes)?;
        let unused = 64 - 8 * bytes as u32;
        Some(number.checked_shl(unused)? as i64 >> unused)
    }

    /// A big-endian number of up to eight bytes.
    pub fn big(&mut self, bytes: usize) -> Option<u64> {
        big_endian(self.take(bytes)?)
    }

    /// A length-encoded number: the first byte is the number itself, or says how many bytes follow.
    pub fn number(&mut self) -> Option<u64> {
        match self.byte()? {
            small @ ..=250 => Some(small.into()),
            252 => self.little(2),
            253 => self.little(3),
            254 => self.little(8),
            _ => None,
        }
    }

    /// A number of MySQL's serialization library: the lowest bits of the first byte count the further bytes.
    pub fn varint(&mut self) -> Option<u64> {
        match self.0.first()?.trailing_ones() as usize + 1 {
            9 => self.byte().and_then(|_| self.little(8)),
            bytes => Some(self.little(bytes)? >> bytes),
        }
    }

    /// Bytes after their length-encoded count.
    pub fn string(&mut self) -> Option<&'a [u8]> {
        self.number().and_then(|count| self.take(count))
    }

    /// Bytes after a count of this size.
    pub fn counted(&mut self, bytes: usize) -> Option<&'a [u8]> {
        self.little(bytes).and_then(|count| self.take(count))
    }

    /// Bytes before a zero.
    pub fn terminated(&mut self) -> Option<&'a [u8]> {
        let text = self.take(self.0.iter().position(|byte| *byte == 0)?)?;
        self.byte().map(|_| text)
    }

    /// Expands the rest of an event, which MariaDB has compressed.
    pub fn inflate(mut self) -> Option<Vec<u8>> {
        let header = self.byte().filter(|header| (0x81..=0x84).contains(header))?;
        let length = self.big(usize::from(header & 7))?;
        read_exactly(ZlibDecoder::new(self.0), length)
    }

    /// Expands the value of a COMPRESSED column. Its header can also mean no compression, or no zlib wrapper.
    pub fn inflate_column(mut self) -> Option<Vec<u8>> {
        match self.0 {
            [] => Some(Vec::new()),
            [0, plain @ ..] => Some(plain.to_vec()),
            [0x89..=0x8c, ..] => {
                let length = self.byte().and_then(|header| self.big(usize::from(header & 7)))?;
                read_exactly(DeflateDecoder::new(self.0), length)
            }
            _ => self.inflate(),
        }
    }
}

fn read_exactly(decoder: impl Read, length: u64) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    decoder.take(length + 1).read_to_end(&mut out).ok()?;
    (out.len() as u64 == length).then_some(out)
}
