//! The foreign keys through which a change of some table reaches a linked one.
//!
//! The log has the change of the parent row, and omits what `CASCADE` and `SET NULL` do to its descendants. This file
//! reads the keys of the linked tables and of all their ancestors, and computes which linked tables each key can change.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use trivet_base::types::SourceTable;

use super::catalog::{Catalog, CreateStatement, TableNameIndex};
use super::connect::quoted;
use super::server::Server;
use super::tokens::{SqlToken, tokens};
use crate::context::Failure;
use crate::source::{Cursor, Span};

/// Maximum number of ancestors besides the linked tables. Further ones count as unreadable.
const ANCESTORS_MAX: usize = 16_384;

/// The database and the name of a table, in lower case. Tables that differ only in case count as one.
pub type TableName = (String, String);

/// The name under which this module knows a table.
pub fn table_name(schema: &str, name: &str) -> TableName {
    (schema.to_lowercase(), name.to_lowercase())
}

fn name_of(table: &SourceTable) -> TableName {
    table_name(&table.schema, &table.name)
}

/// A foreign key that changes its children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForeignKey {
    child: SourceTable,
    /// Its columns in the child.
    pub columns: Vec<String>,
    parent: SourceTable,
    /// Its columns in the parent, in lower case.
    pub referenced: Vec<String>,
    on_delete: Option<Action>,
    on_update: Option<Action>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Cascade,
    Set,
}

/// What happens to a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum RowChange<'a> {
    Deleted,
    Updated(&'a [String]),
    UpdatedAnywhere,
}

/// The linked tables in which a change of a parent row may change any row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// The tables that the deletion of a parent row reaches.
    pub on_delete: BTreeSet<usize>,
    /// After a change of the referenced columns.
    pub on_update: BTreeSet<usize>,
}

/// A foreign key with its effects on the linked tables.
pub struct Relation {
    /// The foreign key, as its child table declares it.
    pub key: ForeignKey,
    /// The linked tables in which a deletion changes only the rows that refer to the parent row.
    pub children: Vec<usize>,
    /// The keys through which the deletion of these rows changes their own children, and so on.
    pub descents: Vec<Descent>,
    /// The linked tables in which the key may change any row.
    pub reach: Reach,
}

/// A foreign key between two linked tables, along which the runner can follow deleted rows.
pub struct Descent {
    /// The index of the parent table.
    pub parent: usize,
    /// The index of the child table.
    pub child: usize,
    /// The key, as the child declares it.
    pub key: ForeignKey,
}

/// The foreign keys of the linked tables and of their ancestors.
#[derive(Default)]
pub struct ForeignKeys {
    /// The keys of each table. `None` if the user may not read them, or if the table is locked.
    tables: BTreeMap<SourceTable, Option<Vec<ForeignKey>>>,
    /// The tables whose keys the next refresh reads again, because they were locked.
    locked: BTreeSet<SourceTable>,
    /// For each table, the end of the log after its keys were read.
    read_until: BTreeMap<SourceTable, Arc<Cursor>>,
    by_parent: HashMap<TableName, Vec<Relation>>,
    /// The effects of a change in any table, because it may be the parent of an unreadable one.
    pub hidden: Reach,
}

impl ForeignKeys {
    /// Reads the keys of these tables again, and those of all tables that are not known yet.
    pub async fn refresh(
        &mut self,
        server: &Server,
        catalog: &Catalog,
        changed: &BTreeSet<SourceTable>,
    ) -> Result<(), Failure> {
        let linked = &catalog.scope.tables;
        let mut former = std::mem::take(&mut self.tables);
        let locked = std::mem::take(&mut self.locked);
        former.retain(|table, _| !changed.contains(table) && !locked.contains(table));
        self.read_until.retain(|table, _| former.contains_key(table));

        let mut waiting = linked.to_vec();
        while let Some(table) = waiting.pop() {
            if self.tables.contains_key(&table) {
                continue;
            }
            let keys = match former.remove(&table) {
                Some(keys) => keys,
                None if self.tables.len() >= linked.len() + ANCESTORS_MAX => None,
                None => self.read(catalog, &table).await?,
            };
            waiting.extend(keys.iter().flatten().map(|key| key.parent.clone()));
            self.tables.insert(table, keys);
        }

        let end = Arc::new(server.end().await?);
        self.read_until.retain(|table, _| self.tables.contains_key(table));
        for table in self.tables.keys() {
            self.read_until.entry(table.clone()).or_insert_with(|| end.clone());
        }

        // The runner follows deleted rows only through a table of Trivet that has a single source.
        let scope = &catalog.scope;
        let has_one_server = scope.context.link.from.connections.len() == 1;
        let is_alone = |table: usize| has_one_server && scope.part(table).tables.len() == 1;
        self.compute_effects(&TableNameIndex::new(linked, true), &is_alone);
        let denied = self.unreadable().filter(|table| !self.locked.contains(table));
        catalog.warn("foreign keys", denied.map(|table| warning(catalog, table)).collect());
        self.note_filtered_parents(catalog);
        Ok(())
    }

    async fn read(&mut self, catalog: &Catalog, table: &SourceTable) -> Result<Option<Vec<ForeignKey>>, Failure> {
        match catalog.create_statement(table).await? {
            CreateStatement::Text(text) => return Ok(Some(parse(table, &text))),
            CreateStatement::Locked => _ = self.locked.insert(table.clone()),
            CreateStatement::Denied => {}
        }
        Ok(None)
    }

    /// Whether the keys of some table are unknown only because it was locked.
    pub fn await_lock(&self) -> bool {
        !self.locked.is_empty()
    }

    /// Finds the linked tables with an ancestor whose changes the log omits.
    fn note_filtered_parents(&self, catalog: &Catalog) {
        let filters = catalog.filters.lock();
        let mut descendants = BTreeSet::new();
        let mut warnings = Vec::new();
        for parent in BTreeSet::from_iter(self.tables.values().flatten().flatten().map(|key| &key.parent)) {
            let Some(problem) = filters.problem(&catalog.names, &parent.schema) else { continue };
            descendants.extend(self.descendants(&name_of(parent)));
            warnings.push(format!(
                "the linked descendants of {parent} get their source age only from repeated comparisons, because {problem}"
            ));
        }

        // An unreadable ancestor can have a parent in any database.
        if !filters.are_empty() {
            descendants.extend(&self.hidden.on_delete);
        }
        catalog.warn("filtered parents", warnings);
        *catalog.filtered_descendants.lock() = descendants;
    }

    /// Whether no linked table has a key that changes it.
    pub fn is_empty(&self) -> bool {
        self.by_parent.is_empty() && self.hidden == Reach::default()
    }

    /// The keys of a table, if the link has read them before this transaction ran.
    pub fn known_before(&self, name: &TableName, transaction: &Span) -> Option<&[ForeignKey]> {
        let [table] = &self.named(|other| other == name)[..] else { return None };
        self.tables[table].as_deref().filter(|_| !self.read_until[table].contains(transaction))
    }

    /// The keys that refer to a table.
    pub fn to(&self, parent: &TableName) -> &[Relation] {
        self.by_parent.get(parent).map_or(&[], Vec::as_slice)
    }

    /// The linked tables that a change of any rows of a table can reach.
    pub fn descendants(&self, parent: &TableName) -> BTreeSet<usize> {
        let tables = |it: &'_ Relation| {
            let children = it.children.iter().copied().chain(it.descents.iter().map(|descent| descent.child));
            [&it.reach.on_delete | &it.reach.on_update, children.collect()]
        };
        self.to(parent).iter().flat_map(tables).flatten().collect()
    }

    /// The known tables whose names pass a test.
    pub fn named(&self, is_named: impl Fn(&TableName) -> bool) -> Vec<SourceTable> {
        self.tables.keys().filter(|table| is_named(&name_of(table))).cloned().collect()
    }

    /// The tables that refer to a table. Their keys follow it when it is renamed.
    pub fn children(&self, parent: &TableName) -> impl Iterator<Item = &SourceTable> {
        self.to(parent).iter().map(|relation| &relation.key.child)
    }

    /// The ancestors whose keys the user may not read.
    pub fn unreadable(&self) -> impl Iterator<Item = &SourceTable> {
        self.tables.iter().filter(|(_, keys)| keys.is_none()).map(|(table, _)| table)
    }

    fn compute_effects(&mut self, linked: &TableNameIndex, is_alone: &dyn Fn(usize) -> bool) {
        let mut graph = Graph { keys: HashMap::new(), linked, is_alone };
        for key in self.tables.values().flatten().flatten() {
            graph.keys.entry(name_of(&key.parent)).or_default().push(key);
        }

        let relations = |keys: &[&ForeignKey]| keys.iter().map(|key| graph.relation(key)).collect();
        let by_parent = graph.keys.iter().map(|(parent, keys)| (parent.clone(), relations(keys))).collect();

        let mut hidden = Reach::default();
        for table in self.unreadable() {
            hidden.on_update.extend(linked.find(&table.schema, &table.name));
            hidden.on_update.extend(graph.reached(table, RowChange::UpdatedAnywhere));
            hidden.on_delete.extend(graph.reached(table, RowChange::Deleted));
        }
        hidden.on_delete.extend(&hidden.on_update);
        self.by_parent = by_parent;
        self.hidden = hidden;
    }
}

fn warning(catalog: &Catalog, table: &SourceTable) -> String {
    format!(
        "the user may not read the foreign keys of {table}, so each deletion on the server makes the link compare the \
         linked descendants of that table: run\nGRANT SELECT ON {}.{} TO {};",
        quoted(&table.schema),
        quoted(&table.name),
        catalog.account
    )
}

struct Graph<'a> {
    keys: HashMap<TableName, Vec<&'a ForeignKey>>,
    linked: &'a TableNameIndex,
    is_alone: &'a dyn Fn(usize) -> bool,
}

impl<'a> Graph<'a> {
    fn relation(&self, key: &'a ForeignKey) -> Relation {
        let linked = self.linked.find(&key.child.schema, &key.child.name);
        let mut reach = Reach::default();
        if let Some(change) = key.effect_of(RowChange::UpdatedAnywhere) {
            reach.on_update = self.reached(&key.child, change);
            reach.on_update.extend(linked);
        }

        let mut children = Vec::new();
        let mut descents = Vec::new();
        if let Some(change) = key.effect_of(RowChange::Deleted) {
            self.descend(&key.child, change, &mut descents, &mut reach.on_delete);
            children.extend(linked.iter().filter(|table| !reach.on_delete.contains(table)));
        }
        Relation { key: key.clone(), children, descents, reach }
    }

    /// Follows a change of some rows of a table to its descendants. Those that the runner cannot find row by row join
    /// `whole`.
    fn descend(
        &self,
        table: &SourceTable,
        change: RowChange<'a>,
        found: &mut Vec<Descent>,
        whole: &mut BTreeSet<usize>,
    ) {
        let parent = match self.linked.find(&table.schema, &table.name) {
            &[parent] if change == RowChange::Deleted && (self.is_alone)(parent) && !self.is_own_ancestor(table) => {
                parent
            }
            _ => return whole.extend(self.reached(table, change)),
        };
        if found.iter().any(|known| known.parent == parent) {
            return;
        }

        for &key in self.keys.get(&name_of(table)).into_iter().flatten() {
            let Some(effect) = key.effect_of(change) else { continue };
            let children = self.linked.find(&key.child.schema, &key.child.name);
            found.extend(children.iter().map(|&child| Descent { parent, child, key: key.clone() }));
            self.descend(&key.child, effect, found, whole);
        }
    }

    /// Whether foreign keys lead from a table back to itself. Its tables would then wait for each other.
    fn is_own_ancestor(&self, table: &SourceTable) -> bool {
        let start = name_of(table);
        let mut seen = BTreeSet::new();
        let mut waiting = vec![start.clone()];
        while let Some(parent) = waiting.pop() {
            let children = self.keys.get(&parent).into_iter().flatten().map(|key| name_of(&key.child));
            waiting.extend(children.filter(|child| seen.insert(child.clone())));
        }
        seen.contains(&start)
    }

    /// The linked tables that a change of a row reaches through one key or more.
    fn reached(&self, table: &SourceTable, change: RowChange<'a>) -> BTreeSet<usize> {
        let mut reached = BTreeSet::new();
        let mut seen = BTreeSet::new();
        let mut waiting = vec![(name_of(table), change)];
        while let Some((parent, change)) = waiting.pop() {
            for &key in self.keys.get(&parent).into_iter().flatten() {
                let Some(effect) = key.effect_of(change) else { continue };
                reached.extend(self.linked.find(&key.child.schema, &key.child.name));
                if seen.insert((&key.child, effect)) {
                    waiting.push((name_of(&key.child), effect));
                }
            }
        }
        reached
    }
}

impl ForeignKey {
    /// Whether the key has `ON DELETE CASCADE`.
    pub fn deletes_children(&self) -> bool {
        self.on_delete == Some(Action::Cascade)
    }

    /// What a change of the parent row does to its children.
    fn effect_of(&self, change: RowChange<'_>) -> Option<RowChange<'_>> {
        let updated = RowChange::Updated(&self.columns);
        match change {
            RowChange::Deleted => {
                self.on_delete.map(|it| if it == Action::Cascade { RowChange::Deleted } else { updated })
            }
            RowChange::Updated(columns) if !columns.iter().any(|it| self.referenced.contains(&it.to_lowercase())) => {
                None
            }
            RowChange::Updated(_) | RowChange::UpdatedAnywhere => self.on_update.map(|_| updated),
        }
    }
}

/// The keys with an action in the result of `SHOW CREATE TABLE`.
fn parse(child: &SourceTable, statement: &str) -> Vec<ForeignKey> {
    let all: Vec<SqlToken> = tokens(statement, 0).collect();
    let starts = (0..all.len()).filter(|&at| all[at].word() == "foreign");
    starts.filter_map(|at| parse_key(child, &all[at..])).collect()
}

fn parse_key(child: &SourceTable, key: &[SqlToken]) -> Option<ForeignKey> {
    let names = |part: &[SqlToken]| -> Vec<String> {
        let quoted = part.iter().filter(|token| matches!(token, SqlToken::Quoted(_)));
        quoted.filter_map(SqlToken::name).map(String::from).collect()
    };

    let mut parts = key.splitn(5, |token| matches!(token, SqlToken::Sign('(' | ')'))).skip(1);
    let columns = names(parts.next()?);
    let parent = match &names(parts.next()?)[..] {
        [name] => SourceTable { schema: child.schema.clone(), name: name.clone() },
        [schema, name] => SourceTable { schema: schema.clone(), name: name.clone() },
        _ => return None,
    };
    let referenced = names(parts.next()?).iter().map(|name| name.to_lowercase()).collect();

    let words: Vec<&str> = parts.next()?.iter().map(SqlToken::word).take_while(|word| !word.is_empty()).collect();
    let action = |event: &str| {
        words.windows(2).find_map(|pair| match pair[1] {
            "cascade" if pair[0] == event => Some(Action::Cascade),
            "set" if pair[0] == event => Some(Action::Set),
            _ => None,
        })
    };
    let key = ForeignKey {
        child: child.clone(),
        columns,
        parent,
        referenced,
        on_delete: action("delete"),
        on_update: action("update"),
    };
    key.on_delete.or(key.on_update).map(|_| key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_reaches_only_the_tables_that_its_actions_can_change() {
        let table = |name: &str| SourceTable { schema: "s".into(), name: name.into() };
        let key = |column: &str, parent: &str, actions: &str| {
            format!("CONSTRAINT `k` FOREIGN KEY (`{column}`) REFERENCES {parent} {actions},")
        };
        let mut keys = ForeignKeys::default();
        for (name, statement) in [
            (
                "orders",
                key("user", "`s`.`Users` (`ID`)", "ON DELETE CASCADE") + &key("a", "`b` (`c`)", "ON DELETE NO ACTION"),
            ),
            ("items", key("order", "`orders` (`id`)", "ON DELETE SET NULL ON UPDATE CASCADE")),
            ("notes", key("item", "`items` (`id`)", "ON DELETE CASCADE ON UPDATE CASCADE")),
            (
                "tree",
                key("up", "`tree` (`id`)", "ON DELETE CASCADE") + "`at` timestamp ON UPDATE now() COMMENT 'foreign'",
            ),
        ] {
            keys.tables.insert(table(name), Some(parse(&table(name), &statement)));
        }
        keys.tables.insert(table("Users"), None);
        keys.compute_effects(&TableNameIndex::new(&["orders", "items", "notes", "tree"].map(table), true), &|_| true);

        let effects = |parent: &str| {
            let [Relation { children, descents, reach, .. }] = keys.to(&table_name("s", parent)) else {
                panic!("{parent}")
            };
            let descents = Vec::from_iter(descents.iter().map(|descent| (descent.parent, descent.child)));
            format!("{children:?} {descents:?} {:?} {:?}", reach.on_delete, reach.on_update)
        };
        assert_eq!(
            ["users", "orders", "items", "tree"].map(effects),
            ["[0] [(0, 1)] {} {}", "[1] [] {} {1}", "[2] [] {} {2}", "[] [] {3} {}"]
        );
        assert!(keys.to(&table_name("s", "b")).is_empty());
        assert_eq!(keys.hidden, Reach { on_delete: [0, 1].into(), on_update: [].into() });
    }
}
