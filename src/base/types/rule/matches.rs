//! The conditions that select the calls of a rule.

use std::borrow::Borrow;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::types::{Class, Request};

/// Describes calls. A call matches if each list is empty or contains the call's value, and at least one is not empty.
/// The lists are sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub struct Matches {
    /// Names of tables, or beginnings of names followed by `*`.
    pub table: Vec<String>,
    /// Kinds of requests.
    pub verb: Vec<Verb>,
    /// Names of end users.
    pub user: Vec<String>,
    /// Classes that callers name.
    pub class: Vec<Class>,
    /// Addresses of callers.
    pub address: Vec<IpAddr>,
    /// Ranges of addresses, none of which contains another. They form one list with `address`.
    pub network: Vec<IpNet>,
    /// Actions of the application. `verb` is then [`Verb::Check`].
    pub action: Vec<String>,
}

/// The form of [`Matches`] in JSON.
#[derive(Serialize, Deserialize)]
struct Stored {
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    table: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    verb: Vec<Verb>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    user: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    class: Vec<Class>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    address: Vec<Source>,
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    action: Vec<String>,
}

impl From<Stored> for Matches {
    fn from(stored: Stored) -> Matches {
        let Stored { table, mut verb, user, class, address: sources, action } = stored;
        if verb.is_empty() && !action.is_empty() {
            verb.push(Verb::Check);
        }

        let mut address = Vec::new();
        let mut network = Vec::<IpNet>::new();
        for source in sources {
            match source {
                Source::Single(single) => address.push(single),
                Source::Range(range) => network.push(range),
            }
        }

        // `covers_address` uses a binary search, so the ranges must be sorted, and none may contain another.
        network.sort_unstable_by_key(|range| (range.network(), range.prefix_len()));
        network.dedup_by(|inner, outer| outer.contains(&*inner));
        Matches { table, verb, user, class, address, network, action }
    }
}

impl From<Matches> for Stored {
    fn from(matches: Matches) -> Stored {
        let Matches { table, verb, user, class, address, network, action } = matches;
        let address = address.into_iter().map(Source::Single).chain(network.into_iter().map(Source::Range)).collect();
        Stored { table, verb, user, class, address, action }
    }
}

/// A value of the list `address`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Source {
    /// An exact IPv4 or IPv6 address, such as `10.0.0.7`.
    Single(IpAddr),
    /// A range, such as `10.0.0.0/24`.
    Range(IpNet),
}

impl FromStr for Source {
    type Err = String;

    fn from_str(text: &str) -> Result<Source, String> {
        if let Ok(single) = text.parse() {
            return Ok(Source::Single(single));
        }

        match text.parse::<IpNet>() {
            // The addresses of callers are compared in their IPv4 form.
            Ok(range) if range.addr().to_canonical() != range.addr() => {
                Err(format!("'{text}' is a range of IPv4 addresses: write it in the form 10.0.0.0/24"))
            }
            Ok(range) if range == range.trunc() => Ok(Source::Range(range)),
            Ok(range) => {
                Err(format!("'{text}' is not the start of its range: write {} or {}", range.trunc(), range.addr()))
            }
            Err(_) => Err(format!(
                "'{text}' is not an IP address: write one such as 10.0.0.7, without a port, or a range such as 10.0.0.0/24"
            )),
        }
    }
}

impl TryFrom<String> for Source {
    type Error = String;

    fn try_from(text: String) -> Result<Source, String> {
        text.parse()
    }
}

impl From<Source> for String {
    fn from(source: Source) -> String {
        match source {
            Source::Single(single) => single.to_string(),
            Source::Range(range) => range.to_string(),
        }
    }
}

/// Reads a list, or one value without brackets. Sorts the list, so that looking for a value is fast.
pub(super) fn one_or_many<'de, D: Deserializer<'de>, T: DeserializeOwned + Ord>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    let values = match Value::deserialize(deserializer)? {
        Value::Array(values) => values,
        one => vec![one],
    };
    let values = values.into_iter().map(|value| serde_json::from_value(value).map_err(D::Error::custom));
    let mut values = values.collect::<Result<Vec<T>, _>>()?;
    values.sort_unstable();
    Ok(values)
}

/// What rules know about a call.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// The name of the table, or for [`Verb::Check`] that of the action.
    pub table: &'a str,
    /// The kind of the request.
    pub verb: Verb,
    /// The end user, if the caller names one.
    pub user: Option<&'a str>,
    /// The class of the call.
    pub class: Class,
    /// The address of the caller, if it is known.
    pub address: Option<IpAddr>,
}

/// Kinds of requests, for rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verb {
    /// Reads of single keys.
    Read,
    /// Batches, transactions with operations, and the claims and feeds of links.
    Write,
    /// Scans and counts.
    Scan,
    /// Reads of the history of a key.
    History,
    /// Requests for changes.
    Changes,
    /// Questions whether a user may do an action of the application.
    Check,
}

impl Verb {
    /// The kind of a request.
    pub fn of(request: &Request) -> Verb {
        match request {
            Request::Read(_) => Verb::Read,
            Request::Transact(transaction) if transaction.operations.is_empty() => Verb::Read,
            Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => Verb::Write,
            Request::Scan(_) => Verb::Scan,
            Request::History { .. } => Verb::History,
            Request::Changes(_) => Verb::Changes,
        }
    }
}

impl Matches {
    /// Whether there is no condition.
    pub fn is_empty(&self) -> bool {
        *self == Matches::default()
    }

    /// Whether the list of tables is empty, or has the name of this table or a pattern that covers it.
    pub fn covers_table(&self, table: &str) -> bool {
        let covers = |pattern: &String| pattern.strip_suffix('*').is_some_and(|beginning| table.starts_with(beginning));
        self.table.is_empty()
            || self.table.binary_search_by(|name| name.as_str().cmp(table)).is_ok()
            || self.table.iter().any(covers)
    }

    /// Whether the lists describe this call. Without any condition, no call matches.
    pub(super) fn describe(&self, call: &Facts<'_>) -> bool {
        fn has<T: Borrow<U>, U: Ord + ?Sized>(list: &[T], value: Option<&U>) -> bool {
            list.is_empty() || value.is_some_and(|value| list.binary_search_by(|one| one.borrow().cmp(value)).is_ok())
        }

        !self.is_empty()
            && self.covers_table(call.table)
            && has(&self.verb, Some(&call.verb))
            && has(&self.user, call.user)
            && has(&self.class, Some(&call.class))
            && has(&self.action, Some(call.table))
            && (!self.names_addresses() || call.address.is_some_and(|address| self.covers_address(address)))
    }

    /// Whether there is a condition on the address of the caller.
    pub fn names_addresses(&self) -> bool {
        !self.address.is_empty() || !self.network.is_empty()
    }

    fn covers_address(&self, address: IpAddr) -> bool {
        let canonical = address.to_canonical();
        let before = self.network.partition_point(|range| range.network() <= canonical);
        self.network[..before].last().is_some_and(|range| range.contains(&canonical))
            || [address, canonical].iter().any(|form| self.address.binary_search(form).is_ok())
    }

    pub(super) fn longest(&self) -> usize {
        let Matches { table, verb, user, class, address, network, action } = self;
        [table.len(), verb.len(), user.len(), class.len(), address.len() + network.len(), action.len()]
            .into_iter()
            .max()
            .unwrap_or(0)
    }
}
