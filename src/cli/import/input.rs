//! The input of an import, which is read several times: first to check it, and then to write it.
//!
//! A pipe gives its bytes only once, so they are copied while they are read: into memory, and beyond a limit into a
//! private temporary file without a name.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use tempfile::SpooledTempFile;

use super::sorter::describe_failure;

/// Maximum size of the copy of a pipe in memory.
const COPY_BYTES_MAX: usize = 16 << 20;
/// Path under which the standard input can be opened as a file.
const STANDARD_INPUT: &str = "/dev/stdin";

/// A file or a pipe. Each reader starts at its beginning.
pub struct Input {
    path: PathBuf,
    pipe: Option<Arc<Mutex<CopiedPipe>>>,
}

struct CopiedPipe {
    pipe: File,
    copy: SpooledTempFile,
    copied_bytes: u64,
    /// A terminal would wait for more input after its end.
    has_ended: bool,
}

struct PipeReader {
    shared: Arc<Mutex<CopiedPipe>>,
    offset: u64,
}

impl Input {
    /// Opens a file, or the standard input for `-`.
    pub fn open(path: &Path) -> Result<Input, String> {
        let path = if path == Path::new("-") { Path::new(STANDARD_INPUT) } else { path };
        let file = open(path)?;
        let is_regular = file.metadata().is_ok_and(|metadata| metadata.is_file());
        if is_regular && !path.starts_with("/dev") && !path.starts_with("/proc") {
            return Ok(Input { path: path.to_owned(), pipe: None });
        }

        let copy = SpooledTempFile::new(COPY_BYTES_MAX);
        let pipe = CopiedPipe { pipe: file, copy, copied_bytes: 0, has_ended: false };
        Ok(Input { path: path.to_owned(), pipe: Some(Arc::new(Mutex::new(pipe))) })
    }

    /// The path, also for the standard input.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether the input is an ordinary file, which has a length and a directory.
    pub fn is_file(&self) -> bool {
        self.pipe.is_none()
    }

    /// Begins to read.
    pub fn reader(&self) -> Result<Box<dyn Read + Send>, String> {
        Ok(match &self.pipe {
            Some(shared) => Box::new(PipeReader { shared: shared.clone(), offset: 0 }),
            None => Box::new(open(&self.path)?),
        })
    }
}

fn open(path: &Path) -> Result<File, String> {
    File::open(path).map_err(|error| format!("cannot open the file: {error}"))
}

impl Read for PipeReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.shared.lock().read_at(buffer, self.offset)?;
        self.offset += read as u64;
        Ok(read)
    }
}

impl CopiedPipe {
    fn read_at(&mut self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let explain = |error| io::Error::other(describe_failure(error));
        self.copy.seek(SeekFrom::Start(offset)).map_err(explain)?;
        if offset < self.copied_bytes || self.has_ended || buffer.is_empty() {
            return self.copy.read(buffer).map_err(explain);
        }

        let read = self.pipe.read(buffer)?;
        self.copy.write_all(&buffer[..read]).map_err(explain)?;
        self.copied_bytes += read as u64;
        self.has_ended = read == 0;
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd;

    use super::*;

    #[test]
    fn every_reader_of_an_imported_pipe_gets_all_its_bytes_with_bounded_memory() {
        let bytes = b"0123456".repeat(COPY_BYTES_MAX / 6);
        let (pipe, mut writer) = io::pipe().expect("a pipe");
        let input = Input::open(Path::new(&format!("/dev/fd/{}", pipe.as_raw_fd()))).expect("opened");

        std::thread::scope(|scope| {
            let bytes = &bytes;
            scope.spawn(move || writer.write_all(bytes).expect("written"));
            let mut first = input.reader().expect("a reader");
            let mut of_first = vec![0; 10];
            first.read_exact(&mut of_first).expect("read");

            let mut of_second = Vec::new();
            input.reader().expect("a reader").read_to_end(&mut of_second).expect("read");
            first.read_to_end(&mut of_first).expect("read");
            assert!(of_first == *bytes && of_second == *bytes);
        });
        assert!(input.pipe.expect("a pipe").lock().copy.is_rolled());
    }
}
