//! The kinds of gRPC methods, by their effect and the size of their answers. The record of a method names its kind.

/// How the budget of answers treats a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallKind {
    /// Has no effect, so the node can refuse its large answer.
    Read,
    /// A read that clients need even for small calls. It shares the reserve of changes.
    Topology,
    /// A stream without an effect, which pauses itself.
    Pages,
    /// Has an effect and a small answer. Its handler checks the value that a failed condition has found.
    Write,
    /// Has an effect and can have a large answer, so the node can refuse it only before it begins.
    Change,
    /// Checks each of its calls itself, and also carries those of other nodes.
    Pipeline,
}
