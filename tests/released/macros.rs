//! Helpers for the recorded programs, `client.rs` and `library.rs` of each release.
//!
//! A crate that compiles such a program declares this module first, with `#[macro_use]`, and imports `any` at its root.

/// A value of any type, for programs that are only compiled, never run.
#[allow(dead_code, reason = "what uses it is never run")]
pub fn any<T>() -> T {
    unreachable!("the programs of a release are only compiled")
}

/// Compiles only if a type has these traits.
macro_rules! has {
    ($type:ty: $($traits:tt)*) => {{
        fn has<T: $($traits)*>() {}
        has::<$type>();
    }};
}

/// Compiles only if a type has these fields with these types.
macro_rules! fields {
    ($type:ty { $($field:tt: $kind:ty),* }) => {{
        $(let _: &$kind = &any::<$type>().$field;)*
    }};
}
