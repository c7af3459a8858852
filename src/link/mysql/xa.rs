//! MariaDB's XA transactions whose commit is in the log, but may not be visible yet.
//!
//! The server logs `XA COMMIT`, advances the offset of the visible part, and only then commits in InnoDB. `XA RECOVER`
//! lists the transaction until that is done.

use std::collections::VecDeque;

use mysql_async::Conn;
use mysql_async::prelude::Queryable;
use trivet_base::types::hex_bytes;

use super::session::{answer, unexpected};
use crate::context::Failure;

/// Maximum number of remembered commits. Each one that is not visible occupies a connection of the application.
const COMMITS_MAX: usize = 4_096;

/// The last logged commits, each with its number and its id.
#[derive(Default)]
pub struct XaCommits {
    unconfirmed: VecDeque<(u64, String)>,
    count: u64,
}

impl XaCommits {
    /// Notes an `XA COMMIT` in the log.
    pub fn add(&mut self, id: &str) {
        self.count += 1;
        self.unconfirmed.truncate(COMMITS_MAX - 1);
        self.unconfirmed.push_front((self.count, id.to_lowercase()));
    }

    /// Notes that the log has a new transaction with this id, so the former one has ended.
    pub fn remove(&mut self, id: &str) {
        self.unconfirmed.retain(|(_, other)| !other.eq_ignore_ascii_case(id));
    }

    /// The number of commits so far.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Whether the first `count` commits are visible.
    pub fn are_visible(&self, count: u64) -> bool {
        self.unconfirmed.back().is_none_or(|(oldest, _)| *oldest > count)
    }

    /// Notes which transactions the server has listed after the first `count` commits.
    pub fn confirm(&mut self, count: u64, prepared: &[String]) {
        self.unconfirmed.retain(|(number, id)| *number > count || prepared.contains(id));
    }
}

/// The ids of the prepared transactions, as the log spells them, in lower case.
pub async fn prepared_ids(conn: &mut Conn) -> Result<Vec<String>, Failure> {
    let id = |row| {
        let (format, length, _, bytes) = mysql_async::from_row_opt::<(i64, usize, usize, Vec<u8>)>(row).ok()?;
        let (global, branch) = bytes.split_at_checked(length)?;
        Some(format!("x'{}',x'{}',{format}", hex_bytes::encode(global), hex_bytes::encode(branch)))
    };
    answer(conn.query("XA RECOVER")).await?.into_iter().map(id).collect::<Option<_>>().ok_or_else(unexpected)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_is_visible_when_its_id_is_no_longer_listed_or_is_used_again() {
        let mut commits = XaCommits::default();
        ["A", "B", "C"].into_iter().for_each(|id| commits.add(id));
        commits.confirm(2, &["b".into()]);
        assert_eq!([1, 2, 3].map(|count| commits.are_visible(count)), [true, false, false]);

        commits.remove("B");
        assert_eq!([1, 2, 3].map(|count| commits.are_visible(count)), [true, true, false]);
    }
}
