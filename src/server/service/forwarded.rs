//! The metadata with which a node of the previous release forwards a change of an order to its leader.
//!
//! The first node has checked the caller's rights, has written the audit log, and counts the call. The second one does
//! none of these. Rules apply to the requests for rows, so they apply only there.

use std::net::IpAddr;

use tonic::Extensions;
use tonic::codegen::http::HeaderMap;
use tonic::metadata::MetadataMap;
use trivet_base::types::{Error, Result};

use super::idempotency::IdSource;

/// Marks a forwarded call, and has the address of its caller.
const ADDRESS_HEADER: &str = "trivet-forwarded-for";
/// See [`ForwardedCall::id_owner`].
const ID_OWNER_HEADER: &str = "trivet-id-owner";

/// The methods that nodes forward. All others ignore the metadata.
pub const FORWARDED_METHODS: [&str; 2] =
    ["/trivet.orders.v1.Orders/Transition", "/trivet.orders.v1.Orders/UpdateOrder"];

/// The facts about a caller that only the first node can establish.
#[derive(Clone)]
pub struct ForwardedCall {
    /// The address that rules see.
    pub address: IpAddr,
    /// The pseudonym of the caller that the request id belongs to, if any.
    pub id_owner: Option<String>,
}

impl ForwardedCall {
    /// Whether a call claims to be forwarded. With TLS, `guard` then admits only nodes. Nodes never use the HTTP port.
    pub fn is_claimed(headers: &HeaderMap, extensions: &Extensions) -> bool {
        headers.contains_key(ADDRESS_HEADER) && extensions.get::<IdSource>().is_none()
    }

    /// Reads the metadata of a call to one of the [`FORWARDED_METHODS`]. `None` if it comes from a client.
    pub fn read(metadata: &MetadataMap, extensions: &Extensions) -> Result<Option<ForwardedCall>> {
        if !ForwardedCall::is_claimed(metadata.as_ref(), extensions) {
            return Ok(None);
        }

        let text = |name: &str| metadata.get(name)?.to_str().ok();
        let invalid = || Error::invalid(format!("the metadata `{ADDRESS_HEADER}` is no IP address: leave it out"));
        let address = text(ADDRESS_HEADER).and_then(|text| text.parse().ok()).ok_or_else(invalid)?;
        Ok(Some(ForwardedCall { address, id_owner: text(ID_OWNER_HEADER).map(str::to_owned) }))
    }
}
