//! The version at which a view with cuts reads the tables of a link.
//!
//! A link takes cuts only for tables that such a view reads, and only while it runs. So a table can lack a cut. The view
//! then waits, unless the marks prove that the link is between two transactions.

use std::collections::BTreeMap;

use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::types::{Error, LinkRow, Reason, TableDescriptor, Timestamp};

use super::newest::NewestAnswer;
use super::source_cuts::SourceCuts;

/// How long a new view waits for a link that is not paused, and has no cut. The link may have no runner.
const FIRST_CUT_WAIT_MS: u64 = 5_000;
/// A runner knows of a view after this time, and then sends no mark without a cut.
const VIEW_KNOWN_AFTER_MS: u64 = 2_000;

/// A table of a view, with the answers of its shards.
#[derive(Clone, Copy)]
pub(super) struct AnsweredTable<'a> {
    pub descriptor: &'a TableDescriptor,
    pub answers: &'a [NewestAnswer],
}

impl AnsweredTable<'_> {
    /// A cut is also valid for the table's shards that have not received it yet.
    fn cut(&self) -> Option<Timestamp> {
        self.answers.iter().try_fold(Timestamp::ZERO, |cut, answer| Some(cut.max(answer.link_cut?)))
    }

    /// The oldest [`NewestAnswer::link_mark`]. `None` unless the link has fed all shards.
    fn mark(&self) -> Option<Timestamp> {
        self.answers.iter().map(|answer| answer.link_mark).min().flatten()
    }

    fn is_being_copied(&self) -> bool {
        self.answers.iter().any(|answer| answer.claimed_at.is_some() && answer.source_age.is_unmarked())
    }
}

/// The view that reads the tables.
struct ReadingView<'a> {
    directory: &'a Directory,
    is_ready: bool,
    /// Whether it still waits for [`FIRST_CUT_WAIT_MS`].
    is_new: bool,
    /// When its row in the catalog was last changed.
    changed_ms: u64,
}

/// The tables that a view reads from one link.
struct LinkedTables<'a> {
    name: &'a str,
    row: &'a LinkRow,
    tables: Vec<AnsweredTable<'a>>,
}

impl SourceCuts {
    /// The cuts of the tables that links feed.
    pub(super) fn of_links<'a>(
        directory: &'a Directory,
        view: &TableEntry,
        tables: impl Iterator<Item = AnsweredTable<'a>>,
        now_ms: u64,
    ) -> SourceCuts {
        let changed_ms = directory.version(&RowKey::Table(view.descriptor.id)).unwrap_or_default().millis();
        let is_ready = view.descriptor.view.as_ref().is_some_and(|view| view.ready);
        let is_new = !is_ready && now_ms.abs_diff(changed_ms) < FIRST_CUT_WAIT_MS;
        let view = ReadingView { directory, is_ready, is_new, changed_ms };

        let mut links = BTreeMap::new();
        for table in tables {
            let Some((name, row)) = directory.feeding_link(table.descriptor.id) else { continue };
            links.entry(row.id).or_insert(LinkedTables { name, row, tables: Vec::new() }).tables.push(table);
        }

        let mut cuts = SourceCuts::default();
        for link in links.values() {
            link.add_cuts(&view, &mut cuts);
        }
        cuts
    }
}

impl LinkedTables<'_> {
    /// Gives all tables the cut of the one that is furthest behind. A table keeps its cut while its rows are in doubt, and
    /// the runner ensures that this cut is also valid for the view's other tables.
    fn add_cuts(&self, view: &ReadingView<'_>, cuts: &mut SourceCuts) {
        let with_cut = self.tables.iter().filter_map(|table| Some((table, table.cut()?)));
        if let Some(oldest) = with_cut.clone().map(|(_, cut)| cut).min() {
            cuts.versions.extend(with_cut.map(|(table, _)| (table.descriptor.id, oldest)));
        }
        if self.row.link.topic().is_some() {
            return;
        }

        let mut obstacle = self.obstacle_of_build(view);
        if self.awaits_cut(view) {
            let mark = self.tables.iter().map(AnsweredTable::mark).min().flatten().unwrap_or_default();
            let is_idle = self.is_unwritten_since(mark);

            // Without a mark, answers state no source age. So readers may get the view's last cut during a first copy.
            if is_idle || mark == Timestamp::ZERO {
                cuts.versions.extend(self.tables.iter().map(|table| (table.descriptor.id, mark)));
            }
            if !is_idle {
                obstacle.get_or_insert_with(|| "must run until it has taken its first cut".to_owned());
            }
        }

        if let Some(state) = obstacle {
            let text = format!("the link {0} {state}: see `trivet link describe {0}`", self.name);
            cuts.obstacle = Some(Error::new(Reason::SourceBehind, text));
        }
    }

    /// The state of the link for which a view waits before it is ready.
    fn obstacle_of_build(&self, view: &ReadingView<'_>) -> Option<String> {
        if view.is_ready {
            return None;
        }

        if !self.row.paused {
            if let Some(table) = self.tables.iter().find(|table| table.is_being_copied()) {
                return Some(format!("has not finished copying {}", table.descriptor.name));
            }
            if view.is_new && self.tables.iter().any(|table| table.cut().is_none()) {
                return Some("has not taken its first cut yet".to_owned());
            }
        }

        // Another table may have been incomplete at an older cut, unless the runner has known that they belong together.
        let newest = self.tables.iter().filter_map(AnsweredTable::cut).max()?;
        let held = self.tables.iter().find(|table| table.cut().is_some_and(|cut| cut < newest))?;
        (!self.are_read_together(view.directory)).then(|| format!("keeps {} at an older cut", held.descriptor.name))
    }

    /// Whether a ready or rebuilding view with cuts reads all these tables. The runner then keeps their cuts compatible.
    fn are_read_together(&self, directory: &Directory) -> bool {
        let views = directory.tables().filter_map(|table| table.descriptor.view.as_ref());
        let mut served = views.filter(|view| view.has_cuts() && (view.ready || view.rebuilding));
        served.any(|view| self.tables.iter().all(|table| view.sources.contains(&table.descriptor.id)))
    }

    /// Whether a fed table lacks a cut, and its runner may still take one.
    fn awaits_cut(&self, view: &ReadingView<'_>) -> bool {
        let mut marks = self.tables.iter().filter(|table| table.cut().is_none()).filter_map(AnsweredTable::mark);
        marks.any(|mark| mark.millis() < view.changed_ms + VIEW_KNOWN_AFTER_MS)
    }

    /// Whether no table has a write after the oldest mark. Then no transaction lacks a row at that mark.
    fn is_unwritten_since(&self, mark: Timestamp) -> bool {
        let mut answers = self.tables.iter().flat_map(|table| table.answers);
        answers.all(|answer| answer.written.unwrap_or(answer.at) <= mark)
    }
}
