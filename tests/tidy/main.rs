//! Project rules that the compiler does not check. Each test reports file, line and rule.
//!
//! The tests read the source tree as text, and need no crate of Trivet. Each parser has a test with known violations, so
//! a rule that silently stopped working fails there.

mod builds;
mod causes;
mod circles;
mod docs;
mod files;
mod layers;
mod licences;
mod source;
mod tiers;
mod versions;
mod words;
