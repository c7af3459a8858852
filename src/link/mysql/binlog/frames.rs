//! Splits the bytes of the log into events, and verifies their checksums.
//!
//! MySQL can compress a whole transaction into one event, a *payload*. This file expands it while it arrives, so the
//! memory depends only on the largest event inside.

use bytes::{Buf, BytesMut};
use zstd::stream::raw::{Decoder, Operation};

use super::fault::BinlogFault;
use super::input::Input;

/// The first event of a file.
pub const FORMAT: u8 = 15;
/// A compressed transaction. It appears after its events, without a body.
pub const PAYLOAD: u8 = 40;

const HEADER_BYTES: usize = 19;
/// The fields before the compressed bytes of a payload end within this size.
const PAYLOAD_HEADER_BYTES_MAX: usize = 128;
/// One step of the decompression gives at most this many bytes.
const EXPANDED_BYTES: usize = 32 << 10;

/// The start of each event.
#[derive(Clone, Copy)]
pub struct Header {
    /// When the server has created the event, in seconds since 1970.
    pub seconds: u64,
    /// The number of the event's type in the protocol.
    pub kind: u8,
    /// The id of the server that has created it.
    pub server: u64,
    size: usize,
    /// The offset of the next event in the file, or zero.
    pub end: u64,
    /// Whether a reader that does not know the type may skip the event.
    pub is_ignorable: bool,
}

impl Header {
    fn parse(bytes: &[u8]) -> Option<Header> {
        let mut input = Input(bytes);
        Some(Header {
            seconds: input.little(4)?,
            kind: input.byte()?,
            server: input.little(4)?,
            size: input.little(4)? as usize,
            end: input.little(4)?,
            is_ignorable: input.little(2)? & 0x80 != 0,
        })
    }
}

/// An event with its body.
pub type Frame = (Header, BytesMut);

/// The bytes that have arrived.
#[derive(Default)]
pub struct Frames {
    input: BytesMut,
    /// The size of a checksum in the present file.
    checksum_bytes: usize,
    payload: Option<Payload>,
}

struct Payload {
    header: Header,
    decoder: Decoder<'static>,
    /// The compressed bytes that the decoder has not taken yet.
    left: usize,
    checksum: crc32fast::Hasher,
    expanded: BytesMut,
}

impl Frames {
    /// Adds any number of bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
    }

    /// The next event. `None` if it needs more bytes.
    pub fn pop(&mut self) -> Result<Option<Frame>, BinlogFault> {
        if let Some(payload) = &mut self.payload {
            let frame = payload.pop(&mut self.input, self.checksum_bytes)?;
            self.payload.take_if(|_| frame.as_ref().is_some_and(|(header, _)| header.kind == PAYLOAD));
            return Ok(frame);
        }

        match Header::parse(&self.input) {
            Some(header) if header.kind == PAYLOAD && self.input.len() >= header.size.min(PAYLOAD_HEADER_BYTES_MAX) => {
                self.payload = Some(self.open_payload(header).ok_or(BinlogFault::Damaged)?);
                self.pop()
            }
            Some(header) if header.kind == FORMAT => {
                // The server changes flags of this event after it has computed the checksum.
                let Some(frame) = take_frame(&mut self.input, 0)? else { return Ok(None) };
                let algorithm = frame.1.iter().nth_back(4).filter(|it| **it <= 1).ok_or(BinlogFault::Damaged)?;
                self.checksum_bytes = 4 * usize::from(*algorithm);
                Ok(Some(frame))
            }
            _ => take_frame(&mut self.input, self.checksum_bytes),
        }
    }

    fn open_payload(&mut self, header: Header) -> Option<Payload> {
        // The fields give sizes and the algorithm. The decoder refuses any other than zstd.
        let mut fields = Input(self.input.get(HEADER_BYTES..)?);
        while fields.number()? != 0 {
            fields.string()?;
        }

        let start = self.input.len() - fields.0.len();
        let mut checksum = crc32fast::Hasher::new();
        checksum.update(&self.input.split_to(start));
        let left = header.size.checked_sub(start + self.checksum_bytes)?;
        Some(Payload { header, decoder: Decoder::new().ok()?, left, checksum, expanded: BytesMut::new() })
    }
}

impl Payload {
    fn pop(&mut self, input: &mut BytesMut, checksum_bytes: usize) -> Result<Option<Frame>, BinlogFault> {
        loop {
            if let Some((header, body)) = take_frame(&mut self.expanded, 0)? {
                return if header.kind == PAYLOAD {
                    Err(BinlogFault::Damaged)
                } else {
                    Ok(Some((Header { end: 0, ..header }, body)))
                };
            }

            // The last bytes contain the commit, so they wait for the checksum.
            if (self.left..self.left + checksum_bytes).contains(&input.len()) {
                return Ok(None);
            }

            let compressed = &input[..self.left.min(input.len())];
            let mut buffer = [0; EXPANDED_BYTES];
            let step = self.decoder.run_on_buffers(compressed, &mut buffer).map_err(|_| BinlogFault::Damaged)?;
            self.expanded.extend_from_slice(&buffer[..step.bytes_written]);
            self.checksum.update(&input.split_to(step.bytes_read));
            self.left -= step.bytes_read;
            if self.left == 0 && !input.starts_with(&self.checksum.clone().finalize().to_le_bytes()[..checksum_bytes]) {
                return Err(BinlogFault::Damaged);
            }

            match (step.bytes_read + step.bytes_written, self.left) {
                (1.., _) => {}
                (0, 1..) => return Ok(None),
                (0, 0) if self.expanded.is_empty() => {
                    input.advance(checksum_bytes);
                    return Ok(Some((self.header, BytesMut::new())));
                }
                (0, 0) => return Err(BinlogFault::Damaged),
            }
        }
    }
}

fn take_frame(input: &mut BytesMut, checksum_bytes: usize) -> Result<Option<Frame>, BinlogFault> {
    let Some(header) = Header::parse(input).filter(|header| header.size <= input.len()) else { return Ok(None) };
    if header.size < HEADER_BYTES + checksum_bytes {
        return Err(BinlogFault::Damaged);
    }

    let mut event = input.split_to(header.size - checksum_bytes);
    if checksum_bytes > 0 && input.get_u32_le() != crc32fast::hash(&event) {
        return Err(BinlogFault::Damaged);
    }
    event.advance(HEADER_BYTES);
    Ok(Some((header, event)))
}
