//! The public names of `trivet-client`.

/// The routing client.
///
/// See [`trivet_client`] for the full description.
pub mod client {
    pub use trivet_client::{
        AccessToken, Admin, Caching, Caller, ChangeGroup, Changes, ChangesBetween, Claimed, Client, Committed,
        Connection, Counter, Difference, Followed, FollowedTransactions, LoadError, Loaded, MirroredSchema, Options,
        ReadFrom, Refreshed, Rollback, RollbackReport, Scan, Session, Source, Table, Tls, TransactionsPage, Tx, login,
    };

    #[doc(hidden)]
    pub use trivet_base::runtime::Backoff;

    pub use crate::{orders, queue};

    /// Follows the changes of a table, with one request in flight per shard.
    #[doc(hidden)]
    pub mod following {
        pub use trivet_client::following::{Ask, Following};
    }

    /// Metrics of the client. Nodes report them too, because they forward requests through client connections.
    pub mod metrics {
        pub use trivet_client::metrics::{
            BROKEN, CALLS, CONNECTED, FLUSHES, HOT_KEYS, NEAR, REFRESHES, RETRIES, SHARED_READS, THROTTLED, TIMED_OUT,
            describe,
        };
    }

    /// Chooses a version at which several tables can be read as one consistent state.
    #[doc(hidden)]
    pub mod snapshot {
        pub use trivet_client::snapshot::{SnapshotReads, SnapshotTable, choose};
    }
}

/// Orders: a ready-made application that manages orders. It uses only tables, views and the routing client, to show
/// that an application needs nothing else.
///
/// See [`trivet_client::orders`] for the full description.
pub mod orders {
    pub use trivet_client::orders::{
        ARCHIVE_LIMIT_DEFAULT, ARCHIVE_LIMIT_MAX, Amount, ArchiveParams, Archived, CHANGES_BYTES_MAX,
        CHECKOUT_JOBS_MAX, CHECKOUT_PRODUCTS_MAX, CREDIT_FIELD, CURRENCY_FIELD, Change, CheckedOut, Checkout,
        CheckoutJob, Created, CurrencyTotals, EDGES, EraseParams, Erased, Expired, Found, ID_BYTES_MAX,
        IMPORT_DOCUMENTS_MAX, ITEM_FIELDS_BYTES_MAX, ITEMS_MAX, Imported, Item, ListParams, Listed, ListedOrder, Move,
        Moved, NAME_BYTES_MAX, NOTE_BYTES_MAX, NewOrder, OWN_FIELDS_BYTES_MAX, Order, OrderPage, Orders, OwnFields,
        PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX, PAY_WITHIN_DEFAULT, PageParams, Product, QUANTITY_MAX, REFUNDS_MAX,
        ReadParams, STEPS_MAX, Selection, Status, Step, StepRule, Steps, Submission, TOTALS_ORDERS_MAX, Totals,
        TransitionParams, Update, UpdateJob, Updated, UserStats, Way, allowed, key_for, new_request_id,
    };

    #[doc(hidden)]
    pub use trivet_client::orders::{ArchiveWish, ListWish, ReadWish, TransitionWish};

    /// The tables and views of orders, and the function that creates them.
    ///
    /// See [`trivet_client::orders::schema`] for the full description.
    pub mod schema {
        pub use trivet_client::orders::schema::{
            ARCHIVE_BY_USER, CHECKOUT_TABLES, INDEX_BY_STATUS, INDEX_BY_TIME, Made, ORDER_KEYS, ORDERS, ORDERS_ARCHIVE,
            ORDERS_BY_USER, PRODUCT_BASE, PRODUCT_PRICE, PRODUCT_SPEC, PRODUCT_STOCK, PRODUCTS, SetUp, TABLES,
            TIMEOUTS, USER_BALANCES, USER_STATS, VIEWS, check_views, set_up,
        };
    }
}

/// Job queues and leases. Like an application, this module uses only the client.
///
/// See [`trivet_client::queue`] for the full description.
pub mod queue {
    pub use trivet_client::queue::{
        ATTEMPTS_DEFAULT, Acquired, BODY_BYTES_MAX, CONCURRENCY_MAX, Counts, Credit, DEAD_PAGE_MAX, DELAY_MAX,
        DONE_KEPT, DeadLetters, Due, Expiry, Handled, Job, KEY_BYTES_MAX, LEASE_DEFAULT, LEASE_MAX, LEASE_MIN,
        LEASES_TABLE, Lease, Leases, NewJob, PRIORITY_MAX, Queue, Receipt, Receiver, Reschedule, State, TAKE_MAX, Take,
        Work, head_keys, queue_of_table, table_of_queue,
    };
}
