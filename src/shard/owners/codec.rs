//! The formats of a shard's ownership in its applied state, and of its commands in the log.

use trivet_base::keyspace::SlotRange;
use trivet_base::types::{Error, Result, TableId, Timestamp};
use trivet_projection::OwnerPath;
use trivet_wire::proto::internal as log;
use trivet_wire::proto::internal::owner_command::What;

use super::state::{LocalViews, Notice, OwnerCommand, Ownership};

impl Ownership {
    /// `None` for a table that has never had an owner, so that its state stays that of older releases.
    pub(crate) fn to_log(&self) -> Option<log::Ownership> {
        let notice = |notice: &Notice| log::Notice {
            owners: notice.owners.into(),
            source: notice.source.into(),
            generation: notice.generation,
        };
        (*self != Ownership::default()).then(|| log::Ownership {
            path: self.path.as_ref().map(|path| path.as_str().to_owned()),
            retiring: self.is_retiring,
            changes: self.changes,
            generation: self.generation,
            permits: slots_to_log(&self.permits),
            notices: self.notices.iter().map(notice).collect(),
            views: views_to_log(&self.views),
        })
    }

    pub(crate) fn from_log(stored: log::Ownership) -> Ownership {
        let notice = |notice: &log::Notice| Notice {
            owners: notice.owners.into(),
            source: notice.source.into(),
            generation: notice.generation,
        };
        Ownership {
            path: stored.path.map(OwnerPath::stored),
            is_retiring: stored.retiring,
            changes: stored.changes,
            generation: stored.generation,
            permits: slots_from_log(&stored.permits),
            notices: stored.notices.iter().map(notice).collect(),
            views: views_from_log(&stored.views),
        }
    }
}

impl OwnerCommand {
    pub(crate) fn to_log(&self) -> log::OwnerCommand {
        let what = match *self {
            OwnerCommand::Enforce(ref path) => What::Enforce(path.as_str().to_owned()),
            OwnerCommand::Retire => What::Retire(true),
            OwnerCommand::Release { seen } => What::ReleaseSeen(seen),
            OwnerCommand::Notify { ref owners, source, generation } => {
                What::Notify(log::Notify { owners: slots_to_log(owners), source: source.into(), generation })
            }
            OwnerCommand::Permit { ref owners, generation } => {
                What::Permit(log::Permit { owners: slots_to_log(owners), generation })
            }
            OwnerCommand::Revoke(generation) => What::Revoke(generation),
            OwnerCommand::Settle { seen, ref delivered, ref views } => {
                let source = |&(source, generation): &(SlotRange, u64)| log::DeliveredSource {
                    source: source.into(),
                    generation,
                };
                let delivered = delivered.iter().map(source).collect();
                What::Settle(log::Settle { seen, delivered, views: views_to_log(views) })
            }
        };
        log::OwnerCommand { what: Some(what) }
    }

    pub(crate) fn from_log(command: log::OwnerCommand) -> Result<OwnerCommand> {
        Ok(match command.what.ok_or_else(|| Error::internal("a command for the owner of a table is empty"))? {
            What::Enforce(path) => OwnerCommand::Enforce(OwnerPath::stored(path)),
            What::Retire(_) => OwnerCommand::Retire,
            What::ReleaseSeen(seen) => OwnerCommand::Release { seen },
            What::Notify(log::Notify { owners, source, generation }) => {
                OwnerCommand::Notify { owners: slots_from_log(&owners), source: source.into(), generation }
            }
            What::Permit(log::Permit { owners, generation }) => {
                OwnerCommand::Permit { owners: slots_from_log(&owners), generation }
            }
            What::Revoke(generation) => OwnerCommand::Revoke(generation),
            What::Settle(log::Settle { seen, delivered, views }) => {
                let delivered = delivered.iter().map(|it| (it.source.into(), it.generation)).collect();
                OwnerCommand::Settle { seen, delivered, views: views_from_log(&views) }
            }
        })
    }
}

fn slots_to_log(ranges: &[SlotRange]) -> Vec<u32> {
    ranges.iter().map(|&range| range.into()).collect()
}

fn slots_from_log(ranges: &[u32]) -> Vec<SlotRange> {
    ranges.iter().map(|&range| range.into()).collect()
}

fn views_to_log(views: &LocalViews) -> Vec<log::LocalView> {
    views.iter().map(|(view, version)| log::LocalView { view: view.0, version: version.0 }).collect()
}

fn views_from_log(views: &[log::LocalView]) -> LocalViews {
    views.iter().map(|local| (TableId(local.view), Timestamp(local.version))).collect()
}
