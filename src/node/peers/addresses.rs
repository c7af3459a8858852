//! The addresses at which one node can be reached.
//!
//! The catalog lists an address for each node, and the node keeps its row up to date. While the catalog cannot be
//! written, for example because all nodes have new addresses, the row may be outdated. So the address at which the node
//! was last seen is kept as well. When a connection to one address fails, the next connection goes to the other
//! address. A wrong address does no harm, because every connection names the cluster and the node it is meant for.

/// The addresses of one node, `host:port`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Addresses {
    /// The address in the catalog.
    listed: Option<String>,
    /// The address at which the node responded, or that it reported itself.
    seen: Option<String>,
    /// Whether the next connection goes to the seen address.
    prefers_seen: bool,
}

impl Addresses {
    /// The address for the next connection.
    pub fn address(&self) -> Option<&String> {
        let (first, second) = if self.prefers_seen { (&self.seen, &self.listed) } else { (&self.listed, &self.seen) };
        first.as_ref().or(second.as_ref())
    }

    /// All known addresses.
    pub fn all(&self) -> impl Iterator<Item = &String> {
        self.listed.iter().chain(self.seen.iter().filter(|seen| self.listed.as_ref() != Some(seen)))
    }

    /// Sets the address that the catalog lists. If the node was seen at an address before its first row was read, that
    /// address stays preferred, because the row may be older.
    pub fn list(&mut self, address: &str) {
        if self.listed.as_deref() != Some(address) {
            self.prefers_seen = self.listed.is_none() && self.seen.is_some();
            self.listed = Some(address.to_owned());
        }
    }

    /// Sets the address at which the node was seen.
    pub fn see(&mut self, address: &str) {
        self.seen = Some(address.to_owned());
        self.prefers_seen = true;
    }

    /// Records that the node cannot be reached at this address.
    pub fn miss(&mut self, address: &str) {
        if self.address().is_some_and(|current| current == address) && self.listed.is_some() && self.seen.is_some() {
            self.prefers_seen = !self.prefers_seen;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_connection_to_a_node_switches_to_its_other_known_address() {
        let mut known = Addresses::default();
        assert_eq!(known.address(), None);
        known.miss("old:1");
        known.see("new:1");
        known.list("old:1");
        assert_eq!(known.address().unwrap(), "new:1", "the catalog's first row is older");
        known.miss("old:1");
        assert_eq!(known.address().unwrap(), "new:1", "the failed attempt did not use the current address");
        known.miss("new:1");
        assert_eq!(known.address().unwrap(), "old:1");
        known.miss("old:1");
        assert_eq!(known.address().unwrap(), "new:1");
        known.list("third:1");
        assert_eq!(known.address().unwrap(), "third:1", "the catalog has changed since");
        assert_eq!(known.all().collect::<Vec<_>>(), ["third:1", "new:1"]);
        known.see("third:1");
        assert_eq!(known.all().count(), 1);
    }
}
