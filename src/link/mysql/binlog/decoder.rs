//! Turns the events of the server into the events of a source.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::types::SourceTable;

use super::bookkeeping::Bookkeeping;
use super::fault::BinlogFault;
use super::frames::{FORMAT, Header, PAYLOAD};
use super::images::RowEventForm;
use super::input::Input;
use super::parents::Parent;
use super::rows::RowLayout;
use super::statement::{COMPRESSED_QUERY, LOAD_QUERY, QUERY, Statement, end_second};
use super::table_map::{self, Columns};
use super::targets::{StatementTargets, TableEffect};
use super::trail::Trail;
use super::transactions::Transactions;
use crate::mysql::catalog::TableNameIndex;
use crate::mysql::charset::Charsets;
use crate::mysql::foreign_keys::{ForeignKeys, Reach, TableName, table_name};
use crate::mysql::gtid::{Flavor, file_number, uuid};
use crate::mysql::server::version_numbers;
use crate::mysql::table::MysqlTable;
use crate::mysql::unlogged::UnloggedChange;
use crate::mysql::xa::XaCommits;
use crate::source::{Event, EventKind, Point, Scope, Span};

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
const MARIADB_GTID_LIST: u8 = 163;
/// A shutdown, the inputs and texts of statements, MySQL's former GTIDs, group replication, checkpoints and encryption.
const WITHOUT_EFFECT: [u8; 16] = [3, 5, 9, 11, 13, 14, 17, 28, 29, 35, 36, 37, 41, 160, 161, 164];
/// The flags of MariaDB's GTID.
const STANDALONE: u8 = 1;
const PREPARED_XA: u8 = 64;
/// The flag of rows that were written with `foreign_key_checks = 0`, which also turns the actions off.
const NO_FOREIGN_KEY_CHECKS: u64 = 2;
/// The first release of MySQL that is known to log a sign for YEAR.
const YEAR_SIGNS_SINCE: [u16; 3] = [8, 0, 25];
/// The ends of the names of tables that will replace another one.
const TWIN_ENDINGS: [&str; 2] = ["_gho", "_new"];
/// Maximum number of cached parent tables.
const PARENTS_MAX: usize = 4_096;

/// Gives the present definition of a table.
pub type Definitions<'a> = &'a dyn Fn(usize) -> Option<Arc<MysqlTable>>;

/// A layout, and what it was built from.
struct CachedLayout {
    map: Vec<u8>,
    present: Option<Arc<MysqlTable>>,
    layout: RowLayout,
}

/// The roles of a table in the open transaction.
struct MappedTable {
    linked: Option<usize>,
    parent: Option<Arc<Parent>>,
}

/// The definitions that statements have changed. The next event needs the new ones.
#[derive(Default, PartialEq, Eq)]
pub struct OutdatedDefinitions {
    /// The linked tables whose columns may have changed.
    pub tables: BTreeSet<usize>,
    /// The tables whose foreign keys have changed.
    pub keys: BTreeSet<SourceTable>,
    /// The linked tables that a statement outside the log has changed.
    pub unlogged: BTreeSet<usize>,
    /// The bookkeeping whose views and triggers the open transaction needs.
    pub bookkeeping: Option<StatementTargets>,
}

/// The state of one pass over the log.
pub struct BinlogDecoder {
    /// Holds the decoded events until their commit, and then offers them to the runner.
    pub transactions: Transactions,
    /// The file and the offset up to which all transactions are decoded.
    pub offset: Point,
    /// The foreign keys, which may be newer than the events. In that case, the statement that has changed them comes
    /// later in the log, and raises doubts about their children.
    pub foreign_keys: ForeignKeys,
    /// What the caller must read again.
    pub outdated: OutdatedDefinitions,
    /// Gets MariaDB's XA commits.
    pub xa_commits: Arc<Mutex<XaCommits>>,
    /// Checks the bookkeeping of tools.
    pub bookkeeping: Bookkeeping,
    /// For linked tables, the second in which their last logged statement has ended.
    touched: HashMap<usize, u32>,
    scope: Scope,
    flavor: Flavor,
    charsets: Charsets,
    names: TableNameIndex,
    names_in_any_case: TableNameIndex,
    trail: Trail,
    /// The id of the server that has written the present file.
    writer: u64,
    years_have_signs: bool,
    /// The tables of the open transaction, by their ids.
    ids: HashMap<u64, MappedTable>,
    layouts: HashMap<usize, CachedLayout>,
    /// A cache of parent tables. An entry is reused only while the bytes of its table map stay the same.
    parents: HashMap<TableName, (Vec<u8>, Arc<Parent>)>,
}

impl BinlogDecoder {
    /// Decodes the log that continues a trail.
    pub fn new(scope: Scope, flavor: Flavor, charsets: Charsets, names: TableNameIndex, trail: Trail) -> BinlogDecoder {
        BinlogDecoder {
            transactions: Transactions::new(scope.tables.len()),
            offset: Point::default(),
            foreign_keys: ForeignKeys::default(),
            outdated: OutdatedDefinitions::default(),
            xa_commits: Arc::default(),
            names_in_any_case: TableNameIndex::new(&scope.tables, true),
            bookkeeping: Bookkeeping::default(),
            touched: HashMap::new(),
            writer: 0,
            years_have_signs: true,
            ids: HashMap::new(),
            layouts: HashMap::new(),
            parents: HashMap::new(),
            scope,
            flavor,
            charsets,
            names,
            trail,
        }
    }

    /// Decodes one event. Its effects appear in `transactions` and `outdated`.
    pub fn decode(&mut self, header: Header, body: &[u8], definitions: Definitions<'_>) -> Result<(), BinlogFault> {
        let mut input = Input(body);
        match header.kind {
            ROTATE => {
                let number = body.get(8..).and_then(|name| file_number(&String::from_utf8_lossy(name)));
                self.offset = Point(number.ok_or(BinlogFault::Damaged)?.into(), 0);
                return Ok(());
            }
            FORMAT => self.open_file(header, body)?,
            MARIADB_GTID_LIST => {
                self.transactions.ready.extend(self.trail.pass_list(input).ok_or(BinlogFault::Damaged)?)
            }
            GTID | TAGGED_GTID | MARIADB_GTID => self.begin(header, input)?,
            QUERY | LOAD_QUERY | COMPRESSED_QUERY => {
                let statement = Statement::parse(header.kind, input, &self.charsets).ok_or(BinlogFault::Damaged)?;
                match &statement {
                    Statement::Other(targets) => {
                        self.change_columns(targets, definitions)?;
                        self.change_tables(targets, end_second(header, input).ok_or(BinlogFault::Damaged)?)?
                    }
                    Statement::XaCommit(id) if self.flavor == Flavor::Mariadb => self.xa_commits.lock().add(id),
                    Statement::XaEnd(id) => self.xa_commits.lock().remove(id),
                    _ => {}
                }
                self.apply(statement)?;
            }
            XID => self.apply(Statement::Commit)?,
            XA_PREPARE => {
                let has_one_phase = input.byte().ok_or(BinlogFault::Damaged)? != 0;
                self.apply(if has_one_phase { Statement::Commit } else { Statement::XaPrepare })?;
            }
            TABLE_MAP => self.map_table(input, definitions)?,
            ANONYMOUS_GTID => return Err(BinlogFault::NoGtid),
            INCIDENT => return Err(BinlogFault::Incident),
            HEARTBEAT | PAYLOAD => {}
            kind => match RowEventForm::for_event_type(kind) {
                Some(form) => self.change_rows(header, form, input)?,
                None if header.is_ignorable || WITHOUT_EFFECT.contains(&kind) => {}
                None => return Err(BinlogFault::Unknown(kind)),
            },
        }

        // The offset advances only between transactions, so it never covers rows that are still held back.
        if !self.transactions.is_open() {
            self.offset.1 = self.offset.1.max(header.end);
        }
        Ok(())
    }

    /// Whether a logged statement accounts for the creation time of a table.
    pub fn explains(&self, table: usize, second: u32) -> bool {
        // The two times come from different readings of the clock.
        self.touched.get(&table).is_some_and(|ended| second <= ended.saturating_add(1))
    }

    /// Doubts the tables of a finding that no logged statement explains.
    pub fn add_finding(&mut self, finding: UnloggedChange) {
        let mut doubted = BTreeSet::new();
        for (&table, &second) in &finding.created {
            if !self.explains(table, second) {
                doubted.insert(table);
                self.outdated.unlogged.insert(table);
                self.outdated.keys.insert(self.scope.tables[table].clone());
            }
        }
        if finding.covers_all {
            doubted.extend(0..self.scope.tables.len());
            self.outdated.keys.extend(self.foreign_keys.named(|_| true));
        }

        // A new definition also replaces the layout of its table.
        self.outdated.tables.extend(&doubted);
        self.parents.clear();

        let span = if doubted.is_empty() { finding.explained_span() } else { finding.span };
        let empty = Span { end: span.start, ..span.clone() };
        let doubt = |table| Event { span: empty.clone(), kind: EventKind::Cascaded { table, parent: None } };
        self.transactions.ready.extend(doubted.into_iter().map(doubt));
        self.transactions.ready.push_back(Event { span, kind: EventKind::Passed });
    }

    /// Makes the next rows use the present foreign keys.
    pub fn forget_parents(&mut self) {
        self.parents.clear();
    }

    /// Notes that the open transaction may have changed any row.
    pub fn doubt_all(&mut self) -> Result<(), BinlogFault> {
        self.transactions.cascades()?.add_tables(&Vec::from_iter(0..self.scope.tables.len()));
        Ok(())
    }

    fn open_file(&mut self, header: Header, body: &[u8]) -> Result<(), BinlogFault> {
        self.transactions.abandon()?;
        self.transactions.ready.extend(self.trail.open_file(header, self.offset.0)?);

        let release = String::from_utf8_lossy(body.get(2..).unwrap_or_default());
        self.years_have_signs = self.flavor == Flavor::Mariadb || version_numbers(&release) >= YEAR_SIGNS_SINCE;
        self.writer = header.server;
        self.layouts.clear();
        self.parents.clear();
        Ok(())
    }

    fn begin(&mut self, header: Header, input: Input<'_>) -> Result<(), BinlogFault> {
        let (stream, number, flags) = gtid(header, input).ok_or(BinlogFault::Damaged)?;
        let span = self.flavor.span(stream.into(), number).ok_or(BinlogFault::Damaged)?;
        self.trail.check(&span)?;

        self.ids.clear();
        self.transactions.begin(span)?;
        match (flags & PREPARED_XA, flags & STANDALONE) {
            (PREPARED_XA, _) => self.apply(Statement::XaStart),
            (_, STANDALONE) => Ok(()),
            _ => self.apply(Statement::Begin),
        }
    }

    fn apply(&mut self, statement: Statement) -> Result<(), BinlogFault> {
        if let Some(span) = self.transactions.statement(statement)? {
            self.trail.pass(&span);
        }
        Ok(())
    }

    /// Makes a table stale if the statement may have changed the values of a copied column.
    fn change_columns(&mut self, targets: &StatementTargets, definitions: Definitions<'_>) -> Result<(), BinlogFault> {
        for ((schema, name), change) in &targets.columns {
            for &table in self.names_in_any_case.find(schema, name) {
                if !definitions(table).is_some_and(|known| change.is_harmless(&known, self.scope.part(table))) {
                    self.transactions.alter(&[table])?;
                }
            }
        }
        Ok(())
    }

    /// Notes the effects of a statement that the log has without its rows.
    fn change_tables(&mut self, targets: &StatementTargets, ended: u32) -> Result<(), BinlogFault> {
        for (schema, name) in &targets.touched {
            self.touched.extend(self.names_in_any_case.find(schema, name).iter().map(|table| (*table, ended)));
        }

        let is_bookkeeping = !targets.bookkeeping.is_empty();
        let ends_before_check = is_bookkeeping && self.transactions.is_single();
        if self.bookkeeping.note_statement(targets, ended) || targets.has_side_effects || ends_before_check {
            self.doubt_all()?;
        } else if is_bookkeeping {
            self.outdated.bookkeeping = Some(targets.clone());
        }
        if !targets.renames.is_empty() {
            self.rename_columns(targets);
        }

        let keys = &self.foreign_keys;
        let span = self.transactions.span()?.clone();
        let effect_on = |name: &TableName| match targets.effect_on(name) {
            effect if !effect.has(TableEffect::DROPS_CONSTRAINT) => effect,
            effect => match keys.known_before(name, &span) {
                Some([]) => effect,
                Some(_) => effect | TableEffect::KEYS,
                None => effect | TableEffect::LOST_KEYS,
            },
        };

        let has_keys = |name: &TableName| effect_on(name).has(TableEffect::KEYS);
        let changes_keys = !targets.databases.is_empty() || targets.tables.keys().any(has_keys);
        let rekeyed = if changes_keys { keys.named(has_keys) } else { Vec::new() };
        let mut names: BTreeSet<TableName> = rekeyed.iter().map(|it| table_name(&it.schema, &it.name)).collect();
        names.extend(targets.tables.keys().cloned());
        self.outdated.keys.extend(rekeyed);
        self.outdated.keys.extend(keys.unreadable().filter(|_| targets.is_grant).cloned());

        for name in &names {
            let effect = effect_on(name);
            let linked = self.names_in_any_case.find(&name.0, &name.1);
            if effect.has(TableEffect::ROWS) {
                self.transactions.alter(linked)?;
            }
            if effect.has(TableEffect::COLUMNS) {
                self.outdated.tables.extend(linked);
            }

            let cascades = self.transactions.cascades()?;
            if effect.has(TableEffect::CASCADES) {
                cascades.add_tables(keys.descendants(name).iter().chain(&keys.hidden.on_delete));
            }
            // A key that the link has never seen may have acted before this statement.
            if effect.has(TableEffect::LOST_KEYS) {
                cascades.add_tables(keys.descendants(name).iter().chain(linked));
            }
            if effect.has(TableEffect::KEYS) {
                self.outdated.keys.extend(keys.children(name).cloned());
            }
        }

        if self.outdated != OutdatedDefinitions::default() {
            self.parents.clear();
        }
        Ok(())
    }

    /// Keeps renamed columns excluded. gh-ost and pt-online-schema-change alter a twin, and then swap it in.
    fn rename_columns(&mut self, targets: &StatementTargets) {
        let mut parts = BTreeSet::new();
        for (schema, name) in targets.tables.keys() {
            let original = TWIN_ENDINGS.iter().find_map(|end| name.trim_start_matches('_').strip_suffix(end));
            for name in original.into_iter().chain([name.as_str()]) {
                parts.extend(self.names_in_any_case.find(schema, name).iter().map(|table| self.scope.part_of(*table)));
            }
        }

        for part in parts.into_iter().map(|index| &self.scope.parts[index]) {
            part.exclusions.lock().note_renames(&part.link, &targets.renames);
        }
        self.layouts.clear();
    }

    fn map_table(&mut self, mut input: Input<'_>, definitions: Definitions<'_>) -> Result<(), BinlogFault> {
        let (id, schema, name) = table_map::table(&mut input).ok_or(BinlogFault::Damaged)?;
        let linked = self.names.find(schema, name).first().copied();
        let parent =
            if self.foreign_keys.is_empty() { None } else { self.parent(table_name(schema, name), input, definitions) };
        self.ids.insert(id, MappedTable { linked, parent });

        let Some(table) = linked else { return Ok(()) };
        let present = definitions(table);
        let address = |table: &Option<Arc<MysqlTable>>| table.as_ref().map(Arc::as_ptr);
        if self.layouts.get(&table).is_none_or(|it| it.map != input.0 || address(&it.present) != address(&present)) {
            let columns = self.columns(input).ok_or(BinlogFault::Damaged)?;
            let layout = RowLayout::new(&self.scope, table, &columns, present.as_deref())?;
            self.layouts.insert(table, CachedLayout { map: input.0.to_vec(), present, layout });
        }
        Ok(())
    }

    fn columns(&self, map: Input<'_>) -> Option<Columns> {
        table_map::columns(map, self.flavor, self.years_have_signs, &self.charsets)
    }

    /// A table as a parent, if its changes can reach a linked table.
    fn parent(&mut self, name: TableName, map: Input<'_>, definitions: Definitions<'_>) -> Option<Arc<Parent>> {
        let relations = self.foreign_keys.to(&name);
        let hidden = &self.foreign_keys.hidden;
        if relations.is_empty() && *hidden == Reach::default() {
            return None;
        }
        if let Some((_, parent)) = self.parents.get(&name).filter(|(known, _)| known == map.0) {
            return Some(parent.clone());
        }

        let parent = Arc::new(Parent::new(self.columns(map).unwrap_or_default(), relations, hidden, definitions));
        if self.parents.len() == PARENTS_MAX {
            self.parents.clear();
        }
        self.parents.insert(name, (map.0.to_vec(), parent.clone()));
        Some(parent)
    }

    fn change_rows(&mut self, header: Header, form: RowEventForm, mut input: Input<'_>) -> Result<(), BinlogFault> {
        let (id, flags) = input.little(6).zip(input.little(2)).ok_or(BinlogFault::Damaged)?;
        let MappedTable { linked, parent } = self.ids.get(&id).ok_or(BinlogFault::Damaged)?;
        if let Some(parent) = parent.as_ref().filter(|_| flags & NO_FOREIGN_KEY_CHECKS == 0) {
            parent.add_effects(form, input, self.transactions.cascades()?);
        }

        let Some(table) = linked else { return Ok(()) };
        let layout = &self.layouts.get(table).ok_or(BinlogFault::Damaged)?.layout;
        let is_replicated = header.server != self.writer;
        if is_replicated && layout.has_virtual_key {
            self.transactions.cascades()?.add_tables([table]);
        }
        if !layout.fits_definition() {
            self.transactions.alter(&[*table])?;
        }
        layout.changes(form, input, is_replicated)?.into_iter().try_for_each(|change| self.transactions.change(change))
    }
}

/// The stream, the number and the flags of a GTID. MySQL logs a statement where MariaDB sets a flag.
fn gtid(header: Header, mut input: Input<'_>) -> Option<(String, u64, u8)> {
    if header.kind == MARIADB_GTID {
        let number = input.little(8)?;
        let domain = input.little(4)?;
        let flags = input.byte()?;
        return Some((format!("{domain}-{}", header.server), number, flags));
    }
    if header.kind == GTID {
        let _flags = input.byte()?;
        let origin = input.take(16)?;
        return Some((uuid(origin.try_into().ok()?), input.little(8)?, STANDALONE));
    }

    // Each field follows its number. The lowest bit of the transaction's number is a sign.
    let _version = input.varint()?;
    let _size = input.varint()?;
    let _last_required = input.varint()?;
    let mut field = |id: u64, count: usize| {
        input.varint().filter(|found| *found == id)?;
        (0..count).map(|_| input.varint()).collect::<Option<Vec<_>>>()
    };

    let _flags = field(0, 1)?;
    let origin = field(1, 16)?;
    let number = field(2, 1)?[0];
    let tag_bytes = field(3, 1)?[0];

    let origin = uuid(std::array::from_fn(|at| origin[at] as u8));
    let tag = str::from_utf8(input.take(tag_bytes)?).ok()?;
    Some((if tag.is_empty() { origin } else { format!("{origin}:{tag}") }, number >> 1, STANDALONE))
}
