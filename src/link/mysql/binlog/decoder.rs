//! Turns the events of the server into the events of a source.

use std::collections::HashMap;
use std::sync::Arc;

use super::fault::Fault;
use super::frames::{FORMAT, Header, PAYLOAD};
use super::input::Input;
use super::rows::{Form, Layout};
use super::statement::{COMPRESSED_QUERY, LOAD_QUERY, QUERY, Statement};
use super::table_map::{self, Charsets};
use super::transactions::Transactions;
use crate::mysql::catalog::Names;
use crate::mysql::gtid::{Flavor, file_number, mariadb_position, uuid};
use crate::mysql::table::Table;
use crate::source::{Cursor, Event, EventKind, Point, Scope, Span};

/// The event that the server sends while it has no other.
pub const HEARTBEAT: u8 = 27;
const ROTATE: u8 = 4;
const XID: u8 = 16;
const TABLE_MAP: u8 = 19;
const INCIDENT: u8 = 26;
const GTID: u8 = 33;
const ANONYMOUS_GTID: u8 = 34;
const XA_PREPARE: u8 = 38;
const TAGGED_GTID: u8 = 42;
const MARIADB_GTID: u8 = 162;
/// A shutdown, the inputs and texts of statements, lists of former GTIDs, group replication, checkpoints and encryption.
const WITHOUT_EFFECT: [u8; 17] = [3, 5, 9, 11, 13, 14, 17, 28, 29, 35, 36, 37, 41, 160, 161, 163, 164];
/// The flags of MariaDB's GTID.
const STANDALONE: u8 = 1;
const PREPARED_XA: u8 = 64;

/// The stream whose end identifies the newest file that the link has read: its time, then its server and its number.
const FILE_STREAM: &str = "@file";

/// Gives the present definition of a table.
pub type Definitions<'a> = &'a dyn Fn(usize) -> Option<Arc<Table>>;

/// A layout, and what it was built from.
struct Cached {
    map: Vec<u8>,
    present: Option<Arc<Table>>,
    layout: Layout,
}

/// The state of one pass over the log.
pub struct Decoder {
    /// Has the decoded events.
    pub transactions: Transactions,
    /// The file and the offset up to which all transactions are decoded.
    pub offset: Point,
    scope: Scope,
    flavor: Flavor,
    charsets: Charsets,
    names: Names,
    names_in_any_case: Names,
    /// The transactions that the server must not send again.
    passed: Cursor,
    /// The end of [`FILE_STREAM`] before this pass.
    known_file: Option<Point>,
    /// The table ids of the open transaction, each with its linked table.
    ids: HashMap<u64, Option<usize>>,
    layouts: HashMap<usize, Cached>,
}

impl Decoder {
    /// Decodes the log after `from`.
    pub fn new(scope: Scope, flavor: Flavor, charsets: Charsets, names: Names, from: &Cursor) -> Decoder {
        let passed = match flavor {
            Flavor::Mysql => from.clone(),
            Flavor::Mariadb => mariadb_position(from).and_then(|text| flavor.parse(&text)).unwrap_or_default(),
        };
        Decoder {
            transactions: Transactions::new(scope.tables.len()),
            offset: Point::default(),
            names_in_any_case: Names::new(&scope.tables, true),
            known_file: from.end(FILE_STREAM),
            ids: HashMap::new(),
            layouts: HashMap::new(),
            scope,
            flavor,
            charsets,
            names,
            passed,
        }
    }

    /// Decodes one event.
    pub fn decode(&mut self, header: Header, body: &[u8], definitions: Definitions<'_>) -> Result<(), Fault> {
        let mut input = Input(body);
        match header.kind {
            ROTATE => {
                let number = body.get(8..).and_then(|name| file_number(&String::from_utf8_lossy(name)));
                self.offset = Point(number.ok_or(Fault::Damaged)?.into(), 0);
                return Ok(());
            }
            FORMAT => self.open_file(header)?,
            GTID | TAGGED_GTID | MARIADB_GTID => self.begin(header, input)?,
            QUERY | LOAD_QUERY | COMPRESSED_QUERY => {
                let statement = Statement::parse(header.kind, input, &self.charsets, &self.names_in_any_case);
                self.apply(statement.ok_or(Fault::Damaged)?)?;
            }
            XID => self.apply(Statement::Commit)?,
            XA_PREPARE => {
                let has_one_phase = input.byte().ok_or(Fault::Damaged)? != 0;
                self.apply(if has_one_phase { Statement::Commit } else { Statement::XaPrepare })?;
            }
            TABLE_MAP => self.map_table(input, definitions)?,
            ANONYMOUS_GTID => return Err(Fault::NoGtid),
            INCIDENT => return Err(Fault::Incident),
            HEARTBEAT | PAYLOAD => {}
            kind => match Form::of(kind) {
                Some(form) => self.change_rows(form, input)?,
                None if header.is_ignorable || WITHOUT_EFFECT.contains(&kind) => {}
                None => return Err(Fault::Unknown(kind)),
            },
        }
        if !self.transactions.is_open() {
            self.offset.1 = self.offset.1.max(header.end);
        }
        Ok(())
    }

    /// After a reset of its log, a server uses the same GTIDs again. The times of its files reveal that.
    fn open_file(&mut self, header: Header) -> Result<(), Fault> {
        self.transactions.abandon()?;
        let file = Point(header.seconds, (header.server << 32) | self.offset.0);
        if let Some(known) = self.known_file.take().filter(|known| known.1 >> 32 == header.server)
            && ((file.1 == known.1 && file.0 != known.0) || (file.1 < known.1 && file.0 > known.0))
        {
            return Err(Fault::Diverged);
        }
        self.transactions
            .ready
            .push_back(Event { span: Span::until(&FILE_STREAM.into(), file), kind: EventKind::Passed });
        Ok(())
    }

    fn begin(&mut self, header: Header, input: Input<'_>) -> Result<(), Fault> {
        let (stream, number, flags) = gtid(header, input).ok_or(Fault::Damaged)?;
        let span = self.flavor.span(stream.into(), number).ok_or(Fault::Damaged)?;
        if self.passed.contains(&span) {
            return Err(Fault::NoGtid);
        }
        self.ids.clear();
        self.transactions.begin(span)?;
        match (flags & PREPARED_XA, flags & STANDALONE) {
            (PREPARED_XA, _) => self.apply(Statement::XaStart),
            (_, STANDALONE) => Ok(()),
            _ => self.apply(Statement::Begin),
        }
    }

    fn apply(&mut self, statement: Statement) -> Result<(), Fault> {
        if let Some(span) = self.transactions.statement(statement)? {
            self.passed.add(&span);
        }
        Ok(())
    }

    fn map_table(&mut self, mut input: Input<'_>, definitions: Definitions<'_>) -> Result<(), Fault> {
        let (id, schema, name) = table_map::table(&mut input).ok_or(Fault::Damaged)?;
        let table = self.names.find(schema, name).first().copied();
        self.ids.insert(id, table);
        let Some(table) = table else { return Ok(()) };
        let present = definitions(table);
        let address = |table: &Option<Arc<Table>>| table.as_ref().map(Arc::as_ptr);
        if self.layouts.get(&table).is_none_or(|it| it.map != input.0 || address(&it.present) != address(&present)) {
            let columns = table_map::columns(input, self.flavor, &self.charsets).ok_or(Fault::Damaged)?;
            let layout = Layout::new(&self.scope, table, columns, present.as_deref())?;
            self.layouts.insert(table, Cached { map: input.0.to_vec(), present, layout });
        }
        Ok(())
    }

    fn change_rows(&mut self, form: Form, mut input: Input<'_>) -> Result<(), Fault> {
        let (id, _flags) = input.little(6).zip(input.take(2)).ok_or(Fault::Damaged)?;
        let Some(table) = self.ids.get(&id).ok_or(Fault::Damaged)? else { return Ok(()) };
        let changes = self.layouts.get(table).ok_or(Fault::Damaged)?.layout.changes(form, input)?;
        changes.into_iter().try_for_each(|change| self.transactions.change(change))
    }
}

/// The stream, the number and the flags of a GTID. MySQL logs a statement where MariaDB sets a flag.
fn gtid(header: Header, mut input: Input<'_>) -> Option<(String, u64, u8)> {
    if header.kind == MARIADB_GTID {
        let (number, domain, flags) = (input.little(8)?, input.little(4)?, input.byte()?);
        return Some((format!("{domain}-{}", header.server), number, flags));
    }
    if header.kind == GTID {
        let (_flags, origin) = (input.byte()?, input.take(16)?);
        return Some((uuid(origin.try_into().ok()?), input.little(8)?, STANDALONE));
    }
    // Each field follows its number. The lowest bit of the transaction's number is a sign.
    let (_version, _size, _last_required) = (input.varint()?, input.varint()?, input.varint()?);
    let mut field = |id: u64, count: usize| {
        input.varint().filter(|found| *found == id)?;
        (0..count).map(|_| input.varint()).collect::<Option<Vec<_>>>()
    };
    let (_flags, origin, number, tag_bytes) = (field(0, 1)?, field(1, 16)?, field(2, 1)?[0], field(3, 1)?[0]);
    let (origin, tag) =
        (uuid(std::array::from_fn(|at| origin[at] as u8)), str::from_utf8(input.take(tag_bytes)?).ok()?);
    Some((if tag.is_empty() { origin } else { format!("{origin}:{tag}") }, number >> 1, STANDALONE))
}
