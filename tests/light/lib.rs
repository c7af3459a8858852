//! The recorded programs of the releases. `cargo check -p trivet-light` compiles them without the server.

#[macro_use]
#[path = "../released/macros.rs"]
mod macros;
use macros::any;

#[path = "../released/1b8ff36/client.rs"]
#[rustfmt::skip]
mod client_1b8ff36;
#[path = "../released/1b8ff36/mocks.rs"]
#[rustfmt::skip]
mod mocks_1b8ff36;
#[path = "../released/7d08f7a/client.rs"]
#[rustfmt::skip]
mod client_7d08f7a;
#[path = "../released/7d08f7a/mocks.rs"]
#[rustfmt::skip]
mod mocks_7d08f7a;
#[path = "../released/5c46e29/client.rs"]
#[rustfmt::skip]
mod client_5c46e29;
#[path = "../released/5c46e29/mocks.rs"]
#[rustfmt::skip]
mod mocks_5c46e29;
#[path = "../released/0e98ba8/client.rs"]
#[rustfmt::skip]
mod client_0e98ba8;
#[path = "../released/0e98ba8/mocks.rs"]
#[rustfmt::skip]
mod mocks_0e98ba8;
