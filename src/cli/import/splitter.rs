//! Splits a text into JSON documents: one per line, spread over several lines, or in an array.
//!
//! `import`, `order import`, `batch` and `transact` all read their files with it, so they accept the same forms.

use serde_json::value::RawValue;

use super::decode::DecodedText;
use super::nested::ListFinder;
use super::records::LineCounter;

/// Finds the bounds of documents. It does not check their syntax.
pub struct JsonSplitter {
    text: DecodedText,
    lines: LineCounter,
    bytes_max: usize,
    document: Vec<u8>,
    /// The line on which the current array starts; `None` outside of an array.
    array: Option<u64>,
    /// The start of an object that only wraps an array of documents, without white space.
    wrapper: Option<String>,
    /// Whether the current array lies in such an object.
    is_wrapped: bool,
    /// Finds the arrays if they lie within documents.
    nested: Option<ListFinder>,
}

/// The text of one document.
pub struct SplitDocument<'a> {
    /// The line on which it starts.
    pub line: u64,
    /// Its bytes, which may be invalid JSON.
    pub json: &'a [u8],
    /// False if the document is invalid and too long. The splitter then cannot find the next one.
    pub is_whole: bool,
}

impl JsonSplitter {
    /// Splits a text into documents of at most `bytes_max` bytes. `lines` has the line number of the text's next byte.
    pub(super) fn new(text: DecodedText, lines: LineCounter, bytes_max: usize) -> JsonSplitter {
        JsonSplitter {
            text,
            lines,
            bytes_max,
            document: Vec::new(),
            array: None,
            wrapper: None,
            is_wrapped: false,
            nested: None,
        }
    }

    /// If an object begins with a list of this name, the documents are the elements of that list.
    pub(super) fn unwrapping(self, name: Option<&str>) -> JsonSplitter {
        JsonSplitter { wrapper: name.map(|name| format!("{{\"{name}\":[")), ..self }
    }

    /// With a path, the documents are the elements of the lists at that path.
    pub(super) fn within(self, path: Option<String>) -> JsonSplitter {
        JsonSplitter { nested: path.map(ListFinder::new), ..self }
    }

    /// Splits a text that is in memory. All its documents are whole.
    pub fn in_memory(text: &str) -> JsonSplitter {
        JsonSplitter::new(DecodedText::in_memory(text.into()), LineCounter::at(1), text.len())
    }

    /// The next document; `None` at the end. An error starts with its line number, and ends the text.
    pub fn next_document(&mut self) -> Result<Option<SplitDocument<'_>>, String> {
        let Some(line) = self.find()? else { return Ok(None) };
        let is_whole = self.take(0)?;
        if !is_whole && serde_json::from_slice::<&RawValue>(&self.document).is_err_and(|error| error.is_eof()) {
            return Err(format!("line {line}: the document is longer than {} bytes", self.bytes_max));
        }
        Ok(Some(SplitDocument { line, json: &self.document, is_whole }))
    }

    /// Skips the text between documents and returns the line of the next document.
    fn find(&mut self) -> Result<Option<u64>, String> {
        loop {
            if let (Some(finder), None) = (&mut self.nested, self.array) {
                if !finder.enter_next(&mut self.text, &mut self.lines)? {
                    return Ok(None);
                }
                self.array = Some(self.lines.line);
            }

            let bytes = self.text.fill().map_err(|error| format!("line {}: {error}", self.lines.line))?;
            if bytes.is_empty() {
                return match self.array {
                    Some(line) => {
                        Err(format!("line {line}: the array that begins here does not end: the file is cut off"))
                    }
                    None => Ok(None),
                };
            }

            let mut taken = 0;
            let mut is_found = false;
            for &byte in bytes {
                match byte {
                    _ if self.array.is_none() && self.nested.is_some() => break,
                    b'[' if self.array.is_none() => self.array = Some(self.lines.line),
                    b']' if self.array.is_some() => self.array = None,
                    b' ' | b'\t' | b'\r' | b'\n' | b',' => {}
                    _ => {
                        is_found = true;
                        break;
                    }
                }
                self.lines.pass(byte);
                taken += 1;
            }
            self.text.consume(taken);

            // The fields after the array of a wrapper are no documents, so skip them.
            if self.is_wrapped && self.array.is_none() {
                self.is_wrapped = false;
                self.take(1)?;
            } else if is_found && !self.enter_wrapper() {
                return Ok(Some(self.lines.line));
            }
        }
    }

    /// Moves into the array of a wrapper. Returns false if no wrapper begins here.
    fn enter_wrapper(&mut self) -> bool {
        let (Some(wrapper), None) = (&self.wrapper, self.array) else { return false };
        let is_token = |byte: &&u8| !byte.is_ascii_whitespace();
        let head = self.text.head(|head| head.iter().filter(is_token).nth(wrapper.len()).is_some());
        if !head.iter().filter(is_token).take(wrapper.len()).eq(wrapper.as_bytes()) {
            return false;
        }

        let length = head.iter().take_while(|byte| **byte != b'[').count() + 1;
        head[..length].iter().for_each(|byte| self.lines.pass(*byte));
        self.text.consume(length);
        self.array = Some(self.lines.line);
        self.is_wrapped = true;
        true
    }

    /// Reads the next document into `self.document`. Text without brackets is read up to the end of its line. Returns
    /// false if the document is too long to be read completely. `depth` brackets are open already.
    fn take(&mut self, mut depth: u64) -> Result<bool, String> {
        self.document.clear();
        let mut quoted = false;
        let mut escaped = false;
        loop {
            let bytes = self.text.fill().map_err(|error| format!("line {}: {error}", self.lines.line))?;
            if bytes.is_empty() {
                return Ok(true);
            }

            let mut taken = 0;
            let mut ended = false;
            for &byte in bytes {
                // A line end ends the document in two cases: within a string, where JSON does not allow it, and outside
                // of all brackets, where the next line is another document.
                if matches!(byte, b'\n' | b'\r') && (quoted || depth == 0) {
                    ended = true;
                    break;
                }
                taken += 1;
                self.lines.pass(byte);
                if quoted {
                    quoted = byte != b'"' || escaped;
                    escaped = byte == b'\\' && !escaped;
                    continue;
                }

                match byte {
                    b'"' => quoted = true,
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' => {
                        depth = depth.saturating_sub(1);
                        ended = depth == 0;
                    }
                    _ => {}
                }
                if ended {
                    break;
                }
            }

            self.document.extend_from_slice(&bytes[..taken]);
            self.text.consume(taken);
            if ended || self.document.len() > self.bytes_max {
                return Ok(ended);
            }
        }
    }
}
