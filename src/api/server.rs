//! The public names of `trivet-server`.

/// The reasons why a [test cluster](crate::testing::Cluster) does not start.
pub mod server {
    pub use trivet_server::{ConfigError, Error};
}

/// A cluster of one node, for the tests of programs that use Trivet.
///
/// See [`trivet_server::testing`] for the full description.
pub mod testing {
    pub use trivet_server::testing::Cluster;
}
