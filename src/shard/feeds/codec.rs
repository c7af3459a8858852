//! The formats of the commands of links in the log, and of their positions in the applied state.

use trivet_base::types::{Error, FedRange, Feed, LinkId, Result, Timestamp};
use trivet_wire::proto::internal::{self as log, feed_command::What};

use super::FeedCommand;
use super::state::{FedPart, Feeds};

impl FeedCommand {
    pub(crate) fn to_log(&self) -> log::FeedCommand {
        let (link, token, what) = match self.clone() {
            FeedCommand::Claim { link, token, revision } => (link, token, What::ClaimAt(revision.0)),
            FeedCommand::Feed(Feed { link, token, start, end, from, to, mark, seen, rows, expires_ms, cut }) => {
                let expires_ms = expires_ms.into_iter().map(|expiry| expiry.map_or(0, |ms| ms.max(1))).collect();
                let mark = mark.map(|mark| mark.0);
                let seen = seen.map(|seen| seen.0);
                let cut = cut.map(|cut| cut.0);
                let rows = rows.into_iter().map(|(key, value)| log::MendedRow { key, value }).collect();
                (link, token, What::Feed(log::Feed { start, end, from, to, mark, seen, rows, expires_ms, cut }))
            }
        };
        log::FeedCommand { link: link.0, token, what: Some(what) }
    }

    pub(crate) fn from_log(log::FeedCommand { link, token, what }: log::FeedCommand) -> Result<FeedCommand> {
        let link = LinkId(link);
        Ok(match what.ok_or_else(|| Error::internal("the command of a link has no content"))? {
            What::ClaimAt(revision) => FeedCommand::Claim { link, token, revision: Timestamp(revision) },
            What::Feed(log::Feed { start, end, from, to, mark, seen, rows, expires_ms, cut }) => {
                let expires_ms = expires_ms.into_iter().map(|ms| (ms != 0).then_some(ms)).collect();
                let mark = mark.map(Timestamp);
                let seen = seen.map(Timestamp);
                let cut = cut.map(Timestamp);
                let rows = rows.into_iter().map(|row| (row.key, row.value)).collect();
                FeedCommand::Feed(Feed { link, token, start, end, from, to, mark, seen, rows, expires_ms, cut })
            }
        })
    }
}

impl Feeds {
    /// `None` if no link has ever claimed the range, so that its state and checksum equal those of older releases.
    pub(crate) fn to_log(&self) -> Option<log::Feeds> {
        let part = |FedPart { range: FedRange { start, end, position }, mark, cut }| log::FedPart {
            start,
            end,
            position,
            mark: mark.0,
            cut: cut.0,
        };
        (*self != Feeds::default()).then(|| log::Feeds {
            revision: self.revision.0,
            link: self.link.0,
            token: self.token,
            parts: self.parts.iter().cloned().map(part).collect(),
        })
    }

    pub(crate) fn from_log(feeds: log::Feeds) -> Feeds {
        let part = |log::FedPart { start, end, position, mark, cut }| FedPart {
            range: FedRange { start, end, position },
            mark: Timestamp(mark),
            cut: Timestamp(cut),
        };
        Feeds {
            revision: Timestamp(feeds.revision),
            link: LinkId(feeds.link),
            token: feeds.token,
            parts: feeds.parts.into_iter().map(part).collect(),
        }
    }
}
