//! The replicated state machine of a group. It applies log entries, and provides snapshots of its state for replicas
//! that lag too far.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::Outcomes;
use trivet_storage as storage;

/// A committed entry for the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Index in the log.
    pub index: u64,
    /// The proposal. None for entries of Raft itself (the first entry of a new leader, or a change of members). These
    /// do not change the state.
    pub payload: Option<Bytes>,
    /// Log index of the membership configuration in effect at this entry; 0 for the initial members.
    pub members_at: u64,
}

/// A deterministic state machine. A group calls it from one task, in log order.
///
/// The *mark* is Raft's position in the log: the last applied log id, and the members. The state machine does not
/// interpret it, but must store it in the same batch as the effects of the entries. So after a crash, the state still
/// matches its mark.
pub trait Machine: Send + 'static {
    /// The last stored mark, as recovered from storage.
    fn mark(&self) -> Option<Bytes>;

    /// Applies entries in order, and writes their effects together with `mark` as one batch. Returns one [`Outcomes`]
    /// per entry, empty for an entry without payload. An error stops the replica.
    fn apply(&mut self, entries: Vec<Entry>, mark: Bytes) -> storage::Result<Vec<Outcomes>>;

    /// Like [`Machine::apply`], but the batch may end after any entry, because short entries can have large effects.
    /// Returns the outcomes of the applied entries, at least one. `mark_after` gives the mark for a number of entries.
    ///
    /// `following` is the payload after these entries, if the replica has it in memory. It may never be committed.
    fn apply_some(
        &mut self,
        entries: &[Entry],
        following: Option<&Bytes>,
        mark_after: &dyn Fn(usize) -> Bytes,
    ) -> storage::Result<Vec<Outcomes>> {
        let _ = following;
        self.apply(entries.to_vec(), mark_after(entries.len()))
    }

    /// Returns a [`Cutter`], which takes snapshots of the state on any thread.
    fn cutter(&self) -> Arc<dyn Cutter>;

    /// Durably replaces the whole state with the files of a snapshot. `summary` is the snapshot's [`Cut::summary`].
    /// Afterwards `mark` returns the snapshot's mark. `name` is unique for each installation; storage uses it for file
    /// names and logs.
    fn install(&mut self, name: &str, summary: &Bytes, files: Vec<PathBuf>) -> storage::Result<()>;
}

/// Takes snapshots ("cuts") of a state machine's state, and checks snapshots from other replicas.
pub trait Cutter: Send + Sync + 'static {
    /// The mark that is stored now. None if no entry was ever applied.
    fn mark(&self) -> storage::Result<Option<Bytes>>;

    /// Checks by its summary whether a snapshot from another replica may be installed here. If not, returns the reason
    /// as text. The group calls this before openraft gets the snapshot, because openraft cannot refuse it afterwards.
    fn may_install(&self, summary: &Bytes) -> storage::Result<Result<(), String>>;

    /// Takes a snapshot of the current state, without writing files yet. [`Cut::next_file`] writes them to `directory`,
    /// which must exist by then.
    fn cut(&self, directory: &Path) -> storage::Result<Box<dyn Cut>>;
}

/// A snapshot of a state machine's state, written file by file.
pub trait Cut: Send + 'static {
    /// The mark that belongs to the snapshot's state.
    fn mark(&self) -> &Bytes;

    /// Information that the receiver's state machine needs before it installs the snapshot ([`Cutter::may_install`]).
    fn summary(&self) -> Bytes;

    /// Writes the next file and returns its path, or `None` after the last file. Blocks on the disk. The caller deletes
    /// each file before it requests the next one, so at most one is on the disk.
    fn next_file(&mut self) -> storage::Result<Option<PathBuf>>;
}
