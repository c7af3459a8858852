//! Helpers for the recorded programs, `client.rs`, `library.rs` and `mocks.rs` of each release.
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

/// Implements a server trait for `Mock`, with exactly these methods and with streams of these messages.
macro_rules! mock {
    ($service:path { $(type $stream:ident = $message:ty;)* $(fn $method:ident($request:ty) -> $response:ty;)* }) => {
        #[tonic::async_trait]
        impl $service for Mock {
            $(type $stream = tonic::codegen::tokio_stream::Empty<Result<$message, tonic::Status>>;)*

            $(async fn $method(&self, _: tonic::Request<$request>) -> Result<tonic::Response<$response>, tonic::Status> {
                crate::any()
            })*
        }
    };
}
