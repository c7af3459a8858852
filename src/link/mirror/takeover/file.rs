//! The file in which a rejoin saves the lost changes: JSON lines that only their owner can read.
//!
//! The lines go to a draft beside the file. The draft gets the file's name by a hard link once it is complete and
//! synced. So the file is never partial and never replaces another one. Its first line names the rejoin, so a repeated
//! command recognises its own file. The calls block, which suits a command that does nothing else.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Result, Row};

use crate::record::Record;

/// The totals of a file, as in its last line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saved {
    /// The number of puts and deletions.
    pub rows: u64,
    /// The number of changes of tables and views.
    pub schema_changes: u64,
    /// The tables without the history since the cut. The file has only the last state of their keys.
    pub compared: Vec<String>,
}

/// A file that does not have its name yet. Dropping it removes the draft.
pub struct DraftFile {
    path: PathBuf,
    draft: PathBuf,
    out: BufWriter<File>,
    /// The totals so far.
    pub saved: Saved,
}

impl DraftFile {
    /// Begins the file with this line.
    pub fn create(path: &Path, first: &Value) -> Result<DraftFile> {
        if path.symlink_metadata().is_ok() {
            return Err(failed(path, &io::ErrorKind::AlreadyExists.into()));
        }

        let mut draft = path.as_os_str().to_owned();
        draft.push(format!(".partial-{:016x}", random_u64()));
        let file = File::options().write(true).create_new(true).mode(0o600).open(&draft);
        let out = BufWriter::new(file.map_err(|error| failed(path, &error))?);

        let mut draft = DraftFile { path: path.to_owned(), draft: draft.into(), out, saved: Saved::default() };
        draft.line(first)?;
        Ok(draft)
    }

    /// Appends a line that the totals do not count.
    pub fn line(&mut self, line: &Value) -> Result<()> {
        writeln!(self.out, "{line}").map_err(|error| failed(&self.path, &error))
    }

    /// Appends a put or a deletion, as links write them.
    pub fn row(&mut self, table: &str, row: Row) -> Result<()> {
        let mut line = Vec::new();
        Record::Row(row).write_json(table, &mut line);
        line.push(b'\n');
        self.saved.rows += 1;
        self.out.write_all(&line).map_err(|error| failed(&self.path, &error))
    }

    /// Like [`DraftFile::row`], with the value that the key had before.
    pub fn row_after(&mut self, table: &str, row: Row, before: &str) -> Result<()> {
        let mut json = Vec::new();
        Record::Row(row).write_json(table, &mut json);
        let mut line: Value = serde_json::from_slice(&json).expect("a record is JSON");
        line["before"] = before.into();

        self.saved.rows += 1;
        self.line(&line)
    }

    /// Appends the totals, and makes the file durable under its name.
    pub fn finish(mut self) -> Result<Saved> {
        let mut last = json!(self.saved);
        last["type"] = "end".into();
        self.line(&last)?;
        self.publish().map_err(|error| failed(&self.path, &error))?;
        Ok(self.saved.clone())
    }

    fn publish(&mut self) -> io::Result<()> {
        self.out.flush()?;
        self.out.get_ref().sync_all()?;
        std::fs::hard_link(&self.draft, &self.path)?;
        sync_directory(&self.path)
    }
}

impl Drop for DraftFile {
    fn drop(&mut self) {
        // A draft that stays only takes space.
        let _ = std::fs::remove_file(&self.draft);
    }
}

/// The totals of the file, if it is complete and durable and begins with this line.
pub fn recognise(path: &Path, first: &Value) -> Option<Saved> {
    let mut input = BufReader::new(path.is_file().then(|| File::open(path))?.ok()?);
    let expected = format!("{first}\n").into_bytes();
    let mut found = vec![0; expected.len()];
    input.read_exact(&mut found).ok().filter(|()| found == expected)?;
    let saved = serde_json::from_str(&input.lines().map_while(io::Result::ok).last()?).ok()?;
    sync_directory(path).ok().map(|()| saved)
}

fn sync_directory(file: &Path) -> io::Result<()> {
    File::open(file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))?.sync_all()
}

fn failed(path: &Path, error: &io::Error) -> Error {
    let path = path.display();
    Error::invalid(match error.kind() {
        io::ErrorKind::AlreadyExists => format!("{path} exists already, and is never overwritten: name a new file"),
        _ => format!("cannot write {path}: {error}; nothing was rolled back: correct that, or name another file"),
    })
}
