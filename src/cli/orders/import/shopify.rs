//! Recognizes the CSV export of Shopify's order list, and chooses the options for it. `json` does so for its API.
//!
//! The export has one line for each item. Only the first line of an order has its statuses, totals and addresses. The
//! mapping consists of ordinary options, so a user can give them again and adapt them.

pub mod json;

use trivet_client::orders::own_fields::LATE_PAYMENT_FIELD;

use super::mapping::{MappingOptions, OrderMapping, REFUNDED_FIELD};

/// Shopify's words for an order that is not paid in full, and for the other payments that are no status of Trivet.
const STATUS_WORDS: [&str; 3] = [
    "pending=awaiting_payment,authorized=awaiting_payment,partially_paid=awaiting_payment",
    "unpaid=awaiting_payment,due=awaiting_payment,overdue=awaiting_payment,expired=awaiting_payment",
    "partially_refunded=paid,voided=cancelled",
];
/// Shopify's words for an order whose whole payment has arrived, and has not all gone back.
const PAID_WORDS: &str = r#"["paid", "partially_refunded"]"#;
/// Columns whose digits are no numbers.
const TEXT_COLUMNS: [&str; 10] = [
    "Lineitem sku",
    "Lineitem name",
    "Phone",
    "Billing *",
    "Shipping *",
    "Payment *",
    "Discount Code",
    "Notes",
    "Tags",
    "Source",
];

/// The header of a Shopify export.
pub struct ShopifyHeader<'a> {
    columns: &'a [String],
}

/// The options for an export, apart from those that the user has given.
pub struct ShopifyOptions {
    /// The values of `--map`.
    pub map: Vec<String>,
    /// The values of `--status`.
    pub status: Vec<String>,
    /// The columns of `--text`.
    pub text: Vec<String>,
}

impl<'a> ShopifyHeader<'a> {
    /// `None` for the header of another file, and for one that has order ids without any mapping.
    pub fn recognize(columns: &'a [String]) -> Option<ShopifyHeader<'a>> {
        let header = ShopifyHeader { columns };
        let has = |name: &str| header.column(name).is_some();
        let is_export = ["Name", "Financial Status", "Created at", "Lineitem quantity"].into_iter().all(has);
        (is_export && (has("Lineitem sku") || has("Lineitem name")) && !has("order_id")).then_some(header)
    }

    /// The options. They leave each field that `given` maps to the user.
    pub fn options(&self, given: &MappingOptions) -> ShopifyOptions {
        let plain = |name| self.column(name).map(str::to_owned);
        let (amount, refunded) = self.amounts().unzip();
        let items = self.column("Lineitem quantity").and_then(|name| name.split_once(' '));
        let fields = [
            ("order_id", plain("Name")),
            ("created_ms", plain("Created at")),
            ("updated_ms", self.times()),
            ("user_id", self.user(given.has_default("user_id"))),
            ("status", self.status()),
            ("amount", amount.or_else(|| plain("Total"))),
            (REFUNDED_FIELD, refunded),
            (LATE_PAYMENT_FIELD, self.payment_of_cancelled()),
            ("trivet_currency", plain("Currency")),
            ("product_id", first_of([self.read("Lineitem sku"), self.read("Lineitem name")])),
            ("quantity", plain("Lineitem quantity")),
            ("price", plain("Lineitem price")),
            ("items.vendor", plain("Vendor")),
            ("items.*", items.map(|(prefix, _)| format!("{prefix} *"))),
            ("*", Some("*".to_owned())),
        ];

        let text = TEXT_COLUMNS.into_iter().filter_map(|name| match name.strip_suffix('*') {
            Some(prefix) => self.columns.iter().any(|column| column.starts_with(prefix)).then(|| name.to_owned()),
            None => plain(name),
        });
        ShopifyOptions::new(fields, text.collect(), given)
    }

    /// Shopify allows several orders with one name. If the name is the order id, these columns tell them apart.
    pub fn identifying_columns(&self, mapping: &OrderMapping) -> Vec<String> {
        let has_name_as_id =
            mapping.order["order_id"].column.as_ref().is_some_and(|id| id.eq_ignore_ascii_case("Name"));
        let columns = ["Id", "Created at", "Email", "Total"].into_iter().filter(|_| has_name_as_id);
        columns.filter_map(|name| self.column(name)).map(str::to_owned).collect()
    }

    /// The list of all times of an order. The export has none for a refund.
    fn times(&self) -> Option<String> {
        let times = [self.read("Created at"), self.read("Paid at"), self.read("Fulfilled at"), self.cancelled_at()];
        let times: Vec<String> = times.into_iter().flatten().collect();
        (times.len() > 1).then(|| format!("[{}]", times.join(", ")))
    }

    fn cancelled_at(&self) -> Option<String> {
        self.read("Cancelled at").or_else(|| self.read("Canceled at"))
    }

    /// Shopify can cancel an order and keep its money. Without this field, a cancelled order counts as unpaid.
    fn payment_of_cancelled(&self) -> Option<String> {
        let (at, payment, total) = (self.cancelled_at()?, self.read("Financial Status")?, self.read("Total")?);
        Some(format!("{at} != null && lower({payment}) in {PAID_WORDS} && {total} > 0 ? {total} : null"))
    }

    /// Each guest gets a user id of their own, because lists, totals and an erasure must not mix strangers.
    fn user(&self, has_default: bool) -> Option<String> {
        let email = self.read("Email").map(|email| format!("lower({email})"));
        let guest = self.read("Name").filter(|_| !has_default).map(|name| format!(r#""guest-" + {name}"#));
        first_of([email, self.read("Phone"), guest])
    }

    /// A cancelled order whose money went back is `refunded`. An unpaid order awaits its payment even if it was sent.
    fn status(&self) -> Option<String> {
        let payment = self.read("Financial Status")?;
        let cancelled =
            self.cancelled_at().map(|at| format!(r#"{at} != null && lower({payment}) != "refunded" ? "cancelled" : "#));
        let shipped = self.read("Fulfillment Status").map(|state| {
            let is_paid = format!("lower({payment}) in {PAID_WORDS}");
            format!(r#"lower({state}) == "fulfilled" && {is_paid} ? "shipped" : "#)
        });
        Some([cancelled, shipped, Some(payment)].into_iter().flatten().collect())
    }

    /// The amount and the partial refunds. As in the order service, only a partial refund lowers the amount.
    fn amounts(&self) -> Option<(String, String)> {
        let total = self.read("Total")?;
        let refund = self.read("Refunded Amount")?;
        let is_partial = format!(r#"{refund} > 0 && lower({}) != "refunded""#, self.read("Financial Status")?);
        Some((
            format!("{is_partial} ? {total} - min({refund}, {total}) : {total}"),
            format!("{is_partial} ? {refund} : null"),
        ))
    }

    /// The name as the header has it. Shopify's manual and its files differ in letter case.
    fn column(&self, name: &str) -> Option<&'a str> {
        self.columns.iter().map(String::as_str).find(|column| column.eq_ignore_ascii_case(name))
    }

    /// The expression that reads a column.
    fn read(&self, name: &str) -> Option<String> {
        self.column(name)
            .map(|name| if name.contains(' ') { format!(r#"doc["{name}"]"#) } else { format!("doc.{name}") })
    }
}

impl ShopifyOptions {
    /// Maps those fields that have an origin, and that `given` leaves open.
    fn new<const N: usize>(
        fields: [(&str, Option<String>); N],
        text: Vec<String>,
        given: &MappingOptions,
    ) -> ShopifyOptions {
        // Refunds and payments are right only beside the amount and the status that they belong to.
        let is_left_to_user = |field: &str| match field {
            _ if given.maps(field) => true,
            REFUNDED_FIELD => given.maps("amount"),
            LATE_PAYMENT_FIELD => given.maps("amount") || given.maps("status"),
            "items.trivet_returned" => given.maps("quantity"),
            _ => false,
        };
        let map = fields.into_iter().filter(|(field, _)| !is_left_to_user(field));
        let map = map.filter_map(|(field, origin)| Some(format!("{field}={}", origin.filter(|it| !given.omits(it))?)));
        ShopifyOptions { map: map.collect(), status: STATUS_WORDS.map(str::to_owned).into(), text }
    }

    /// The options as the arguments of a command.
    pub fn arguments(&self) -> Vec<String> {
        let map = self.map.iter().map(|value| ["--map", value]);
        let status = self.status.iter().map(|value| ["--status", value]);
        let text = self.text.join(",");
        map.chain(status)
            .chain((!text.is_empty()).then_some(["--text", text.as_str()]))
            .flatten()
            .map(str::to_owned)
            .collect()
    }
}

/// The expression for the first of these values that is not null.
fn first_of<const N: usize>(values: [Option<String>; N]) -> Option<String> {
    let mut values: Vec<String> = values.into_iter().flatten().collect();
    if values.len() > 1 { Some(format!("coalesce({})", values.join(", "))) } else { values.pop() }
}
