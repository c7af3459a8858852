//! The messages of the service `trivet.v1.Mirror`, and their conversion from and to plain values.

use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::types::{Error, LinkId, MirrorChange, MirrorReport, MirrorRow, MirrorSchema, Result};

use crate::proto::v1;

impl v1::GetMirrorRequest {
    /// With `intended`, the node also checks that the caller may make this change.
    pub fn new(intended: Option<&MirrorChange>) -> v1::GetMirrorRequest {
        v1::GetMirrorRequest { intended: intended.map(encode) }
    }

    /// Parses the change that the caller intends, if it names one.
    pub fn decoded(&self) -> Result<Option<MirrorChange>> {
        self.intended.as_deref().map(|change| decode("intended", change)).transpose()
    }
}

impl v1::GetMirrorResponse {
    /// The answer with this report.
    pub fn new(report: Option<MirrorReport>) -> v1::GetMirrorResponse {
        let Some(report) = report else { return v1::GetMirrorResponse::default() };
        v1::GetMirrorResponse {
            role: report.row.role.as_str().to_owned(),
            term: report.row.term,
            state: report.state().as_str().to_owned(),
            lag_ms: report.lag().map(|lag| lag.as_millis() as u64),
            report: Some(encode(&report)),
        }
    }

    /// The report, if the cluster is part of a pair.
    pub fn decoded(&self) -> Result<Option<MirrorReport>> {
        self.report.as_deref().map(|report| decode("report", report)).transpose()
    }
}

impl v1::GetMirrorSchemaResponse {
    /// The answer with this schema.
    pub fn new(schema: &MirrorSchema) -> v1::GetMirrorSchemaResponse {
        v1::GetMirrorSchemaResponse { schema: encode(schema) }
    }

    /// Parses the schema. `INVALID_REQUEST` if this release cannot read it.
    pub fn decoded(&self) -> Result<MirrorSchema> {
        decode("schema", &self.schema)
    }
}

impl v1::ChangeMirrorRequest {
    /// The request for a change of the row with this link.
    pub fn new(link: LinkId, change: &MirrorChange) -> v1::ChangeMirrorRequest {
        v1::ChangeMirrorRequest { link: link.0, change: encode(change) }
    }

    /// Parses and checks the change. `INVALID_REQUEST` if this release cannot read it.
    pub fn decoded(&self) -> Result<MirrorChange> {
        let change: MirrorChange = decode("change", &self.change)?;
        change.check().map(|()| change)
    }
}

impl v1::ChangeMirrorResponse {
    /// The answer with this row.
    pub fn new(row: Option<MirrorRow>) -> v1::ChangeMirrorResponse {
        v1::ChangeMirrorResponse { row: row.as_ref().map(encode) }
    }

    /// The row, unless it was dropped.
    pub fn decoded(&self) -> Result<Option<MirrorRow>> {
        self.row.as_deref().map(|row| decode("row", row)).transpose()
    }
}

fn encode(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("the keys of all maps are text or numbers")
}

fn decode<T: DeserializeOwned>(field: &str, json: &str) -> Result<T> {
    serde_json::from_str(json).map_err(|error| {
        let column = error.column();
        Error::invalid(format!(
            "`{field}` cannot be read at column {column}: run the same release on clients and nodes"
        ))
    })
}
