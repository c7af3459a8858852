//! Has no code. It turns on the features that only some crates of the workspace need of their common libraries.
//!
//! Cargo chooses the features of a library by the packages that it builds. The tests of every crate depend on this
//! package. Without it, `cargo test -p CRATE` would get fewer features than the binary, and compile dozens of libraries
//! again. `tests/tidy` names each library that is missing here.
