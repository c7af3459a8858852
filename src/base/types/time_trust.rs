//! The verdict of the comparison of clocks, which decides whether a node may write.

/// How far a node may rely on its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeTrust {
    /// Other members have agreed with this time, or there are none.
    Trusted,
    /// No other member has answered since the node started.
    Unchecked,
    /// The clocks of the members that have answered since the node started differ, and no majority decides.
    Contested,
}
