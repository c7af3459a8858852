//! The recorded programs of the releases. `cargo check -p trivet-light` compiles them without the server.

#[macro_use]
#[path = "../released/macros.rs"]
mod macros;
use macros::any;

#[path = "../released/1b8ff36/client.rs"]
#[rustfmt::skip]
mod client_1b8ff36;
#[path = "../released/7d08f7a/client.rs"]
#[rustfmt::skip]
mod client_7d08f7a;
