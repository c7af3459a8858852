//! Parsing of node addresses, shared by servers and clients.

/// Splits `host:port`. An IPv6 host must be in brackets.
pub fn split_address(text: &str) -> Result<(&str, u16), String> {
    let wrong = || format!("`{text}` is not an address of the form host:port");
    let (host, port) = text.rsplit_once(':').ok_or_else(wrong)?;
    let bracketed = host.strip_prefix('[').and_then(|inner| inner.strip_suffix(']'));
    let host = bracketed.unwrap_or(host);
    let colons = bracketed.is_none() && host.contains(':');
    if host.is_empty() || colons || host.contains(|c: char| c.is_whitespace() || c == '/' || c == '[' || c == ']') {
        return Err(wrong());
    }
    Ok((host, port.parse().map_err(|_| wrong())?))
}

/// Like [`split_address`], for an address to connect to: refuses port 0.
pub fn split_target(text: &str) -> Result<(&str, u16), String> {
    match split_address(text)? {
        (_, 0) => Err(format!("`{text}` has port 0: give the port that the node listens on")),
        target => Ok(target),
    }
}
