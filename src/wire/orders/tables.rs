//! The names of the tables and views of orders.

/// Orders that are not archived, by order id.
pub const ORDERS: &str = "orders";
/// Used business keys and request ids, and the settings of the shop.
pub const ORDER_KEYS: &str = "order_keys";
/// Archived orders, by order id.
pub const ORDERS_ARCHIVE: &str = "orders_archive";
/// Base data of products.
pub const PRODUCT_BASE: &str = "product_base";
/// Specifications of products: the part `spec` in the view [`PRODUCTS`].
pub const PRODUCT_SPEC: &str = "product_spec";
/// Prices of products: the part `price` in the view [`PRODUCTS`].
pub const PRODUCT_PRICE: &str = "product_price";
/// The number of pieces in stock, by product id.
pub const PRODUCT_STOCK: &str = "product_stock";
/// Balances in hundredths, by user id.
pub const USER_BALANCES: &str = "user_balances";
/// The queue with the timeouts of checkouts.
pub const TIMEOUTS: &str = "order_timeouts";
/// The table of the queue [`TIMEOUTS`].
pub const TIMEOUTS_TABLE: &str = "queue.order_timeouts";
/// The further tables that checkouts need.
pub const CHECKOUT_TABLES: [&str; 3] = [PRODUCT_STOCK, USER_BALANCES, TIMEOUTS_TABLE];
/// Orders by their user, newest first.
pub const ORDERS_BY_USER: &str = "orders_by_user";
/// Number and total amount of each user's live orders, in each currency.
pub const USER_STATS: &str = "user_stats";
/// Products, each with all its parts.
pub const PRODUCTS: &str = "products";
/// Archived orders by their user.
pub const ARCHIVE_BY_USER: &str = "orders_archive_by_user";
/// The optional index of all orders: by their time of creation.
pub const INDEX_BY_TIME: &str = "order_index_by_time";
/// The optional index of all orders: by their status, and then by their time.
pub const INDEX_BY_STATUS: &str = "order_index_by_status";
/// The optional index of all orders, live and archived: by the time of their last change.
pub const INDEX_BY_CHANGE: &str = "order_index_by_change";
/// The optional index of the archived orders: by their status, and then by their time.
pub const INDEX_OF_ARCHIVE: &str = "order_index_of_archive";
/// Number and total amount of each user's archived orders, in each currency.
pub const ARCHIVE_STATS: &str = "orders_archive_stats";
