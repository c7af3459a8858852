//! The paths and names in a definition, and their limits.

use serde::{Deserialize, Deserializer, Serialize};
use trivet_base::types::{Error, Result};

use super::elements::path_inside;
use super::excerpt::shortened;

/// Maximum number of fields in `order_by`.
const ORDER_MAX: usize = 8;
/// Maximum number of fields in `include`.
const INCLUDE_MAX: usize = 64;
/// Longest path of a field, in bytes.
pub const PATH_BYTES_MAX: usize = 256;

/// A field that orders rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", from = "String")]
pub struct OrderBy {
    /// The path of the field, without the `-` of a descending order.
    pub path: String,
    /// Whether the greatest value comes first.
    pub descending: bool,
    /// Whether the field is a `min` or `max`, and so sorts a decimal text as its number. No definition states this.
    pub(crate) is_extreme: bool,
}

impl From<String> for OrderBy {
    fn from(text: String) -> OrderBy {
        match text.strip_prefix('-') {
            Some(path) => OrderBy { path: path.to_owned(), descending: true, is_extreme: false },
            None => OrderBy { path: text, descending: false, is_extreme: false },
        }
    }
}

impl From<OrderBy> for String {
    fn from(order: OrderBy) -> String {
        format!("{}{}", if order.descending { "-" } else { "" }, order.path)
    }
}

/// Reads `order_by`, which is a list or a single path.
pub fn one_or_more<'de, D: Deserializer<'de>>(from: D) -> std::result::Result<Vec<OrderBy>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "order_by takes a field like \"-total\", or a list of fields")]
    enum WrittenOrder {
        One(OrderBy),
        More(Vec<OrderBy>),
    }
    Ok(match WrittenOrder::deserialize(from)? {
        WrittenOrder::One(order) => vec![order],
        WrittenOrder::More(all) => all,
    })
}

/// Checks a path in the setting `of`.
pub fn check_path(of: &str, path: &str) -> Result<()> {
    if path.is_empty() || path.len() > PATH_BYTES_MAX || path.split('.').any(str::is_empty) {
        let text =
            format!("{of} names a field like user.id, of 1 to {PATH_BYTES_MAX} bytes, not '{}'", shortened(path));
        return Err(Error::invalid(text));
    }
    Ok(())
}

/// Checks the name of a field that the setting `of` adds to documents.
pub fn check_name(of: &str, name: &str) -> Result<()> {
    let is_word = name.chars().all(|sign| sign.is_alphanumeric() || sign == '_');
    if !is_word || !(1..=PATH_BYTES_MAX).contains(&name.len()) {
        return Err(Error::invalid(format!(
            "a name in {of} has 1 to {PATH_BYTES_MAX} bytes of letters, digits and _, unlike '{}'",
            shortened(name)
        )));
    }
    Ok(())
}

/// Checks the fields of `order_by`.
pub fn check_order_by(order_by: &[OrderBy]) -> Result<()> {
    if order_by.len() > ORDER_MAX {
        return Err(Error::invalid(format!("order_by names more fields than allowed: use at most {ORDER_MAX} fields")));
    }
    order_by.iter().try_for_each(|order| check_path("order_by", &order.path))
}

/// Checks the fields of `include`.
pub fn check_include(include: &[String]) -> Result<()> {
    if include.is_empty() || include.len() > INCLUDE_MAX {
        let text = format!("include names 1 to {INCLUDE_MAX} fields; leave it out for the whole document");
        return Err(Error::invalid(text));
    }

    for (number, path) in include.iter().enumerate() {
        check_path("include", path)?;
        let twice = |other: &String| path_inside(other, path).or(path_inside(path, other)).is_some();
        if include[..number].iter().any(twice) {
            return Err(Error::invalid(format!(
                "include names {path} twice, or together with a field that contains it or lies in it"
            )));
        }
    }
    Ok(())
}
