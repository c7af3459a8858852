//! Splits a CSV file into records and checks their quotes; the `csv` crate then splits the records into fields.
//!
//! The crate accepts wrong quotes silently: a quote that is never closed swallows all following rows into one field. So
//! this reader tracks quotes by the same rules as the crate. It reports a missing closing quote in two cases:
//!
//! - The file ends within quotes.
//! - A quoted field spans several lines, and is followed by more text instead of a separator or line end.
//!
//! The reader returns one record at a time. It knows the line on which the record starts, for every style of line end.

use std::io::{self, Read};

use super::decode::DecodedText;

/// Maximum length of a record, in bytes. It is far above the size limit of a value, and keeps a file without line ends
/// from filling the memory.
pub const RECORD_BYTES_MAX: usize = 16 << 20;

/// Counts lines that end in `\n`, `\r\n` or `\r`.
#[derive(Clone, Copy, Debug)]
pub struct LineCounter {
    /// The line of the next byte, counted from 1.
    pub line: u64,
    after_return: bool,
}

impl LineCounter {
    /// Starts counting at the first byte of line `line`.
    pub fn at(line: u64) -> LineCounter {
        LineCounter { line, after_return: false }
    }

    /// Moves past a byte, and increases the line number if the byte starts a new line.
    pub fn pass(&mut self, byte: u8) {
        let ends = byte == b'\r' || (byte == b'\n' && !self.after_return);
        self.line += u64::from(ends);
        self.after_return = byte == b'\r';
    }
}

/// Position of the next byte within a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FieldState {
    /// At the start of the field, possibly after spaces.
    Begin,
    /// In unquoted text.
    Plain,
    /// Inside quotes.
    Quoted,
    /// After the closing quote, possibly after spaces.
    Closed,
}

/// The records of a text, each followed by `\n`. A single read returns bytes of one record only.
pub struct Records {
    text: DecodedText,
    separator: u8,
    /// Whether spaces after a separator are part of the separator.
    spaced: bool,
    lines: LineCounter,
    record: Vec<u8>,
    taken: usize,
    record_line: u64,
}

impl Records {
    /// Reads the records of a text. `lines` contains the line number of the text's next byte.
    pub fn new(text: DecodedText, separator: u8, spaced: bool, lines: LineCounter) -> Records {
        let record_line = lines.line;
        Records { text, separator, spaced, lines, record: Vec::new(), taken: 0, record_line }
    }

    /// The separator between fields.
    pub fn separator(&self) -> u8 {
        self.separator
    }

    /// The line on which the last returned record starts.
    pub fn line(&self) -> u64 {
        self.record_line
    }

    /// Reads the next record; returns false at the end. Errors start with their line number.
    fn advance(&mut self) -> Result<bool, String> {
        self.record.clear();
        self.taken = 0;
        let mut place = FieldState::Begin;
        let mut blanks = 0;
        // The line of the current opening quote, and of the last quoted field that spans several lines.
        let mut quote_line = 0;
        let mut spanning = None;
        let unclosed = |line: u64| {
            format!(
                "line {line}: a quote opens here and is not closed at the end of its field; a quote that belongs to the \
                 text is written twice, within quotes"
            )
        };

        loop {
            let bytes = self.text.fill().map_err(|error| format!("line {}: {error}", self.lines.line))?;
            if bytes.is_empty() {
                if place == FieldState::Quoted {
                    return Err(unclosed(quote_line));
                }
                if self.record.is_empty() && blanks == 0 {
                    return Ok(false);
                }
            }

            let mut taken = 0;
            let mut ended = bytes.is_empty();
            for &byte in bytes {
                taken += 1;
                if place != FieldState::Quoted && matches!(byte, b'\n' | b'\r') {
                    self.lines.pass(byte);
                    if self.record.is_empty() && blanks == 0 {
                        continue;
                    }
                    ended = true;
                    break;
                }

                if self.record.is_empty() && blanks == 0 {
                    self.record_line = self.lines.line;
                }
                let before = self.lines.line;
                self.lines.pass(byte);

                if place == FieldState::Quoted {
                    if byte == b'"' {
                        place = FieldState::Closed;
                    } else if self.lines.line > before {
                        spanning = Some(quote_line);
                    }
                    self.record.push(byte);
                    continue;
                }

                // Spaces at the edges of a field are only counted. The next byte shows whether they belong to its text.
                match byte {
                    b' ' if self.separator != b' ' && matches!(place, FieldState::Begin | FieldState::Closed) => {
                        blanks += 1;
                        continue;
                    }
                    _ if byte == self.separator => {
                        if place == FieldState::Begin && !self.spaced {
                            self.record.resize(self.record.len() + blanks, b' ');
                        }
                        place = FieldState::Begin;
                    }
                    b'"' if place == FieldState::Begin => {
                        place = FieldState::Quoted;
                        quote_line = before;
                    }
                    b'"' if place == FieldState::Closed && blanks == 0 => place = FieldState::Quoted,
                    _ => {
                        // Within one line, a quote in unquoted text and text after a closing quote are allowed. But if
                        // a quoted field of this record spans several lines, its closing quote is missing, and the
                        // field has swallowed the start of other rows.
                        if let Some(line) = spanning.filter(|_| byte == b'"' || place == FieldState::Closed) {
                            return Err(unclosed(line));
                        }
                        if !(place == FieldState::Begin && self.spaced) {
                            self.record.resize(self.record.len() + blanks, b' ');
                        }
                        place = FieldState::Plain;
                    }
                }
                blanks = 0;
                self.record.push(byte);
            }
            self.text.consume(taken);

            if ended {
                if place == FieldState::Begin && !self.spaced {
                    self.record.resize(self.record.len() + blanks, b' ');
                }
                self.record.push(b'\n');
                return Ok(true);
            }
            if self.record.len() + blanks > RECORD_BYTES_MAX {
                return Err(match place {
                    FieldState::Quoted => unclosed(quote_line),
                    _ => format!("line {}: the row is longer than {RECORD_BYTES_MAX} bytes", self.record_line),
                });
            }
        }
    }
}

impl Read for Records {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.taken == self.record.len() && !self.advance().map_err(io::Error::other)? {
            self.record.clear();
            return Ok(0);
        }

        let length = buffer.len().min(self.record.len() - self.taken);
        buffer[..length].copy_from_slice(&self.record[self.taken..self.taken + length]);
        self.taken += length;
        Ok(length)
    }
}

/// Skips one line of a text; returns false at the end of the text.
pub fn skip_line(text: &mut DecodedText, lines: &mut LineCounter) -> Result<bool, String> {
    let mut any = false;
    loop {
        let bytes = text.fill().map_err(|error| format!("line {}: {error}", lines.line))?;
        let end = bytes.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
        let taken = end.map_or(bytes.len(), |at| at + 1);
        if taken == 0 {
            return Ok(any);
        }

        any = true;
        bytes[..taken].iter().for_each(|&byte| lines.pass(byte));
        text.consume(taken);

        if end.is_some() {
            if lines.after_return && text.head(|head| !head.is_empty()).first() == Some(&b'\n') {
                lines.pass(b'\n');
                text.consume(1);
            }
            return Ok(true);
        }
    }
}
