//! Proves once that a large type is `Send` and `Sync`.
//!
//! To show that a future is `Send`, the compiler visits every type that the future can reach. It repeats this for each
//! method of a gRPC service and for each generic function, and a handle of the node reaches nearly all types. An explicit
//! implementation ends the search at the handle.

/// Implements `Send` and `Sync` for a struct. It compiles only if it names all fields, and all of them have both traits.
///
/// ```
/// struct Counter { count: u64 }
/// trivet_base::thread_safe!(Counter: count);
/// ```
///
/// ```compile_fail
/// struct Counter { count: std::cell::Cell<u64> }
/// trivet_base::thread_safe!(Counter: count);
/// ```
///
/// ```compile_fail
/// struct Counter { count: u64, unnamed: u64 }
/// trivet_base::thread_safe!(Counter: count);
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! thread_safe {
    ($name:ident: $($field:ident),+) => {
        // SAFETY: the constant below checks every field, as the compiler does when it derives these traits.
        unsafe impl Send for $name {}
        // SAFETY: as for `Send`.
        unsafe impl Sync for $name {}
        const _: fn(&$name) = |value| {
            fn check<T: Send + Sync>(_: &T) {}
            let $name { $($field: _),+ } = value;
            $(check(&value.$field);)+
        };
    };
}
