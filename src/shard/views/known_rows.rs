//! The hidden rows of one group that the group cache (`groups`) knows.
//!
//! A group learns only the rows that an update reads or writes, so it never causes a read of its own. It copies all
//! bytes, because a slice would keep a whole log entry in memory.

use bytes::Bytes;
use trivet_base::transient;
use trivet_base::types::Result;

/// Members kept for each minimum or maximum. The second one replaces the first without a read.
const MEMBERS_MAX: usize = 2;
/// Approximate memory of a cached key or value besides its bytes: its pointer, and the rounding of its allocation.
const AROUND_BYTES: usize = 32;

type Copied = Box<[u8]>;

/// One end of a set of members.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MemberEnd {
    First,
    Last,
}

impl MemberEnd {
    /// Whether `one` is nearer to this end than `other`.
    fn is_nearer(self, one: &[u8], other: &[u8]) -> bool {
        if self == MemberEnd::First { one < other } else { one > other }
    }
}

/// The known rows of a group. The default knows none.
#[derive(Default)]
pub(super) struct CachedGroup {
    /// The key of the totals, and their value unless the row does not exist.
    totals: Option<(Copied, Option<Copied>)>,
    edges: Vec<OutermostMembers>,
}

/// The outermost members of one minimum or maximum.
struct OutermostMembers {
    prefix: Copied,
    end: MemberEnd,
    /// Keys and values, from the end inwards, without gaps.
    members: Vec<(Copied, Copied)>,
    /// Whether no further members exist.
    is_complete: bool,
}

impl OutermostMembers {
    fn truncate(&mut self, members: usize) {
        self.is_complete &= self.members.len() <= members;
        self.members.truncate(members);
    }
}

impl CachedGroup {
    /// The value of the totals, which have this key. Calls `read` if it is unknown.
    pub fn totals(&mut self, key: &[u8], read: impl FnOnce() -> Result<Option<Bytes>>) -> Result<Option<Bytes>> {
        if let Some((_, value)) = self.totals.as_ref().filter(|(known, _)| **known == *key) {
            return Ok(value.as_deref().map(transient::copy));
        }
        let value = read()?;
        self.totals = Some((key.into(), value.as_deref().map(Copied::from)));
        Ok(value)
    }

    /// The member with this prefix that is nearest to `end`, or the next one inwards from the key `after`. Calls `read`
    /// if it is unknown.
    pub fn member(
        &mut self,
        prefix: &[u8],
        end: MemberEnd,
        after: Option<&[u8]>,
        read: impl FnOnce() -> Result<Option<(Bytes, Bytes)>>,
    ) -> Result<Option<(Bytes, Bytes)>> {
        let place = self.edges.iter().position(|edge| *edge.prefix == *prefix && edge.end == end);
        let place = place.unwrap_or_else(|| {
            self.edges.reserve_exact(1);
            self.edges.push(OutermostMembers { prefix: prefix.into(), end, members: Vec::new(), is_complete: false });
            self.edges.len() - 1
        });
        let edge = &mut self.edges[place];

        let passed = edge.members.partition_point(|(key, _)| after.is_some_and(|after| !end.is_nearer(after, key)));
        let known = edge.members.get(passed);
        if known.is_some() || edge.is_complete {
            return Ok(known.map(|(key, value)| (transient::copy(key), transient::copy(value))));
        }

        let found = read()?;
        // A read from another key may have skipped members.
        if after == edge.members.last().map(|(key, _)| &**key) {
            edge.is_complete = found.is_none();
            edge.members.extend(found.iter().map(|(key, value)| (key[..].into(), value[..].into())));
        }
        Ok(found)
    }

    /// Notes that a hidden row of the group is set or deleted.
    pub fn write(&mut self, key: &[u8], value: Option<&[u8]>) {
        if let Some((_, totals)) = self.totals.as_mut().filter(|(known, _)| **known == *key) {
            match (totals.as_deref_mut(), value) {
                (Some(known), Some(value)) if known.len() == value.len() => known.copy_from_slice(value),
                _ => *totals = value.map(Copied::from),
            }
        }

        for edge in self.edges.iter_mut().filter(|edge| key.starts_with(&edge.prefix)) {
            let place = edge.members.partition_point(|(known, _)| edge.end.is_nearer(known, key));
            match edge.members.get(place) {
                Some((known, _)) if **known == *key => drop(edge.members.remove(place)),
                // Unknown members may lie between the known ones and this key.
                None if !edge.is_complete => continue,
                _ => {}
            }

            if let Some(value) = value {
                edge.members.insert(place, (key.into(), value.into()));
                // Keep inserts cheap, but leave some members for the deletions that may follow.
                edge.truncate(4 * MEMBERS_MAX);
            }
        }
    }

    /// Drops the members beyond [`MEMBERS_MAX`].
    pub fn trim(&mut self) {
        for edge in &mut self.edges {
            edge.truncate(MEMBERS_MAX);
            // The next update probably adds one.
            edge.members.shrink_to(MEMBERS_MAX + 1);
        }
    }

    /// Approximate memory of the rows, in bytes.
    pub fn bytes(&self) -> usize {
        let totals = self.totals.iter().flat_map(|(key, value)| value.iter().chain([key]));
        let members = self.edges.iter().flat_map(|edge| &edge.members).flat_map(|(key, value)| [key, value]);
        let all = totals.chain(members).chain(self.edges.iter().map(|edge| &edge.prefix));
        size_of_val(&self.edges[..]) + all.map(|bytes| AROUND_BYTES + bytes.len()).sum::<usize>()
    }
}
