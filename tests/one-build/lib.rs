//! Has no code. It depends on all libraries of the workspace, and the tests of every crate depend on it.
//!
//! Cargo chooses the features of a library by the packages that it builds. Without this package, the tests of one crate
//! would get fewer features than the binary, and dozens of libraries would be compiled again. `tests/tidy` checks that
//! all builds get the same features.
