//! Reads the rows of one person by key, tag or lookup, at every level, through the client or from a single node.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Error, Header, Kind, Lookup, Read, ReadLevel, Request, Response, Result, Role, ScanBounds, ScanRequest, Token,
};

use super::journal::{OrderRead, PartitionAnswer};
use super::schema::{ORDERS, OrderView, PEOPLE, Person};
use super::stage::OwnerActor;
use crate::cuts::stores::document;

/// Maximum pause between two reads of a reader.
const PAUSE_MAX: Duration = Duration::from_millis(200);
/// Short, so that a reader also asks for other people while the view lags for one.
const READ_TIMEOUT: Duration = Duration::from_millis(400);
/// The greatest age that a read allows.
const AGE_MAX: Duration = Duration::from_secs(1);

impl OwnerActor {
    /// Reads until the clients must stop.
    pub async fn keep_reading(mut self) {
        while !self.stop.is_cancelled() {
            sleep(self.random.span(Duration::ZERO, PAUSE_MAX)).await;
            let person = *self.random.pick(&PEOPLE);
            self.read_some_view(person).await;
        }
    }

    /// Reads an order from its table. No later read of a view may be behind the answer.
    pub async fn read_order(&self, key: &str) {
        let Ok(answer) = self.client.table(ORDERS).get(key.to_owned()).await else { return };
        let read = OrderRead {
            answered: self.report.micros(),
            was_absent: answer.body.is_none(),
            version: answer.body.map_or(answer.header.as_of, |order| order.timestamp),
        };

        self.report.event(format_args!("{key}: {read:?}"));
        self.report.count("orders read from their table");
        self.journal.lock().orders.entry(key.to_owned()).or_default().reads.push(read);
    }

    /// Reads the rows of a person in a random view, at a random level.
    pub async fn read_some_view(&mut self, person: Person) {
        let view = *self.random.pick(&self.journal.lock().views);
        let token = self.journal.lock().token;
        let (level, event) = match (self.random.below(10), token) {
            (0..2, Some(timestamp)) => (ReadLevel::AtLeast(Token { timestamp }), "answers for a token"),
            (2..4, _) => (ReadLevel::MaxAge(self.random.span(Duration::ZERO, AGE_MAX)), "answers with a maximum age"),
            (4, _) => (ReadLevel::Any, "answers of any age"),
            _ => (ReadLevel::Linearizable, "linearizable answers"),
        };

        match self.read_view(view, person, level).await {
            Ok(()) => self.report.count(event),
            Err(error) if matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal) => {
                self.report.violation(format!("a read of {view:?} at {level:?} got an unexpected error: {error}"));
            }
            Err(_) => self.report.count("failed reads of views"),
        }
    }

    /// Reads the rows of a person in a view, and records the answer.
    pub async fn read_view(&mut self, view: OrderView, person: Person, level: ReadLevel) -> Result<()> {
        let sent = self.report.micros();
        let request = self.draw_request(view, person, level);
        let (header, values) = self.call(view, request).await.and_then(values_of).inspect_err(|error| {
            self.report.event(format_args!("a read of {} in {view:?} at {level:?} has failed: {error}", person.name));
        })?;
        if header.role != Role::Leader {
            self.report.count("answers of non-leaders");
        }

        let rows = values.iter().map(|value| document(value)).collect();
        let answer =
            PartitionAnswer { view, person, level, sent, answered: self.report.micros(), age: header.age, rows };
        self.report.event(format_args!("{} of {} as {:?}: {answer:?}", header.shard, header.node, header.role));
        self.journal.lock().answers.push(answer);
        Ok(())
    }

    fn draw_request(&mut self, view: OrderView, person: Person, level: ReadLevel) -> Request {
        let any_replica = self.random.per_mille(700);
        let bounds = match self.random.below(4) {
            0 | 1 if view == OrderView::BuyerTotals => {
                return Request::Read(Read { keys: vec![format!("{{{}}}", person.tag).into()], level, any_replica });
            }
            0 | 2 => ScanBounds::Tag(person.tag.into()),
            _ => ScanBounds::Lookup(Arc::new(Lookup::of([person.name]))),
        };
        Request::Scan(ScanRequest { bounds, level, any_replica, ..ScanRequest::default() })
    }

    async fn call(&mut self, view: OrderView, request: Request) -> Result<Response> {
        match request {
            Request::Scan(scan) if !scan.any_replica => {
                self.client.table(view.name()).within(READ_TIMEOUT).scan_page(scan).await.map(Response::Page)
            }
            request => {
                let connection = self.random.pick(&self.connections);
                connection.call(view.name(), &request, Clock::system().now() + READ_TIMEOUT, false).await
            }
        }
    }
}

fn values_of(response: Response) -> Result<(Header, Vec<Bytes>)> {
    match response {
        Response::Page(page) if page.body.cursor.is_none() => {
            Ok((page.header, page.body.rows.into_iter().filter_map(|row| row.value).collect()))
        }
        Response::Values(mut answers) if answers.len() == 1 => {
            let answer = answers.remove(0);
            Ok((answer.header, answer.body.into_iter().map(|row| row.value).collect()))
        }
        other => Err(Error::internal(format!("a read of a few rows has the response {other:?}"))),
    }
}
