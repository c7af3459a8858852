//! Lets the results of orders convert into their protobuf responses with `into`.
//!
//! Rust allows `From<Answer<T>>` for a generated message only in this crate, but the types `T` belong to the client.
//! So they implement [`Responds`], and this file derives `From` from that.

use trivet_base::types::Answer;

use super::proto::orders::v1;

/// A result that a service returns as the message `R`.
pub trait Responds<R>: Sized {
    /// Converts an answer with this result into the message.
    fn respond(answer: Answer<Self>) -> R;
}

macro_rules! responses {
    ($($response:ident),*) => {$(
        impl<T: Responds<v1::$response>> From<Answer<T>> for v1::$response {
            fn from(answer: Answer<T>) -> v1::$response {
                T::respond(answer)
            }
        }
    )*};
}

responses!(
    CreateOrderResponse,
    CheckoutResponse,
    TransitionResponse,
    UpdateOrderResponse,
    StepsResponse,
    GetOrderResponse,
    ListUserOrdersResponse,
    ListOrdersResponse,
    CountOrdersResponse,
    ExportOrdersResponse,
    EraseUserResponse,
    UserStatsResponse,
    ArchiveResponse,
    GetProductResponse
);
