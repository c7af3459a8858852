//! Finds the address of a caller behind a proxy.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use super::handshake::Peer;

/// The proxies whose header [`TrustedProxies::HEADER`] a node believes. Clones are cheap.
#[derive(Clone, Debug, Default)]
pub struct TrustedProxies(Arc<[Network]>);

/// The addresses that share their first `bits` with `start`. IPv4 addresses are mapped into IPv6.
#[derive(Debug)]
struct Network {
    start: u128,
    bits: u32,
}

fn number(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => address.to_ipv6_mapped().into(),
        IpAddr::V6(address) => address.into(),
    }
}

impl Network {
    fn parse(text: &str) -> Option<Network> {
        let (address, prefix) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
        let address: IpAddr = address.parse().ok()?;
        let width = if address.is_ipv4() { 32 } else { 128 };
        let prefix = prefix.map_or(Ok(width), str::parse::<u32>).ok().filter(|prefix| *prefix <= width)?;
        Some(Network { start: number(address), bits: 128 - width + prefix })
    }
}

impl TrustedProxies {
    /// The header to which each proxy appends the address of its own caller.
    pub const HEADER: &str = "x-forwarded-for";

    /// Parses IP addresses and networks such as `10.0.0.0/24`.
    pub fn parse(entries: &[String]) -> Result<TrustedProxies, String> {
        let wrong = |entry| format!("`{entry}` is neither an IP address nor a network such as 10.0.0.0/24");
        let networks = entries.iter().map(|entry| Network::parse(entry).ok_or_else(|| wrong(entry)));
        networks.collect::<Result<_, _>>().map(TrustedProxies)
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.0.iter().any(|network| (network.start ^ number(address)).leading_zeros() >= network.bits)
    }

    /// The caller on whose behalf `peer` has sent a request with these lines of the header. `None` if `peer` is not a
    /// trusted proxy, or names no caller.
    ///
    /// A caller can put anything at the start of the list. So the last address that is not a trusted proxy counts.
    pub fn caller<'a>(&self, peer: &Peer, lines: impl DoubleEndedIterator<Item = &'a [u8]>) -> Option<Peer> {
        let mut entries = lines.rev().flat_map(|line| line.rsplit(|byte| *byte == b','));
        let mut caller = peer.address;
        while self.contains(caller)
            && let Some(address) = entries.next().and_then(address_in)
        {
            caller = address;
        }
        (caller != peer.address).then(|| peer.at(caller))
    }
}

/// Parses an entry of the header. Some load balancers add the port.
fn address_in(entry: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(entry).ok()?.trim();
    let address = text.parse::<IpAddr>().or_else(|_| text.parse::<SocketAddr>().map(|address| address.ip()));
    address.ok().map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_trusted_proxies_can_name_a_caller() {
        let proxies = TrustedProxies::parse(&["10.0.0.0/24", "10.9.9.9", "fd00::/8"].map(String::from)).expect("valid");
        let cases: [(&str, &[&str], Option<&str>); 9] = [
            ("10.0.0.7", &["192.0.2.1"], Some("192.0.2.1")),
            ("10.0.1.7", &["192.0.2.1"], None),
            ("10.9.9.8", &["192.0.2.1"], None),
            ("10.0.0.7", &[], None),
            ("10.0.0.7", &["192.0.2.1, unknown"], None),
            ("10.0.0.7", &["192.0.2.66, 192.0.2.1"], Some("192.0.2.1")),
            ("10.0.0.7", &["192.0.2.66", "192.0.2.1,10.9.9.9"], Some("192.0.2.1")),
            ("fd12::1", &["[2001:db8::1]:4711"], Some("2001:db8::1")),
            ("::ffff:10.9.9.9", &["::ffff:192.0.2.1"], Some("192.0.2.1")),
        ];
        for (from, lines, expected) in cases {
            let peer = Peer::plaintext(from.parse().expect("an address"));
            let caller = proxies.caller(&peer, lines.iter().map(|line| line.as_bytes()));
            assert_eq!(caller.map(|caller| caller.address.to_string()).as_deref(), expected, "{from} {lines:?}");
        }
        for wrong in ["proxy.example", "10.0.0.0/33", "10.0.0.0/", "::/129", ""] {
            assert!(TrustedProxies::parse(&[wrong.to_owned()]).is_err(), "{wrong}");
        }
    }
}
