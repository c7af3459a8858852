//! The messages of the service `trivet.v1.Link`, and their conversion from and to plain values.

use trivet_base::types::{
    ConnectionKind, Error, Link, LinkAction, LinkCause, LinkCopy, LinkId, LinkReport, LinkRequests, LinkRow, LinkState,
    LinkStatus, Result, RetainedLog, TableId, Timestamp, Verification,
};

use crate::proto::v1;

/// Maximum length of a definition, in bytes.
const DEFINITION_BYTES_MAX: usize = 256 << 10;

fn json(link: &Link) -> String {
    serde_json::to_string(link).expect("a link is plain data with text keys, which JSON always holds")
}

impl v1::CreateLinkRequest {
    /// The request that creates a link. It carries the definition as JSON.
    pub fn of(name: &str, link: &Link) -> v1::CreateLinkRequest {
        v1::CreateLinkRequest { name: name.to_owned(), definition: json(link), ..Default::default() }
    }

    /// The request that gives an existing link this definition.
    pub fn altering(name: &str, link: &Link) -> v1::CreateLinkRequest {
        v1::CreateLinkRequest { alter: true, ..v1::CreateLinkRequest::of(name, link) }
    }

    /// The request that creates a link from a backup, paused.
    pub fn restoring(name: &str, link: &Link, kind: Option<ConnectionKind>) -> v1::CreateLinkRequest {
        let kind = kind.map(v1::ConnectionKind::from).unwrap_or_default().into();
        v1::CreateLinkRequest { restored: Some(v1::RestoredLink { kind }), ..v1::CreateLinkRequest::of(name, link) }
    }

    /// Parses and checks the definition.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn link(&self) -> Result<Link> {
        if self.definition.len() > DEFINITION_BYTES_MAX {
            return Err(Error::invalid(format!("the definition of a link has at most {DEFINITION_BYTES_MAX} bytes")));
        }
        // Other errors repeat the wrong value, and a URL may contain a password.
        if self.definition.contains("://") {
            return Err(Error::invalid("a link cannot contain a URL: write it only into the connections file"));
        }

        let link: Link = serde_json::from_str(&self.definition)
            .map_err(|error| Error::invalid(format!("the definition is not the JSON text of a link: {error}")))?;
        link.check(&self.name).map(|()| link)
    }
}

/// Converts between a plain enum and the enum of the same name on the wire.
macro_rules! convert {
    ($name:ident: $($variant:ident),*; $unknown:literal) => {
        impl From<$name> for v1::$name {
            fn from(plain: $name) -> v1::$name {
                match plain { $($name::$variant => v1::$name::$variant,)* }
            }
        }

        impl TryFrom<v1::$name> for $name {
            type Error = Error;

            fn try_from(sent: v1::$name) -> Result<$name> {
                match sent {
                    $(v1::$name::$variant => Ok($name::$variant),)*
                    _ => Err(Error::invalid($unknown)),
                }
            }
        }
    };
}

convert!(
    LinkAction: Pause, Resume, Sweep, Retry, Verify, Drop;
    "the action is unknown: set one such as LINK_ACTION_PAUSE"
);
convert!(ConnectionKind: Webhook, Files, S3, Mysql, Postgres, Kafka; "a connection has an unknown kind");
convert!(
    LinkState: Starting, Sweeping, Following, Paused, Stopped, NotRunning;
    "a link has an unknown state: upgrade this client"
);

/// Converts between a plain struct and a message with the same fields.
macro_rules! convert_fields {
    ($plain:ident, $sent:ident: $($field:ident),*) => {
        impl From<$plain> for v1::$sent {
            fn from($plain { $($field),* }: $plain) -> v1::$sent {
                v1::$sent { $($field),* }
            }
        }

        impl From<v1::$sent> for $plain {
            fn from(v1::$sent { $($field),* }: v1::$sent) -> $plain {
                $plain { $($field),* }
            }
        }
    };
}

convert_fields!(LinkRequests, LinkRequests: sweeps, retries, resumes, verifies, alterations, dismissals);
convert_fields!(RetainedLog, RetainedLog: bytes, bytes_max);
convert_fields!(Verification, LinkVerification: request, rows, missing, extra, different, examples);

impl From<LinkCopy> for v1::LinkCopy {
    fn from(copy: LinkCopy) -> v1::LinkCopy {
        let LinkCopy { table, reason, rows_read, rows_estimate, rows_checked, error, .. } = copy;
        v1::LinkCopy { table, reason, rows_read, rows_estimate, rows_checked, error }
    }
}

impl From<v1::LinkCopy> for LinkCopy {
    fn from(sent: v1::LinkCopy) -> LinkCopy {
        let mut copy = LinkCopy::default();
        copy.table = sent.table;
        copy.reason = sent.reason;
        copy.rows_read = sent.rows_read;
        copy.rows_estimate = sent.rows_estimate;
        copy.rows_checked = sent.rows_checked;
        copy.error = sent.error;
        copy
    }
}

/// The causes of links with their values in messages.
const CAUSES: [(LinkCause, v1::LinkCause); 7] = [
    (LinkCause::PositionLost, v1::LinkCause::PositionLost),
    (LinkCause::BadRow, v1::LinkCause::BadRow),
    (LinkCause::TooManyBadRows, v1::LinkCause::TooManyBadRows),
    (LinkCause::ClusterRefuses, v1::LinkCause::ClusterRefuses),
    (LinkCause::ClusterUnavailable, v1::LinkCause::ClusterUnavailable),
    (LinkCause::WouldDeleteRows, v1::LinkCause::WouldDeleteRows),
    (LinkCause::Other, v1::LinkCause::Other),
];

impl From<LinkStatus> for v1::LinkStatus {
    fn from(status: LinkStatus) -> v1::LinkStatus {
        v1::LinkStatus {
            state: v1::LinkState::from(status.state).into(),
            cause: CAUSES.iter().find(|(plain, _)| Some(*plain) == status.cause).map_or(0, |&(_, sent)| sent.into()),
            handled: Some(status.handled.into()),
            keep_from: status.keep_from.0,
            runner: status.runner,
            lag_ms: status.lag_ms,
            rows: status.rows,
            bad_rows: status.bad_rows,
            error: status.error,
            mismatches: status.mismatches,
            collisions: status.collisions,
            retained: status.retained.map(Into::into),
            verification: status.verification.map(Into::into),
            copies: status.copies.into_iter().map(Into::into).collect(),
            warnings: status.warnings,
        }
    }
}

impl TryFrom<v1::LinkStatus> for LinkStatus {
    type Error = Error;

    fn try_from(status: v1::LinkStatus) -> Result<LinkStatus> {
        Ok(LinkStatus {
            state: status.state().try_into()?,
            cause: CAUSES.iter().find(|(_, sent)| *sent == status.cause()).map(|&(plain, _)| plain),
            handled: status.handled.unwrap_or_default().into(),
            keep_from: Timestamp(status.keep_from),
            runner: status.runner,
            lag_ms: status.lag_ms,
            rows: status.rows,
            bad_rows: status.bad_rows,
            error: status.error,
            mismatches: status.mismatches,
            collisions: status.collisions,
            retained: status.retained.map(Into::into),
            verification: status.verification.map(Into::into),
            copies: status.copies.into_iter().map(Into::into).collect(),
            warnings: status.warnings,
        })
    }
}

impl From<LinkReport> for v1::LinkInfo {
    fn from(report: LinkReport) -> v1::LinkInfo {
        let definition = json(&report.row.link);
        v1::LinkInfo {
            state: v1::LinkState::from(report.state()).into(),
            lag_ms: u64::try_from(report.lag().as_millis()).unwrap_or(u64::MAX),
            name: report.name,
            id: report.row.id.0,
            full_definition: definition.clone(),
            definition,
            extended_definition: String::new(),
            kind: report.row.kind.map(v1::ConnectionKind::from).unwrap_or_default().into(),
            table_id: report.row.table.0,
            created_ms: report.row.created_ms,
            paused: report.row.paused,
            requests: Some(report.row.requests.into()),
            keep_from: report.row.keep_from.0,
            status: Some(report.status.into()),
            status_age_ms: report.status_age_ms,
        }
    }
}

impl TryFrom<v1::LinkInfo> for LinkReport {
    type Error = Error;

    fn try_from(info: v1::LinkInfo) -> Result<LinkReport> {
        let kind = info.kind().try_into().ok();
        let name = info.name;
        let too_new =
            |error| Error::invalid(format!("the link '{name}' cannot be read ({error}): upgrade this client"));
        // Nodes of 0.6.0 omit parts of a link in `definition` and `full_definition`.
        let later_forms = [&info.extended_definition, &info.full_definition];
        let definition = later_forms.into_iter().find(|text| !text.is_empty()).unwrap_or(&info.definition);

        let row = LinkRow {
            id: LinkId(info.id),
            link: serde_json::from_str(definition).map_err(too_new)?,
            kind,
            table: TableId(info.table_id),
            created_ms: info.created_ms,
            paused: info.paused,
            requests: info.requests.unwrap_or_default().into(),
            keep_from: Timestamp(info.keep_from),
            first_copies: Default::default(),
        };
        let status = info.status.unwrap_or_default().try_into()?;
        Ok(LinkReport { name, row, status, status_age_ms: info.status_age_ms })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALID: &str = r#"{"from": {"table": "orders"}, "to": {"connection": "search"}}"#;

    fn parse(definition: &str) -> Result<Link> {
        v1::CreateLinkRequest { name: "out".into(), definition: definition.into(), ..Default::default() }.link()
    }

    #[test]
    fn a_link_report_survives_the_wire() {
        let link = parse(VALID).expect("valid");
        let requests = LinkRequests { sweeps: 1, retries: 2, resumes: 3, verifies: 4, alterations: 5, dismissals: 6 };
        let id = LinkId(u64::MAX);
        let table = TableId(4);
        let keep_from = Timestamp(5);
        let row = LinkRow {
            id,
            link,
            kind: Some(ConnectionKind::S3),
            table,
            created_ms: 6,
            paused: true,
            requests,
            keep_from,
            first_copies: Default::default(),
        };
        let status = LinkStatus {
            state: LinkState::Following,
            runner: "r1".into(),
            lag_ms: 7,
            rows: 8,
            bad_rows: 9,
            error: Some("503".into()),
            cause: Some(LinkCause::PositionLost),
            handled: LinkRequests { sweeps: 0, ..requests },
            keep_from: Timestamp(10),
            mismatches: 11,
            collisions: 12,
            retained: Some(RetainedLog { bytes: 13, bytes_max: 14 }),
            verification: Some(Verification { request: 4, examples: vec!["extra: k".into()], ..Default::default() }),
            copies: vec![serde_json::from_str(r#"{"table":"t","reason":"r","rows_read":1,"rows_checked":2}"#).unwrap()],
            warnings: vec!["w".into()],
        };
        let report = LinkReport { name: "out".into(), row, status, status_age_ms: 60_000 };
        let info = v1::LinkInfo::from(report.clone());
        assert_eq!((info.state(), info.lag_ms), (v1::LinkState::Paused, 60_007));
        assert_eq!(LinkReport::try_from(info), Ok(report));
    }

    #[test]
    fn every_definition_of_a_link_is_whole_and_the_last_form_of_a_node_counts() {
        let whole = r#"{"from": {"connections": ["db"]},
            "tables": {"a": {"from": "s.a", "key": "{id}"}, "b": {"from": "s.b", "key": "{id}"}}}"#;
        let split = v1::LinkInfo {
            definition: VALID.into(),
            full_definition: VALID.into(),
            extended_definition: whole.into(),
            status: Some(LinkStatus::default().into()),
            ..Default::default()
        };

        let info = v1::LinkInfo::from(LinkReport::try_from(split).unwrap());
        assert_eq!(parse(&info.definition), Ok(parse(whole).unwrap()));
        assert_eq!((info.full_definition, &*info.extended_definition), (info.definition, ""));
    }

    #[test]
    fn invalid_requests_are_refused_without_repeating_a_url() {
        for (definition, words) in [
            (String::new(), "not the JSON text"),
            (VALID.replace("from", "form"), "unknown field `form`"),
            (VALID.replace("search", "a b"), "short name"),
            (r#"{"to": "https://shop:hunter2@example.org"}"#.to_owned(), "connections file"),
            (VALID.to_owned() + &" ".repeat(DEFINITION_BYTES_MAX), "at most"),
        ] {
            let error = parse(&definition).expect_err(words);
            assert!(error.message.contains(words) && !error.message.contains("hunter2"), "{error}");
        }
        assert!(LinkAction::try_from(v1::ChangeLinkRequest { name: "out".into(), action: 99 }.action()).is_err());
    }
}
