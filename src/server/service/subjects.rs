//! Names the table, key and sender of a call for the slow log.
//!
//! Every call pays for this, so a call for rows only borrows, and shares the bytes of its first key.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use compact_str::CompactString;
use trivet_base::types::{Lookup, Request, ScanBounds};
use trivet_node::monitor::{HasSubject, Subject};
use trivet_node::security::Permit;

use super::parts::Caller;
use super::steering::CallSender;

/// What the slow log shows about a call of the service `Kv`.
pub struct RowSubject<'a> {
    table: &'a str,
    first: FirstKey,
    keys: usize,
    sender: CallSender<'a>,
    permit: Option<&'a Permit>,
}

/// The first key of a request.
enum FirstKey {
    None,
    Key(Bytes),
    Partition(Arc<Lookup>),
}

impl<'a> RowSubject<'a> {
    /// Notes the key, because the request is gone when the call ends.
    pub fn new(
        table: &'a str,
        request: &Request,
        sender: CallSender<'a>,
        permit: Option<&'a Permit>,
    ) -> RowSubject<'a> {
        let key = |key: Option<&Bytes>| key.cloned().map_or(FirstKey::None, FirstKey::Key);
        let (first, keys) = match request {
            Request::Read(read) => (key(read.keys.first()), read.keys.len()),
            Request::Write(write) => (key(write.keys().next()), write.operations.len()),
            Request::History { key, .. } => (FirstKey::Key(key.clone()), 1),
            // The right to read `table` must not reveal a key of another table.
            Request::Transact(transaction) => {
                let anchor = transaction.anchor().filter(|(of, _)| *of == table);
                (key(anchor.map(|(_, key)| key)), transaction.operations.len())
            }
            Request::Scan(scan) => match scan.bounds.unfiltered() {
                ScanBounds::Tag(start) | ScanBounds::Prefix(start) => (key(Some(start)), 0),
                ScanBounds::Range(start, _) => (key(start.as_ref()), 0),
                ScanBounds::Lookup(lookup) => (FirstKey::Partition(lookup.clone()), 0),
                ScanBounds::All | ScanBounds::Stored | ScanBounds::Filtered(_) => (FirstKey::None, 0),
            },
            Request::Feed(feed) => (key(feed.rows.first().map(|(key, _)| key)), feed.rows.len()),
            Request::Changes(_) | Request::Claim(_) => (FirstKey::None, 0),
        };
        RowSubject { table, first, keys, sender, permit }
    }
}

impl HasSubject for RowSubject<'_> {
    fn subject(&self) -> Subject<'_> {
        let key = match &self.first {
            FirstKey::None => None,
            FirstKey::Key(key) => Some(&key[..]),
            FirstKey::Partition(lookup) => lookup.partition.first().map(String::as_bytes),
        };
        let CallSender { user, address, .. } = self.sender;
        Subject { table: self.table, key, keys: self.keys, caller: self.permit.and_then(name), address, user }
    }

    fn counted_table(&self) -> Option<&str> {
        Some(self.table)
    }
}

/// A call for orders or queues. Its work fills in the place, and the first one counts.
pub struct LibraryCall {
    user: Option<String>,
    caller: Option<Caller>,
    place: OnceLock<(CompactString, Option<CompactString>)>,
}

impl LibraryCall {
    /// A call of this caller for this end user.
    pub fn new(user: Option<String>, caller: Option<Caller>) -> LibraryCall {
        LibraryCall { user, caller, place: OnceLock::new() }
    }

    /// Notes the main table of the call, and its key there: the id of an order, a user, a product or a job.
    pub fn note_place(&self, table: &str, key: Option<&str>) {
        let _ = self.place.set((table.into(), key.map(Into::into)));
    }
}

impl HasSubject for LibraryCall {
    fn subject(&self) -> Subject<'_> {
        let (table, key) = self.place.get().map_or(("", None), |(table, key)| (table.as_str(), key.as_deref()));
        Subject {
            table,
            key: key.map(str::as_bytes),
            keys: key.iter().len(),
            caller: self.caller.as_ref().and_then(|caller| name(caller.permit.as_deref()?)),
            address: self.caller.as_ref().map(|caller| caller.peer.address),
            user: self.user.as_deref(),
        }
    }
}

fn name(permit: &Permit) -> Option<String> {
    permit.inspect(|caller| caller.name.to_owned()).filter(|_| !permit.is_anonymous())
}
