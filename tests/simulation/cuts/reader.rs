//! Reads the views by key, by lookup and in scans, at every level, through the client or from a single node.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Answer, Error, Kind, Lookup, Page, Read, ReadLevel, Reason, Request, Response, Result, ScanBounds, ScanRequest,
    Timestamp, Token,
};

use super::journal::{Selection, ViewAnswer};
use super::stage::Actor;
use super::{ShopView, ViewChore};

/// Maximum pause between two reads of a reader.
const PAUSE_MAX: Duration = Duration::from_millis(150);
/// Short, so that a reader also asks for old cuts while the rounds stand still.
const READ_TIMEOUT: Duration = Duration::from_millis(500);
/// More rows than any view has.
const ALL_ROWS: usize = 1_000;

impl Actor {
    /// Reads until the clients must stop.
    pub async fn keep_reading(mut self) {
        while !self.stop.is_cancelled() {
            sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
            self.read_at_some_level().await;
        }
    }

    /// Reads at the level that waits for no round, until the clients must stop.
    pub async fn keep_reading_any_cut(mut self) {
        while !self.stop.is_cancelled() {
            sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
            self.read(ReadLevel::Any).await;
        }
    }

    /// Makes a random read, and records its answers.
    pub async fn read_at_some_level(&mut self) {
        let level = self.draw_level();
        self.read(level).await;
    }

    async fn read(&mut self, level: ReadLevel) {
        let view = *self.random.pick(&self.plan.views);
        let tag = *self.random.pick(view.tags());
        let scan = ScanRequest {
            level,
            reverse: self.random.per_mille(300),
            rows_max: *self.random.pick(&[2, 5, ALL_ROWS, ALL_ROWS]),
            ..ScanRequest::default()
        };

        let read = match self.random.below(10) {
            0..2 => self.get(view, level).await,
            2..6 => self.look_up(view, tag, scan).await,
            6..8 => self.scan(view, ScanRequest { bounds: ScanBounds::Tag(tag.into()), ..scan }).await,
            // Only a partition has an order.
            _ => self.scan(view, ScanRequest { reverse: false, ..scan }).await,
        };

        let Err(error) = read else { return };
        self.report.event(format_args!("a read of {view:?} at {level:?} has failed: {error}"));
        self.report.count("failed reads of views");
        if !self.is_excused(&error, level) {
            self.report.violation(format!("a read of {view:?} at {level:?} got an unexpected error: {error}"));
        }
    }

    /// Reads a whole view linearizably. Returns the local version of the cut of its last page.
    pub async fn read_whole(&self, view: ShopView) -> Result<Timestamp> {
        let mut request = ScanRequest { rows_max: ALL_ROWS, ..ScanRequest::default() };
        let mut level = request.level;
        loop {
            let sent = self.report.micros();
            let page = self.client.table(view.name()).scan_page(request.clone()).await?;
            self.record_page(view, sent, level, Selection::Page(request.clone()), &page);
            level = level_of_next_page(level, &page);

            request.cursor = page.body.cursor;
            if request.cursor.is_none() {
                return Ok(page.header.as_of);
            }
        }
    }

    fn is_excused(&self, error: &Error, level: ReadLevel) -> bool {
        let is_of_the_past = matches!(level, ReadLevel::AsOf(_));
        match error.reason {
            // The view may be newer than the version, or the version ahead of a clock.
            Reason::HistoryTrimmed | Reason::InvalidRequest => is_of_the_past,
            Reason::InvalidCursor => self.plan.chores.contains(&ViewChore::Replace),
            _ => !matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal),
        }
    }

    fn draw_level(&mut self) -> ReadLevel {
        let journal = self.journal.lock();
        let last_commit = journal.commits.last().expect("the tables were filled").version;
        let last_cut = journal.answers.last().map(|answer| answer.header.as_of).filter(|&cut| cut > Timestamp::ZERO);
        match (self.random.below(15), last_cut) {
            (0..3, _) => ReadLevel::Linearizable,
            (3..6, _) => ReadLevel::AtLeast(Token { timestamp: last_commit }),
            (6, Some(timestamp)) => ReadLevel::AtLeast(Token { timestamp }),
            (7..10, _) => ReadLevel::MaxAge(self.random.span(Duration::ZERO, Duration::from_secs(1))),
            (10..12, _) => ReadLevel::AsOf(self.random.pick(&journal.commits).version),
            (12, Some(cut)) => ReadLevel::AsOf(cut),
            (13, Some(cut)) => ReadLevel::AsOf(cut.previous()),
            _ => ReadLevel::Any,
        }
    }

    /// Gets the keys of the last answer with rows, and the key of the hidden row of cuts.
    async fn get(&mut self, view: ShopView, level: ReadLevel) -> Result<()> {
        let mut keys = vec![Bytes::from_static(trivet_projection::CUT_KEY)];
        if let Some(seen) = self.journal.lock().answers.iter().rfind(|it| it.view == view && !it.rows.is_empty()) {
            keys.extend(seen.rows.iter().map(|(key, _)| key.clone()));
        }
        if self.random.per_mille(700) {
            keys.drain(..keys.len() - 1);
        }

        let sent = self.report.micros();
        let request = Request::Read(Read { keys: keys.clone(), level, any_replica: true });
        let answers = match self.call_one_node(view, &request).await? {
            Response::Values(answers) if answers.len() == keys.len() => answers,
            other => return Err(Error::internal(format!("a get has the response {other:?}"))),
        };

        for (key, Answer { header, body }) in keys.into_iter().zip(answers) {
            let rows = body.map(|row| (key.clone(), row.value)).into_iter().collect();
            self.record(ViewAnswer { view, sent, level, selection: Selection::Key(key), header, rows, cursor: None });
        }
        Ok(())
    }

    async fn look_up(&mut self, view: ShopView, tag: &'static str, scan: ScanRequest) -> Result<()> {
        let mut lookup = Lookup::of((view != ShopView::Totals).then_some(tag));
        let mut least = None;
        if let Some(field) = view.ordered_by().filter(|_| self.random.per_mille(400)) {
            lookup = lookup.at_least(field, *least.insert(self.random.within(2, 6)));
        }

        let (sent, level) = (self.report.micros(), scan.level);
        let selection = Selection::Lookup { tag, least, reverse: scan.reverse };
        let page = self.page(view, ScanRequest { bounds: ScanBounds::Lookup(Arc::new(lookup)), ..scan }).await?;
        self.record_page(view, sent, level, selection, &page);
        Ok(())
    }

    async fn scan(&mut self, view: ShopView, mut request: ScanRequest) -> Result<()> {
        let loses_cuts =
            self.plan.chores.iter().any(|chore| matches!(chore, ViewChore::TrimHistory | ViewChore::Replace));
        let mut level = request.level;
        loop {
            let sent = self.report.micros();
            let page = match self.page(view, request.clone()).await {
                // Later pages keep the cut of the first one, which can lose its history or its view.
                Err(error) if error.reason == Reason::HistoryTrimmed && request.cursor.is_some() && loses_cuts => {
                    return Ok(());
                }
                page => page?,
            };
            self.record_page(view, sent, level, Selection::Page(request.clone()), &page);
            level = level_of_next_page(level, &page);

            request.cursor = page.body.cursor;
            if request.cursor.is_none() || self.random.per_mille(200) {
                return Ok(());
            }
        }
    }

    async fn page(&mut self, view: ShopView, request: ScanRequest) -> Result<Answer<Page>> {
        if self.random.per_mille(400) {
            return self.client.table(view.name()).within(READ_TIMEOUT).scan_page(request).await;
        }
        match self.call_one_node(view, &Request::Scan(ScanRequest { any_replica: true, ..request })).await? {
            Response::Page(page) => Ok(page),
            other => Err(Error::internal(format!("a scan has the response {other:?}"))),
        }
    }

    async fn call_one_node(&mut self, view: ShopView, request: &Request) -> Result<Response> {
        let connection = self.random.pick(&self.connections);
        connection.call(view.name(), request, Clock::system().now() + READ_TIMEOUT, false).await
    }

    fn record_page(&self, view: ShopView, sent: u64, level: ReadLevel, selection: Selection, page: &Answer<Page>) {
        let rows = page.body.rows.iter().map(|row| (row.key.clone(), row.value.clone().unwrap_or_default())).collect();
        self.record(ViewAnswer {
            view,
            sent,
            level,
            selection,
            header: page.header.clone(),
            rows,
            cursor: page.body.cursor.clone(),
        });
    }

    fn record(&self, answer: ViewAnswer) {
        let ViewAnswer { view, level, header, .. } = &answer;
        self.report
            .event(format_args!("{view:?} at {level:?}: {} of {} shows {:?}", header.shard, header.node, header.as_of));
        self.journal.lock().answers.push(answer);
    }
}

/// A cursor must lead to the cut of its page, whatever level the next request has.
fn level_of_next_page(level: ReadLevel, page: &Answer<Page>) -> ReadLevel {
    if matches!(level, ReadLevel::AsOf(_)) { level } else { ReadLevel::AsOf(page.header.as_of) }
}
