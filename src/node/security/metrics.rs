//! Metrics of security: names and descriptions.

use metrics::{Unit, describe_counter, describe_gauge};

/// Calls that were refused for their identity or rights.
pub const DENIED: &str = "trivet_access_denied_total";
/// Records that are missing in the audit log.
pub const AUDIT_DROPPED: &str = "trivet_audit_dropped_total";
/// When the node's certificate expires.
pub const CERTIFICATE_EXPIRY: &str = "trivet_tls_certificate_expiry_seconds";

/// Registers the descriptions of all metrics of this module.
pub fn describe() {
    describe_counter!(DENIED, "Calls and logins that were refused for their identity or rights");
    describe_counter!(AUDIT_DROPPED, "Records that are missing in the audit log: too many denials, or a failed write");
    describe_gauge!(
        CERTIFICATE_EXPIRY,
        Unit::Seconds,
        "Time since 1970 at which the node's certificate expires; 0 without TLS"
    );
}
