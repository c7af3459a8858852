//! Views: requests to create them, their state, how far they lag behind their sources, and the results of comparing
//! them with their sources.
//!
//! A definition is plain text in this module. Only the components that maintain views interpret it.

use trivet_base::text;
use trivet_base::types::{Error, Result, ShardId};

use super::{TableDetails, ViewDocuments};
use crate::proto::v1;

/// Longest definition, in bytes. The catalog stores it, and every node holds the catalog in memory.
pub const DEFINITION_BYTES_MAX: usize = 64 << 10;

/// A request to create a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewView {
    /// The view's definition, TOML or JSON.
    pub definition: String,
    /// Voters per shard. If None, the new view has as many as the view that it replaces, or the default for tables.
    pub replication: Option<u32>,
    /// How long replaced versions stay readable, in milliseconds. If None, the new view has the value of the view that
    /// it replaces, or the default for tables.
    pub history_ms: Option<u64>,
    /// Whether to report only what would be done, and change nothing.
    pub dry_run: bool,
    /// Whether this view replaces the existing view of the same name when it is ready.
    pub replace: bool,
}

impl NewView {
    /// A view with this definition and default settings.
    pub fn of(definition: &str) -> NewView {
        let definition = definition.to_owned();
        NewView { definition, replication: None, history_ms: None, dry_run: false, replace: false }
    }

    /// Decodes a request to create a view and checks its size.
    pub fn decode(request: v1::CreateViewRequest) -> Result<NewView> {
        if request.definition.trim().is_empty() {
            return Err(Error::invalid("the definition is empty: it must name the view, its kind and its sources"));
        }
        let bytes = request.definition.len();
        if bytes > DEFINITION_BYTES_MAX {
            return Err(Error::invalid(format!(
                "a definition of {bytes} bytes; at most {DEFINITION_BYTES_MAX} are allowed"
            )));
        }

        Ok(NewView {
            definition: request.definition,
            replication: Some(request.replication).filter(|&voters| voters != 0),
            history_ms: request.history_ms,
            dry_run: request.dry_run,
            replace: request.replace,
        })
    }

    /// Encodes the request. An unset `replication` is sent as 0.
    pub fn encode(self) -> v1::CreateViewRequest {
        v1::CreateViewRequest {
            definition: self.definition,
            replication: self.replication.unwrap_or(0),
            history_ms: self.history_ms,
            dry_run: self.dry_run,
            replace: self.replace,
        }
    }
}

/// The state of a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewState {
    /// The view is applying the existing content of its sources, or has not yet been compared with them.
    Building,
    /// The view applies the changes of its sources as they happen.
    Ready,
    /// The view is being rebuilt, because it lagged so far behind that its sources no longer have the changes that it
    /// needs.
    Rebuilding,
    /// The view's maintenance was paused by an operator.
    Paused,
}

impl ViewState {
    /// The state's name in output for people.
    pub fn as_str(self) -> &'static str {
        match self {
            ViewState::Building => "BUILDING",
            ViewState::Ready => "READY",
            ViewState::Rebuilding => "REBUILDING",
            ViewState::Paused => "PAUSED",
        }
    }

    fn encode(self) -> v1::ViewState {
        match self {
            ViewState::Building => v1::ViewState::Building,
            ViewState::Ready => v1::ViewState::Ready,
            ViewState::Rebuilding => v1::ViewState::Rebuilding,
            ViewState::Paused => v1::ViewState::Paused,
        }
    }

    fn decode(number: i32) -> Result<ViewState> {
        match v1::ViewState::try_from(number) {
            Ok(v1::ViewState::Building) => Ok(ViewState::Building),
            Ok(v1::ViewState::Ready) => Ok(ViewState::Ready),
            Ok(v1::ViewState::Rebuilding) => Ok(ViewState::Rebuilding),
            Ok(v1::ViewState::Paused) => Ok(ViewState::Paused),
            Ok(v1::ViewState::Unspecified) | Err(_) => Err(Error::internal(format!(
                "a view has the unknown state {number}; check that client and server versions are compatible"
            ))),
        }
    }
}

/// A view as described to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViewDetails {
    /// The table that holds the view's rows.
    pub table: TableDetails,
    /// The view's definition in canonical JSON.
    pub definition: String,
    /// Names of the view's sources.
    pub sources: Vec<String>,
    /// Whether the view is complete and follows its sources.
    pub state: ViewState,
    /// The sources whose changes the view has not applied yet. None if the lag was not requested.
    pub lags: Option<Vec<ViewLag>>,
    /// How the documents in the view's sources match the definition. None if they were not examined.
    pub documents: Option<ViewDocuments>,
    /// The rebuild that an upgrade has caused. None if the view has needed none.
    pub rebuild: Option<ViewRebuild>,
}

/// The rebuild of a view after an upgrade, which the cluster begins by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViewRebuild {
    /// Its state or its result, as a sentence.
    pub summary: String,
    /// Whether it needs an operator. The summary names the correction.
    pub is_stopped: bool,
    /// How many rows it has added, removed or altered. None until it is done.
    pub changed_rows: Option<u64>,
}

impl ViewRebuild {
    /// A rebuild that runs, or waits for its turn.
    pub fn pending(summary: String) -> ViewRebuild {
        ViewRebuild { summary, is_stopped: false, changed_rows: None }
    }

    /// A rebuild that needs an operator.
    pub fn stopped(summary: String) -> ViewRebuild {
        ViewRebuild { summary, is_stopped: true, changed_rows: None }
    }

    /// A rebuild that has changed this many rows.
    pub fn done(summary: String, changed_rows: u64) -> ViewRebuild {
        ViewRebuild { summary, is_stopped: false, changed_rows: Some(changed_rows) }
    }
}

impl From<ViewRebuild> for v1::ViewRebuild {
    fn from(ViewRebuild { summary, is_stopped, changed_rows }: ViewRebuild) -> v1::ViewRebuild {
        v1::ViewRebuild { summary, is_stopped, changed_rows }
    }
}

impl From<v1::ViewRebuild> for ViewRebuild {
    fn from(v1::ViewRebuild { summary, is_stopped, changed_rows }: v1::ViewRebuild) -> ViewRebuild {
        ViewRebuild { summary, is_stopped, changed_rows }
    }
}

impl ViewDetails {
    /// Sentences about all that may be unintended: bad documents, unknown fields, hidden rows, a stopped view.
    pub fn warnings(&self) -> Vec<String> {
        let name = &self.table.table.name;
        let mut warnings = self.documents.as_ref().map(|found| found.warnings(name)).unwrap_or_default();

        for BadDocumentDetails { table, key, why } in self.lags.iter().flatten().flat_map(|lag| &lag.stopped_at) {
            let key = text::show(key);
            warnings.push(format!("the view {name} has stopped at {key} of {table}: {why}; correct or delete it"));
        }
        if self.state == ViewState::Paused {
            warnings.push(format!("the view {name} is paused; `trivet view resume {name}` resumes it"));
        }
        warnings.extend(self.rebuild.iter().filter(|it| it.is_stopped).map(|it| it.summary.clone()));
        warnings.iter().map(|warning| text::show(warning.as_bytes())).collect()
    }
}

/// A source that a view lags behind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViewLag {
    /// The source table.
    pub table: String,
    /// Whether the view still applies the content that the source had when the view was created.
    pub building: bool,
    /// Some of the documents that the view cannot use and at which its maintenance has stopped.
    pub stopped_at: Vec<BadDocumentDetails>,
}

/// A bad document: a document of a source that a view cannot use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadDocumentDetails {
    /// The source table.
    pub table: String,
    /// The document's key in the source table.
    pub key: bytes::Bytes,
    /// Why the document is bad. The text names fields but contains no values.
    pub why: String,
}

/// How a row of a view differs from the row that follows from the sources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowDifference {
    /// The view lacks the row.
    Missing,
    /// The view has a row that does not follow from the sources.
    Invented,
    /// The content of the row is wrong.
    Other,
}

impl RowDifference {
    /// The difference's name in output for people.
    pub fn as_str(self) -> &'static str {
        match self {
            RowDifference::Missing => "missing",
            RowDifference::Invented => "invented",
            RowDifference::Other => "other",
        }
    }

    fn encode(self) -> v1::RowDifference {
        match self {
            RowDifference::Missing => v1::RowDifference::Missing,
            RowDifference::Invented => v1::RowDifference::Invented,
            RowDifference::Other => v1::RowDifference::Other,
        }
    }

    fn decode(number: i32) -> Result<RowDifference> {
        match v1::RowDifference::try_from(number) {
            Ok(v1::RowDifference::Missing) => Ok(RowDifference::Missing),
            Ok(v1::RowDifference::Invented) => Ok(RowDifference::Invented),
            Ok(v1::RowDifference::Other) => Ok(RowDifference::Other),
            Ok(v1::RowDifference::Unspecified) | Err(_) => Err(Error::internal(format!(
                "a row has the unknown difference {number}; check that client and server versions are compatible"
            ))),
        }
    }
}

/// The result of comparing a view with its sources.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewVerification {
    /// Number of rows that the view should have. This includes hidden rows, which only view maintenance uses.
    pub rows: u64,
    /// Number of rows that the view lacks.
    pub missing: u64,
    /// Number of rows that do not follow from the sources.
    pub invented: u64,
    /// Number of rows with wrong content.
    pub other: u64,
    /// Number of differing rows that were repaired.
    pub repaired: u64,
    /// The first differing rows, in the order of their keys.
    pub samples: Vec<(bytes::Bytes, RowDifference)>,
    /// Number of documents that the view cannot use (bad documents). They are missing from the view, but do not count
    /// as differences.
    pub unfit: u64,
    /// Some of the bad documents.
    pub unfit_samples: Vec<BadDocumentDetails>,
    /// Some of the documents that the view uses only in part, because it cannot use a value or an element.
    pub partial_samples: Vec<BadDocumentDetails>,
    /// The result of each shard.
    pub shards: Vec<(ShardId, ViewVerification)>,
}

impl ViewVerification {
    /// Number of rows that differed before the repair.
    pub fn differing(&self) -> u64 {
        self.missing + self.invented + self.other
    }
}

impl From<ViewLag> for v1::ViewLag {
    fn from(lag: ViewLag) -> v1::ViewLag {
        let stopped_at = lag.stopped_at.into_iter().map(Into::into).collect();
        v1::ViewLag { table: lag.table, building: lag.building, stopped_at }
    }
}

impl From<v1::ViewLag> for ViewLag {
    fn from(lag: v1::ViewLag) -> ViewLag {
        let stopped_at = lag.stopped_at.into_iter().map(Into::into).collect();
        ViewLag { table: lag.table, building: lag.building, stopped_at }
    }
}

impl From<BadDocumentDetails> for v1::UnfitDocument {
    fn from(document: BadDocumentDetails) -> v1::UnfitDocument {
        v1::UnfitDocument { table: document.table, key: document.key, why: document.why }
    }
}

impl From<v1::UnfitDocument> for BadDocumentDetails {
    fn from(document: v1::UnfitDocument) -> BadDocumentDetails {
        BadDocumentDetails { table: document.table, key: document.key, why: document.why }
    }
}

impl From<ViewDetails> for v1::ViewInfo {
    fn from(view: ViewDetails) -> v1::ViewInfo {
        v1::ViewInfo {
            warnings: view.warnings(),
            difference: None,
            table: Some(view.table.into()),
            definition: view.definition,
            sources: view.sources,
            state: view.state.encode().into(),
            lags_known: view.lags.is_some(),
            lags: view.lags.into_iter().flatten().map(Into::into).collect(),
            documents: view.documents.map(Into::into),
            rebuild: view.rebuild.map(Into::into),
        }
    }
}

impl TryFrom<v1::ViewInfo> for ViewDetails {
    type Error = Error;

    fn try_from(info: v1::ViewInfo) -> Result<ViewDetails> {
        let table = info.table.ok_or_else(|| {
            Error::internal("the response has no table; check that client and server versions are compatible")
        })?;
        let lags = info.lags.into_iter().map(Into::into).collect();
        Ok(ViewDetails {
            table: table.try_into()?,
            definition: info.definition,
            sources: info.sources,
            state: ViewState::decode(info.state)?,
            lags: info.lags_known.then_some(lags),
            documents: info.documents.map(Into::into),
            rebuild: info.rebuild.map(Into::into),
        })
    }
}

impl From<ViewVerification> for v1::VerifyViewResponse {
    fn from(found: ViewVerification) -> v1::VerifyViewResponse {
        let sample =
            |(key, difference): (_, RowDifference)| v1::RowSample { key, difference: difference.encode().into() };
        v1::VerifyViewResponse {
            rows: found.rows,
            missing: found.missing,
            invented: found.invented,
            other: found.other,
            repaired: found.repaired,
            samples: found.samples.into_iter().map(sample).collect(),
            unfit: found.unfit,
            unfit_samples: found.unfit_samples.into_iter().map(Into::into).collect(),
            partial_samples: found.partial_samples.into_iter().map(Into::into).collect(),
            shards: found.shards.into_iter().map(encode_shard).collect(),
        }
    }
}

impl TryFrom<v1::VerifyViewResponse> for ViewVerification {
    type Error = Error;

    fn try_from(found: v1::VerifyViewResponse) -> Result<ViewVerification> {
        let sample = |sample: v1::RowSample| Ok((sample.key, RowDifference::decode(sample.difference)?));
        Ok(ViewVerification {
            rows: found.rows,
            missing: found.missing,
            invented: found.invented,
            other: found.other,
            repaired: found.repaired,
            samples: found.samples.into_iter().map(sample).collect::<Result<_>>()?,
            unfit: found.unfit,
            unfit_samples: found.unfit_samples.into_iter().map(Into::into).collect(),
            partial_samples: found.partial_samples.into_iter().map(Into::into).collect(),
            shards: found.shards.into_iter().map(decode_shard).collect::<Result<_>>()?,
        })
    }
}

fn encode_shard((ShardId(shard), found): (ShardId, ViewVerification)) -> v1::ShardVerification {
    let v1::VerifyViewResponse {
        rows,
        missing,
        invented,
        other,
        repaired,
        samples,
        unfit: bad,
        unfit_samples: examples,
        partial_samples,
        ..
    } = found.into();

    v1::ShardVerification {
        shard,
        rows,
        missing,
        invented,
        other,
        repaired,
        samples,
        unfit: bad,
        unfit_samples: examples,
        partial_samples,
    }
}

fn decode_shard(found: v1::ShardVerification) -> Result<(ShardId, ViewVerification)> {
    let v1::ShardVerification {
        shard,
        rows,
        missing,
        invented,
        other,
        repaired,
        samples,
        unfit: bad,
        unfit_samples: examples,
        partial_samples,
    } = found;

    let shards = Vec::new();
    let found = v1::VerifyViewResponse {
        rows,
        missing,
        invented,
        other,
        repaired,
        samples,
        unfit: bad,
        unfit_samples: examples,
        partial_samples,
        shards,
    };
    Ok((ShardId(shard), found.try_into()?))
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Partitioning, Reason, TableDescriptor, TableId, TableState};

    use super::super::tables::routing_view_descriptor;
    use super::*;

    fn view(state: ViewState, lags: Option<Vec<ViewLag>>) -> ViewDetails {
        let table = TableDescriptor {
            id: TableId(7),
            name: "orders_by_user".to_owned(),
            partitioning: Partitioning::Hash,
            replication: 3,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: 60_000,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: Some(routing_view_descriptor()),
            set: None,
        };
        ViewDetails {
            table: TableDetails { table, shards: vec![] },
            definition: r#"{"name":"orders_by_user"}"#.to_owned(),
            sources: vec!["orders".to_owned(), "orders_archive".to_owned()],
            state,
            lags,
            documents: None,
            rebuild: None,
        }
    }

    fn bad_document(key: &'static str) -> BadDocumentDetails {
        BadDocumentDetails { table: "orders".to_owned(), key: key.into(), why: format!("{key} has no field") }
    }

    #[test]
    fn view_details_survive_encoding_and_decoding() {
        let lag = |building, stopped_at| ViewLag { table: "orders".to_owned(), building, stopped_at };
        for view in [
            view(
                ViewState::Building,
                Some(vec![lag(true, vec![]), lag(false, vec![bad_document("o-1"), bad_document("o-2")])]),
            ),
            view(ViewState::Ready, Some(vec![])),
            ViewDetails { documents: Some(ViewDocuments::default()), ..view(ViewState::Ready, None) },
            ViewDetails { rebuild: Some(ViewRebuild::done("done".to_owned(), 0)), ..view(ViewState::Ready, None) },
            view(ViewState::Rebuilding, None),
            view(ViewState::Paused, None),
        ] {
            assert_eq!(ViewDetails::try_from(v1::ViewInfo::from(view.clone())), Ok(view));
        }
    }

    #[test]
    fn clients_can_distinguish_a_view_from_a_table() {
        let mut table = view(ViewState::Ready, None).table;
        table.table.view = Some(trivet_base::types::ViewDescriptor {
            sources: vec![TableId(3)],
            ready: true,
            ..routing_view_descriptor()
        });
        let decoded = TableDetails::try_from(v1::TableInfo::from(table.clone())).expect("decodes");
        assert_eq!(
            decoded.table.view,
            Some(routing_view_descriptor()),
            "clients that only route do not get the definition"
        );
        table.table.view = None;
        assert_eq!(TableDetails::try_from(v1::TableInfo::from(table.clone())), Ok(table));
    }

    #[test]
    fn new_view_requests_survive_encoding_and_decoding_and_invalid_ones_are_refused() {
        let plain = NewView {
            definition: "name = 'v'".to_owned(),
            replication: None,
            history_ms: None,
            dry_run: false,
            replace: false,
        };
        for request in [
            plain.clone(),
            NewView { replication: Some(1), history_ms: Some(0), dry_run: true, replace: true, ..plain.clone() },
            NewView { definition: "x".repeat(DEFINITION_BYTES_MAX), ..plain.clone() },
        ] {
            assert_eq!(NewView::decode(request.clone().encode()), Ok(request));
        }
        for definition in [String::new(), " \n".to_owned(), "x".repeat(DEFINITION_BYTES_MAX + 1)] {
            let refused = NewView::decode(NewView { definition, ..plain.clone() }.encode()).expect_err("refused");
            assert_eq!(refused.reason, Reason::InvalidRequest);
        }
    }

    #[test]
    fn view_verifications_survive_encoding_and_decoding_and_unknown_values_are_refused() {
        let sample = |key: &'static [u8], difference| (bytes::Bytes::from_static(key), difference);
        let found = ViewVerification {
            rows: 9,
            missing: 1,
            invented: 2,
            other: 3,
            repaired: 5,
            samples: vec![
                sample(b"{a}", RowDifference::Missing),
                sample(b"{a}\x01\xff", RowDifference::Invented),
                sample(b"{b}", RowDifference::Other),
            ],
            unfit: 7,
            unfit_samples: vec![bad_document("o-3"), bad_document("o-4")],
            partial_samples: vec![BadDocumentDetails { table: "t".to_owned(), key: "k".into(), why: "why".to_owned() }],
            shards: Vec::new(),
        };
        let found = ViewVerification { shards: vec![(ShardId(4), found.clone())], ..found };
        assert_eq!(found.differing(), 6);
        assert_eq!(ViewVerification::try_from(v1::VerifyViewResponse::from(found.clone())), Ok(found));

        for difference in [0, 9] {
            let samples = vec![v1::RowSample { key: "{a}".into(), difference }];
            ViewVerification::try_from(v1::VerifyViewResponse { samples, ..Default::default() }).expect_err("unknown");
        }
        for state in [0, 9] {
            let info = v1::ViewInfo { state, ..view(ViewState::Ready, None).into() };
            ViewDetails::try_from(info).expect_err("unknown");
        }
        assert!(ViewDetails::try_from(v1::ViewInfo::default()).is_err());
    }
}
