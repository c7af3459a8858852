//! Releases of Trivet, and which of them work with this build.

use std::fmt;

use super::{Error, Level, Result};

/// A release of Trivet, such as 0.7. The versions of one release differ only in corrections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release {
    major: u32,
    minor: u32,
}

impl Release {
    /// The version of this build, which it states in every call.
    pub const VERSION: &str = env!("CARGO_PKG_VERSION");
    /// The release of this build.
    pub const CURRENT: Release = Release { major: 0, minor: 7 };
    /// The oldest release whose clients, runners and nodes work with this build.
    pub const PREVIOUS: Release = Release { major: 0, minor: 6 };
    /// The release of a caller that states no version.
    pub const UNSTATED: Release = Release { major: 0, minor: 6 };

    /// The release of a version such as `0.7.1`.
    pub fn of_version(version: &str) -> Option<Release> {
        let mut numbers = version.splitn(3, '.');
        Some(Release { major: numbers.next()?.parse().ok()?, minor: numbers.next()?.parse().ok()? })
    }

    /// The newest feature level that this release knows, as far as this build can tell it.
    pub fn level(self) -> Level {
        if self >= Release::CURRENT {
            Level::NEWEST
        } else if self == Release::PREVIOUS {
            Level::PREVIOUS
        } else {
            Level::FIRST
        }
    }

    /// Refuses a client or runner of this release if it is too old.
    pub fn check_client(self) -> Result<()> {
        if self >= Release::PREVIOUS {
            return Ok(());
        }
        Err(Error::invalid(format!(
            "this node runs Trivet {}, and serves clients from {} on, but the client is of {self}: upgrade the client",
            Release::VERSION,
            Release::PREVIOUS
        )))
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.major, self.minor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_current_release_is_that_of_the_build() {
        assert_eq!(Release::of_version(Release::VERSION), Some(Release::CURRENT));
    }

    #[test]
    fn releases_compare_by_number_and_ignore_corrections() {
        let level = |version| Release::of_version(version).map(Release::level);
        assert_eq!(level("0.5.9"), Some(Level::FIRST));
        assert_eq!(level("0.6.12"), Some(Level::PREVIOUS));
        assert_eq!(level("0.10.0-rc.1"), Some(Level::NEWEST));
        assert_eq!(level("1.0"), Some(Level::NEWEST));
        assert_eq!(level("seven"), None);
        assert_eq!(level("7"), None);
    }
}
