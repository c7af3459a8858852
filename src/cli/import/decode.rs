//! Reads the text of a file: decompresses it and converts it to UTF-8. The caller can look ahead without consuming the
//! text.
//!
//! A byte-order mark determines the encoding, otherwise `--encoding` does. Without both, the text is UTF-8, or UTF-16
//! if its first bytes look like UTF-16. Invalid bytes are never replaced: the caller gets the text before them, and
//! then an error.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use encoding_rs::{Decoder, DecoderResult, UTF_8, UTF_16BE, UTF_16LE};
use flate2::bufread::MultiGzDecoder;
use oem_cp::code_table::DECODING_TABLE_CP_MAP;
use oem_cp::code_table_type::TableType;

/// Size of the read buffer, in bytes: large enough that system calls cost little.
const BUFFER_BYTES: usize = 256 << 10;
/// Bytes of text decoded at a time.
const PIECE_BYTES: usize = 64 << 10;
/// Maximum bytes of text that [`DecodedText::head`] returns: a few hundred rows.
pub const HEAD_BYTES: usize = 64 << 10;
/// Number of leading bytes that identify the file type.
const MAGIC_BYTES: usize = 4;

const GZIP: &[u8] = &[0x1f, 0x8b];
/// First bytes of common formats that are not text. The second value names the format and says how to convert the file.
const NO_TEXT: [(&[u8], &str); 6] = [
    (b"PK\x03\x04", "a workbook (xlsx, ods) or a ZIP archive: save the sheet as CSV, or unpack the archive"),
    (&[0xd0, 0xcf, 0x11, 0xe0], "an Excel workbook (xls): save the sheet as CSV"),
    (
        &[0x28, 0xb5, 0x2f, 0xfd],
        "compressed with zstd: unpack it, for instance with zstdcat FILE | trivet import TABLE -",
    ),
    (&[0xfd, b'7', b'z', b'X'], "compressed with xz: unpack it, for instance with xzcat FILE | trivet import TABLE -"),
    (b"BZh", "compressed with bzip2: unpack it, for instance with bzcat FILE | trivet import TABLE -"),
    (&[0xff, 0xfe, 0, 0], "UTF-32: save it as UTF-8"),
];

/// Error text for invalid bytes if no encoding was given and all text before them is ASCII.
const NOT_UTF_8: &str =
    "not UTF-8: name the file's encoding, for instance --encoding windows-1252 (Excel in Western Europe and America)";
const DAMAGED: &str = "an invalid character, although the text before it is valid: correct it in the file";
const OTHER_ENCODING: &str = "a character that is invalid in this encoding: choose another one with --encoding";

/// A character encoding that `--encoding` accepts: an encoding that web browsers know, or a DOS code page.
#[derive(Clone, Copy, Debug)]
pub enum Encoding {
    /// An encoding of the WHATWG Encoding Standard.
    Standard(&'static encoding_rs::Encoding),
    /// A DOS code page, with the characters for the bytes from 128 to 255.
    Oem(&'static TableType),
}

impl Encoding {
    /// Finds an encoding by name, such as `windows-1252`, `utf-16le`, `shift_jis` or `cp850`.
    pub fn parse(name: &str) -> Result<Encoding, String> {
        let standard = encoding_rs::Encoding::for_label_no_replacement(name.as_bytes());
        let oem = || {
            let name = name.to_ascii_lowercase();
            let number = ["cp", "ibm", "oem", "dos"].iter().find_map(|prefix| name.strip_prefix(prefix));
            DECODING_TABLE_CP_MAP.get(&number?.trim_start_matches('-').parse::<u16>().ok()?).map(Encoding::Oem)
        };

        standard.map(Encoding::Standard).or_else(oem).ok_or_else(|| {
            format!(
                "'{name}' is not a known encoding: common ones are utf-8, utf-16le, windows-1252 (Excel in Western Europe \
                 and America), windows-1250 (Central Europe), windows-1251 (Cyrillic), shift_jis, gbk, macintosh and cp850"
            )
        })
    }
}

enum Decode {
    Standard(Decoder),
    Oem(&'static TableType),
}

/// Text that is decoded to UTF-8 while it is read.
pub struct DecodedText {
    source: Box<dyn BufRead + Send>,
    decode: Decode,
    /// Error text for invalid bytes; `None` if it depends on the text decoded before them.
    invalid_bytes_error: Option<&'static str>,
    /// Decoded text; the part before `at` has been consumed.
    buffer: Vec<u8>,
    at: usize,
    /// Whether any non-ASCII character has been decoded.
    beyond_ascii: bool,
    ended: bool,
    trouble: Option<String>,
}

impl DecodedText {
    /// Opens a source, which may be gzipped.
    pub fn open(source: impl Read + Send + 'static, encoding: Option<Encoding>) -> Result<DecodedText, String> {
        let (head, rest) = begin(source).map_err(|error| format!("cannot read: {error}"))?;
        let gzipped = head.starts_with(GZIP);
        let raw = BufReader::with_capacity(BUFFER_BYTES, Cursor::new(head).chain(rest));
        let plain: Box<dyn BufRead + Send> = if gzipped {
            Box::new(BufReader::with_capacity(BUFFER_BYTES, MultiGzDecoder::new(raw)))
        } else {
            Box::new(raw)
        };

        // Check the type after the decompression, because a gzipped file can also contain a workbook.
        let (head, rest) = begin(plain).map_err(|error| format!("line 1: {}", describe_error(&error)))?;
        if let Some((_, what)) = NO_TEXT.iter().find(|(magic, _)| head.starts_with(magic)) {
            return Err(format!("the file is {what}"));
        }

        let marked = encoding_rs::Encoding::for_bom(&head).map(|(marked, _)| marked);
        // UTF-16 without a byte-order mark is recognised if it starts with Latin text, because every other byte is then
        // zero.
        let unmarked = match head[..] {
            [1..=255, 0, 1..=255, 0] => UTF_16LE,
            [0, 1..=255, 0, 1..=255] => UTF_16BE,
            _ => UTF_8,
        };

        let (decode, invalid_bytes_error) = match (marked, encoding) {
            (Some(marked), _) => (Decode::Standard(marked.new_decoder_with_bom_removal()), Some(DAMAGED)),
            (None, Some(Encoding::Standard(named))) => {
                (Decode::Standard(named.new_decoder_without_bom_handling()), Some(OTHER_ENCODING))
            }
            (None, Some(Encoding::Oem(table))) => (Decode::Oem(table), Some(OTHER_ENCODING)),
            (None, None) => {
                let invalid_bytes_error = (unmarked != UTF_8).then_some(DAMAGED);
                (Decode::Standard(unmarked.new_decoder_without_bom_handling()), invalid_bytes_error)
            }
        };
        Ok(DecodedText {
            source: Box::new(Cursor::new(head).chain(rest)),
            decode,
            invalid_bytes_error,
            ..DecodedText::in_memory(Vec::new())
        })
    }

    /// Text that is already in memory.
    pub fn in_memory(buffer: Vec<u8>) -> DecodedText {
        DecodedText {
            source: Box::new(io::empty()),
            decode: Decode::Standard(UTF_8.new_decoder_without_bom_handling()),
            invalid_bytes_error: None,
            buffer,
            at: 0,
            beyond_ascii: false,
            ended: false,
            trouble: None,
        }
    }

    /// Returns the next part of the text without consuming it. Reads only until `enough` accepts the text or
    /// [`HEAD_BYTES`] are available, because another read could block on a pipe.
    pub fn head(&mut self, enough: impl Fn(&[u8]) -> bool) -> &[u8] {
        while self.buffer.len() - self.at < HEAD_BYTES && !self.ended && !enough(&self.buffer[self.at..]) {
            self.decode_more();
        }
        let end = self.buffer.len().min(self.at + HEAD_BYTES);
        &self.buffer[self.at..end]
    }

    /// The error at which decoding stopped, if any.
    pub fn trouble(&self) -> Option<&str> {
        self.trouble.as_deref()
    }

    /// Returns the next part of the text; empty at the end. After an error, every further call returns the same error.
    pub fn fill(&mut self) -> Result<&[u8], String> {
        if self.at == self.buffer.len() {
            self.buffer.clear();
            self.at = 0;
            while self.buffer.is_empty() && !self.ended {
                self.decode_more();
            }
        }

        match &self.trouble {
            Some(trouble) if self.at == self.buffer.len() => Err(trouble.clone()),
            _ => Ok(&self.buffer[self.at..]),
        }
    }

    /// Consumes bytes that [`DecodedText::fill`] or [`DecodedText::head`] returned.
    pub fn consume(&mut self, bytes: usize) {
        self.at = self.buffer.len().min(self.at + bytes);
    }

    /// Decodes the next part of the text, or notes that the text has ended, perhaps because of an error.
    fn decode_more(&mut self) {
        let encoded = match self.source.fill_buf() {
            Ok(encoded) => encoded,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => return,
            Err(error) => {
                self.trouble = Some(describe_error(&error));
                self.ended = true;
                return;
            }
        };

        let last = encoded.is_empty();
        let begin = self.buffer.len();
        let (taken, fits) = match &mut self.decode {
            Decode::Standard(decoder) => {
                self.buffer.resize(begin + PIECE_BYTES, 0);
                let (result, taken, written) =
                    decoder.decode_to_utf8_without_replacement(encoded, &mut self.buffer[begin..], last);
                self.buffer.truncate(begin + written);
                self.ended = last && result == DecoderResult::InputEmpty;
                (taken, !matches!(result, DecoderResult::Malformed(..)))
            }
            Decode::Oem(table) => {
                let piece = &encoded[..encoded.len().min(PIECE_BYTES)];
                let known: String = piece.iter().map_while(|&byte| table.decode_char_checked(byte)).collect();
                self.buffer.extend_from_slice(known.as_bytes());
                self.ended = last;
                (piece.len(), known.chars().count() == piece.len())
            }
        };
        self.source.consume(taken);

        self.beyond_ascii |= !self.buffer[begin..].is_ascii();
        if !fits {
            self.ended = true;
            let invalid_bytes_error =
                self.invalid_bytes_error.unwrap_or(if self.beyond_ascii { DAMAGED } else { NOT_UTF_8 });
            self.trouble = Some(invalid_bytes_error.to_owned());
        }
    }
}

/// Splits off the first bytes of a source. Reads several times if necessary, because a pipe may return one byte at a
/// time.
fn begin<R: Read>(mut source: R) -> io::Result<(Vec<u8>, R)> {
    let mut head = Vec::new();
    source.by_ref().take(MAGIC_BYTES as u64).read_to_end(&mut head)?;
    Ok((head, source))
}

fn describe_error(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => "the compressed data ends early: the file is cut off".to_owned(),
        _ => error.to_string(),
    }
}
