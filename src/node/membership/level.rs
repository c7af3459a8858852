//! The mark of a store: the feature level that a build must know to open it.
//!
//! The mark also decides which nodes this one works with. A node of an earlier build would skip what it does not know
//! in a log entry, and its replicas would differ.
//!
//! Invariants
//! - A node sends log entries and snapshots only to a build that knows its mark, and refuses the messages of all others.
//! - The receiver raises its own mark to that of the sender before it stores anything. So the mark spreads with the data,
//!   and a node that was down while the level was raised needs no further step.

use trivet_base::types::{Error, Level, Reason, Release, Result};

use super::member::Member;
use crate::peers::ask::{LevelAnswer, LevelAsk};

impl Member {
    /// Durably marks the store with this level, unless its mark is as high already.
    pub fn mark(&self, level: Level) -> Result<()> {
        if level > Level::NEWEST {
            return Err(Error::invalid(format!("the build of {} knows only {}", self.id(), Level::NEWEST)));
        }

        if level > self.peers().mark() {
            self.engine().raise_level(level)?;
            self.peers().raise_mark(level);
        }
        Ok(())
    }

    /// Refuses a node whose release does not know the mark of this store.
    ///
    /// Errors: `NODE_ID_TAKEN`, because that reason ends the process of a starting node in all builds.
    pub fn check_peer(&self, release: Release) -> Result<()> {
        let mark = self.peers().mark();
        if release.level() >= mark {
            return Ok(());
        }

        let text = format!(
            "the cluster is at {mark}, which the build of this node does not know: start the node with Trivet {}",
            Release::VERSION
        );
        Err(Error::new(Reason::NodeIdTaken, text))
    }

    /// Fails until the cluster has migrated the data of a release before the previous one.
    pub fn check_migrated(&self) -> Result<()> {
        if !self.has_loaded_catalog() || self.directory().level().level >= Level::PREVIOUS {
            return Ok(());
        }
        let text = "this node is migrating the data of an earlier release: wait, and start all nodes with this build";
        Err(Error::new(Reason::NotReady, text))
    }
}

/// Reports the newest level that this build knows. If `mark` is set, first raises the store to that level.
pub fn answer(member: &Member, LevelAsk { mark }: LevelAsk) -> Result<LevelAnswer> {
    if let Some(level) = mark {
        member.mark(level)?;
    }

    let active = member.has_loaded_catalog().then(|| member.directory().level().level);
    Ok(LevelAnswer { newest: Level::NEWEST, incarnation: member.incarnation(), active })
}
