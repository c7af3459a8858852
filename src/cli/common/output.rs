//! Macros that print the results of commands.

/// Prints a line on the standard output. If the reader has closed the pipe, the command ends (see `Stop`).
#[macro_export]
macro_rules! say {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        writeln!(std::io::stdout(), $($part)*)?
    }};
}

/// Prints text that already ends with a newline.
#[macro_export]
macro_rules! say_text {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        write!(std::io::stdout(), $($part)*)?
    }};
}
