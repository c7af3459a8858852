//! The one way from a command to the standard output and the standard error.
//!
//! Names, documents and errors contain text that other users wrote. Everything that is printed here has its control
//! and direction characters escaped, so no such text can steer a terminal or reorder a line. A closed output never
//! causes a panic.
//!
//! `eprintln!` and `eprint!` replace the macros of the standard library in all commands, so no message can miss this.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::io::{self, IsTerminal, Write};

use trivet_base::runtime::error_log;

/// Prints a line on the standard output (see [`print`](crate::common::output::print)).
#[macro_export]
macro_rules! say {
    ($($part:tt)*) => {
        $crate::common::output::print(&(format!($($part)*) + "\n"))?
    };
}

/// Prints text that already ends with a newline.
#[macro_export]
macro_rules! say_text {
    ($($part:tt)*) => {
        $crate::common::output::print(&format!($($part)*))?
    };
}

/// Prints a line on the standard error (see [`print_error`](crate::common::output::print_error)).
#[macro_export]
macro_rules! eprintln {
    () => {
        $crate::common::output::print_error("\n")
    };
    ($($part:tt)*) => {
        $crate::common::output::print_error(&(format!($($part)*) + "\n"))
    };
}

/// Prints text that already ends with a newline on the standard error.
#[macro_export]
macro_rules! eprint {
    ($($part:tt)*) => {
        $crate::common::output::print_error(&format!($($part)*))
    };
}

/// Whether a character steers a terminal, changes the direction of text, or is an invisible space or line break. The
/// console escapes the same ones. Joiners stay, because many scripts and emoji need them.
fn is_unsafe(c: char) -> bool {
    match c {
        '\n' | '\t' => false,
        // Unicode's property Bidi_Control.
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
        '\u{200b}' | '\u{2028}' | '\u{2029}' | '\u{feff}' => true,
        _ => c.is_control(),
    }
}

/// Escapes control and direction characters, except line feeds and tabs. The escapes are those of JSON, so a JSON text
/// keeps its meaning.
pub fn escaped(text: &str) -> Cow<'_, str> {
    if !text.contains(is_unsafe) {
        return Cow::Borrowed(text);
    }

    let mut safe = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unsafe(c) {
            let _ = write!(safe, "\\u{:04x}", u32::from(c));
        } else {
            safe.push(c);
        }
    }
    Cow::Owned(safe)
}

/// Prints on the standard output. If the reader has closed the pipe, the text is dropped: the command still finishes
/// its work, and its exit code still reports the result.
pub fn print(text: &str) -> io::Result<()> {
    match stream(text) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        printed => printed,
    }
}

/// Prints a part of a long output. Fails if the reader has closed the pipe, which ends the command (see `Stop`).
pub fn stream(text: &str) -> io::Result<()> {
    write(escaped(text).as_bytes())
}

/// Like [`stream`], for stored text that a pipe or a file must get unchanged. Only a terminal gets it escaped.
pub fn stream_stored(text: &str) -> io::Result<()> {
    if io::stdout().is_terminal() { stream(text) } else { write(text.as_bytes()) }
}

/// Prints on the standard error. A failure is ignored, because there is no other place to report it.
pub fn print_error(text: &str) {
    // The test harness captures only the printing macros of `std`, which panic if they cannot write.
    if cfg!(test) {
        return std::eprint!("{}", escaped(text));
    }

    error_log::write(escaped(text).as_bytes());
    error_log::flush();
}

/// A writer for logs. Unlike [`print_error`], it does not wait for the queue of [`error_log`].
pub struct ErrorWriter;

impl Write for ErrorWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        error_log::write(escaped(&String::from_utf8_lossy(bytes)).as_bytes());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn write(bytes: &[u8]) -> io::Result<()> {
    if cfg!(test) {
        std::print!("{}", String::from_utf8_lossy(bytes));
        return Ok(());
    }

    let mut out = io::stdout().lock();
    out.write_all(bytes)?;
    out.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn direction_characters_are_escaped_but_joiners_and_right_to_left_letters_stay() {
        assert_eq!(escaped("a\u{202e}b\u{2066}\u{200f}\u{2028}"), r"a\u202eb\u2066\u200f\u2028");
        assert_eq!(escaped("\u{5d0}\u{200c}\u{200d}"), "\u{5d0}\u{200c}\u{200d}");
    }

    #[test]
    fn control_characters_are_escaped_and_json_keeps_its_meaning() {
        assert_eq!(escaped("ä\tb\n\x1b[2J\r\u{9b}"), "ä\tb\n\\u001b[2J\\u000d\\u009b");
        let document = serde_json::json!({"all": ('\0'..='\u{ffff}').collect::<String>()});
        let printed = escaped(&document.to_string()).into_owned();
        assert!(!printed.contains(char::is_control));
        assert_eq!(serde_json::from_str::<serde_json::Value>(&printed).expect("JSON"), document);
    }
}
