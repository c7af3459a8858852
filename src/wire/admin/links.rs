//! The messages of the service `trivet.v1.Link`, and their conversion from and to plain values.

use trivet_base::types::{
    Error, Link, LinkAction, LinkId, LinkReport, LinkRequests, LinkRow, LinkState, LinkStatus, Result, TableId,
    Timestamp,
};

use crate::proto::v1;

/// Maximum length of a definition, in bytes.
const DEFINITION_BYTES_MAX: usize = 4 << 10;

fn json(link: &Link) -> String {
    serde_json::to_string(link).expect("a link is plain data with text keys, which JSON always holds")
}

impl v1::CreateLinkRequest {
    /// The request for this link.
    pub fn of(name: &str, link: &Link) -> v1::CreateLinkRequest {
        v1::CreateLinkRequest { name: name.to_owned(), definition: json(link) }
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
                    v1::$name::Unspecified => Err(Error::invalid($unknown)),
                }
            }
        }
    };
}

convert!(LinkAction: Pause, Resume, Sweep, Retry, Drop; "the action is unknown: set one such as LINK_ACTION_PAUSE");
convert!(
    LinkState: Starting, Sweeping, Following, Paused, Stopped, NotRunning;
    "a link has an unknown state: upgrade this client"
);

impl From<LinkRequests> for v1::LinkRequests {
    fn from(LinkRequests { sweeps, retries, resumes }: LinkRequests) -> v1::LinkRequests {
        v1::LinkRequests { sweeps, retries, resumes }
    }
}

impl From<v1::LinkRequests> for LinkRequests {
    fn from(v1::LinkRequests { sweeps, retries, resumes }: v1::LinkRequests) -> LinkRequests {
        LinkRequests { sweeps, retries, resumes }
    }
}

impl From<LinkStatus> for v1::LinkStatus {
    fn from(status: LinkStatus) -> v1::LinkStatus {
        let LinkStatus { state, runner, lag_ms, rows, bad_rows, error, handled, keep_from } = status;
        let (state, handled) = (v1::LinkState::from(state).into(), Some(handled.into()));
        v1::LinkStatus { state, runner, lag_ms, rows, bad_rows, error, handled, keep_from: keep_from.0 }
    }
}

impl TryFrom<v1::LinkStatus> for LinkStatus {
    type Error = Error;

    fn try_from(status: v1::LinkStatus) -> Result<LinkStatus> {
        let (state, handled) = (status.state().try_into()?, status.handled.unwrap_or_default().into());
        let v1::LinkStatus { runner, lag_ms, rows, bad_rows, error, keep_from, .. } = status;
        Ok(LinkStatus { state, runner, lag_ms, rows, bad_rows, error, handled, keep_from: Timestamp(keep_from) })
    }
}

impl From<LinkReport> for v1::LinkInfo {
    fn from(report: LinkReport) -> v1::LinkInfo {
        v1::LinkInfo {
            state: v1::LinkState::from(report.state()).into(),
            lag_ms: u64::try_from(report.lag().as_millis()).unwrap_or(u64::MAX),
            name: report.name,
            id: report.row.id.0,
            definition: json(&report.row.link),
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
        let name = info.name;
        let too_new =
            |error| Error::invalid(format!("the link '{name}' cannot be read ({error}): upgrade this client"));
        let row = LinkRow {
            id: LinkId(info.id),
            link: serde_json::from_str(&info.definition).map_err(too_new)?,
            table: TableId(info.table_id),
            created_ms: info.created_ms,
            paused: info.paused,
            requests: info.requests.unwrap_or_default().into(),
            keep_from: Timestamp(info.keep_from),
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
        v1::CreateLinkRequest { name: "out".into(), definition: definition.into() }.link()
    }

    #[test]
    fn a_link_report_survives_the_wire() {
        let (link, requests) = (parse(VALID).expect("valid"), LinkRequests { sweeps: 1, retries: 2, resumes: 3 });
        let (id, table, keep_from) = (LinkId(u64::MAX), TableId(4), Timestamp(5));
        let row = LinkRow { id, link, table, created_ms: 6, paused: true, requests, keep_from };
        let status = LinkStatus {
            state: LinkState::Following,
            runner: "r1".into(),
            lag_ms: 7,
            rows: 8,
            bad_rows: 9,
            error: Some("503".into()),
            handled: LinkRequests { sweeps: 0, ..requests },
            keep_from: Timestamp(10),
        };
        let report = LinkReport { name: "out".into(), row, status, status_age_ms: 60_000 };
        let info = v1::LinkInfo::from(report.clone());
        assert_eq!((info.state(), info.lag_ms), (v1::LinkState::Paused, 60_007));
        assert_eq!(LinkReport::try_from(info), Ok(report));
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
