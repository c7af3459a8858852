//! Routes the claims and feeds of links, and refuses all other writes to the tables that links feed. In a
//! cluster that is no primary, the mirror counts as the link of all mirrored tables.
//!
//! The node that proposes a command checks its catalog cache, and names the revision in the command. The shard orders
//! claims and writes by these revisions, so an outdated cache cannot let them mix.
//!
//! `link drop` waits only for the nodes that respond. So a node relies on a link in its cache only if the catalog's
//! leader has confirmed the cache within [`CONFIRMATION_LASTS`]. Writes to other tables never wait for the catalog.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Answer, Claim, ClaimedShard, Error, Feed, LinkId, Reason, Request, RequestId, Response, Result, ShardDescriptor,
    Timestamp, is_mirrored,
};
use trivet_shard::Shard;

use super::entry_point::{Router, mismatched};
use super::names::{AtFence, check_repeat, named_at};
use super::roles::not_primary;
use super::routing::{Context, RoutePolicy, Routed};

/// How long a confirmation of the catalog cache counts: less than `link drop` waits for a silent node.
const CONFIRMATION_LASTS: Duration = Duration::from_millis(250);
/// How long the refusal of a write waits for a confirmation.
const REFUSAL_WAIT_MAX: Duration = Duration::from_millis(500);

impl Router {
    /// Claims the shard that owns `claim.start` for a link. An empty start means the first shard of the table.
    pub(super) async fn claim(&self, entry: &Arc<TableEntry>, mut claim: Claim, context: Context) -> Result<Response> {
        let (start, end) = entry.layout.table_range();
        if claim.start.is_empty() {
            claim.start = start;
        } else if !(start..end).contains(&claim.start) {
            return Err(outside_table());
        }

        let claim = &claim;
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| async move {
            let revision = self.admit_link(entry, claim.link, &shard, context).await?;
            shard.claim(descriptor.epoch, claim, revision, context.deadline).await
        };
        let remote = || Request::Claim(claim.clone());

        let policy = RoutePolicy { any_replica: false, repeatable: true, only_anchor: true, at_fence: AtFence::Pass };
        let key_bytes_max = self.limits.key_bytes_max;
        let value_bytes_max = self.limits.value_bytes_max;
        match self.routing.route_with(entry, &claim.start, policy, context, local, remote).await? {
            Routed::Here(served, descriptor) => {
                let header = self.header(&served, &descriptor);
                let body = ClaimedShard { ranges: served.body, key_bytes_max, value_bytes_max };
                Ok(Response::Claimed(Answer { header, body }))
            }
            Routed::There(response @ Response::Claimed(_)) => Ok(response),
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// Applies a feed, as long as its range lies in one shard.
    pub(super) async fn feed(&self, entry: &Arc<TableEntry>, feed: &Feed, context: Context) -> Result<Response> {
        let (start, end) = entry.layout.table_range();
        if !(start <= feed.start && feed.start < feed.end && feed.end <= end) {
            return Err(outside_table());
        }

        let mut entry = entry.clone();
        while feed.end <= entry.shards.locate(&feed.start).end {
            match self.feed_shard(&entry, feed, context).await {
                Err(error) if error.reason == Reason::WrongEpoch && !context.forwarded => {
                    entry = self.newer(entry, error, context)?;
                }
                done => return done,
            }
        }
        Err(Error::new(Reason::WrongEpoch, "the range of the feed lies in several shards: claim the table again"))
    }

    async fn feed_shard(&self, entry: &Arc<TableEntry>, feed: &Feed, context: Context) -> Result<Response> {
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| async move {
            self.admit_link(entry, feed.link, &shard, context).await?;
            let mut encoded = feed.clone();
            for (key, _) in &mut encoded.rows {
                *key = entry.layout.encode(key);
            }

            let proposed = self.member.clock().now();
            let mut served = shard.feed(descriptor.epoch, encoded, context.deadline).await?;
            if served.body.applied {
                self.member.note_feed(descriptor.id, served.epoch, served.body.version, proposed);
            }
            served.body.needs_cuts = feed.rows.is_empty() && self.is_read_at_cuts(entry);
            Ok(served)
        };
        let remote = || Request::Feed(Box::new(feed.clone()));

        let policy = RoutePolicy {
            any_replica: false,
            repeatable: feed.is_repeatable(),
            only_anchor: false,
            at_fence: AtFence::Pass,
        };
        match self.routing.route_with(entry, &feed.start, policy, context, local, remote).await? {
            Routed::Here(served, descriptor) => {
                Ok(Response::Fed(Answer { header: self.header(&served, &descriptor), body: served.body }))
            }
            Routed::There(response @ Response::Fed(_)) => Ok(response),
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// Whether a view with cuts reads a table. The runner cannot know, because it may lack the right to see the view.
    fn is_read_at_cuts(&self, entry: &TableEntry) -> bool {
        let directory = self.member.directory();
        let mut views = directory.tables().filter_map(|table| table.descriptor.view.as_ref());
        views.any(|view| view.sources.contains(&entry.descriptor.id) && view.has_cuts())
    }

    /// Checks that a link may write to a shard now. Returns a revision of the catalog at which it feeds the table.
    async fn admit_link(&self, entry: &TableEntry, link: LinkId, shard: &Shard, context: Context) -> Result<Timestamp> {
        self.fitness.refuse_write(shard)?;
        shard.admit(context.rank)?;

        let fed_at = || {
            let directory = self.member.directory();
            (directory.fed_by(entry.descriptor.id) == Some(link)).then(|| directory.revision())
        };
        // A link that the cache lacks may be new.
        let lasts = if fed_at().is_some() { CONFIRMATION_LASTS } else { Duration::ZERO };
        self.catalog.confirm(&self.member, lasts, context.deadline).await?;

        fed_at().ok_or_else(|| {
            let table = &entry.descriptor.name;
            let mut text =
                format!("the link was dropped, or does not feed {table}; `trivet link list` shows the links");
            if let Some(row) = self.member.directory().mirror() {
                text = format!("this cluster is {} now, or {text}", row.role.in_words());
            }
            Error::new(Reason::PreconditionFailed, text)
        })
    }

    /// Returns a revision of the catalog at which these tables have their names, and no link feeds them. The first
    /// table stores the outcome of the request.
    ///
    /// Errors: `READ_ONLY_TABLE`; `REQUEST_EXPIRED` if the former primary or a former table may have applied the
    /// request; those of [`named_at`].
    pub(super) async fn require_unfed(
        &self,
        tables: &[Arc<TableEntry>],
        request: Option<&RequestId>,
        deadline: Instant,
    ) -> Result<Timestamp> {
        match self.unfed_at(tables, request) {
            Err(error) if error.reason == Reason::ReadOnlyTable => {}
            decided => return decided,
        }

        // The first write after a takeover must succeed on every node.
        let lasts =
            if self.member.directory().passive_mirror().is_some() { Duration::ZERO } else { CONFIRMATION_LASTS };
        let until = deadline.min(self.member.clock().now() + REFUSAL_WAIT_MAX);
        // Without a confirmation, the link in the cache remains the best explanation.
        let _ = Box::pin(self.catalog.confirm(&self.member, lasts, until)).await;
        self.unfed_at(tables, request)
    }

    /// Like [`Router::require_unfed`], but relies on the catalog cache as it is.
    fn unfed_at(&self, tables: &[Arc<TableEntry>], request: Option<&RequestId>) -> Result<Timestamp> {
        let directory = self.member.directory();
        for entry in tables {
            named_at(&directory, entry)?;
            if let Some(row) = directory.refusing_mirror(entry.descriptor.id) {
                return Err(not_primary(row, &entry.descriptor.name));
            }
            if let Some((link, _)) = directory.feeding_link(entry.descriptor.id) {
                let table = &entry.descriptor.name;
                let text = format!(
                    "the link {link} feeds {table}: write to its source, or run `trivet link drop {link}` first"
                );
                return Err(Error::new(Reason::ReadOnlyTable, text));
            }
        }

        let floor = directory.write_floor();
        let is_older = request.is_some_and(|request| {
            request.issued_ms < floor.requests_from_ms
                || directory.requests_of_former_primary().is_some_and(|seen| seen.may_contain(request))
        });
        if is_older && tables.iter().any(|entry| is_mirrored(&entry.descriptor.name)) {
            let text = "the request was issued before this cluster became the primary, and the former primary may have \
                        applied it: read the key to find out, and use a new request id if it has not";
            return Err(Error::new(Reason::RequestExpired, text));
        }
        if let (Some(first), Some(request)) = (tables.first(), request) {
            // By a wrong clock, a new request would seem expired, and its client would give up.
            self.member.clock().check_uncontested()?;
            check_repeat(&directory, &first.descriptor.name, request, self.member.clock().wall_ms())?;
        }

        // After a takeover, new versions must lie above the floor, whatever this node's clock says.
        self.member.clock().observe(floor.versions_after);
        Ok(directory.revision())
    }
}

fn outside_table() -> Error {
    Error::invalid("the range is empty or lies outside the table: use the ranges that a claim has returned")
}
