//! The public names of `trivet-client`.

/// The routing client.
///
/// See [`trivet_client`] for the full description.
pub mod client {
    pub use trivet_client::{
        AccessToken, Admin, Caching, ChangeGroup, Changes, Client, Committed, Counter, Decided, Followed,
        FollowedTransactions, LoadError, Loaded, Options, ReadFrom, Refreshed, Scan, Session, Source, Table, Tls,
        TransactionsPage, Tx,
    };
}

/// Orders: a ready-made application that manages orders.
///
/// See [`trivet_client::orders`] for the full description.
pub mod orders {
    pub use trivet_client::orders::{
        Amount, ArchiveParams, Archived, Change, CheckedOut, Checkout, CheckoutJob, Created, CurrencyTotals,
        EraseParams, Erased, Expired, Found, Item, ListParams, Listed, ListedOrder, Money, Move, Moved, NewOrder,
        Order, OrderPage, Orders, OwnFields, PageParams, Product, ReadParams, Refund, ReturnedItem, Selection, Status,
        Step, StepRule, Steps, Submission, Totals, TotalsParams, TransitionParams, Update, UpdateJob, Updated,
        UserStats, key_for, new_request_id,
    };

    /// Creates the tables and views of orders.
    pub mod schema {
        pub use trivet_client::orders::schema::{Made, SetUp, set_up};
    }
}

/// Job queues and leases.
///
/// See [`trivet_client::queue`] for the full description.
pub mod queue {
    pub use trivet_client::queue::{
        Acquired, Counts, Credit, DeadLetters, Due, Job, Lease, Leases, NewJob, Queue, Receipt, Receiver, Reschedule,
        State, Take, Work,
    };
}
