//! Tests the changes against a model of the system table: which rows they write, and that only one of two conflicting
//! changes takes effect.

mod link_conflicts;
mod links;
mod locality;
mod mirror;
mod plans;
mod sets;
mod votes;
mod zones;

use std::collections::BTreeMap;
use std::error::Error as StdError;
use std::fmt::Write as _;

use bytes::Bytes;
use goldenscript::{Command, Context};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::catalog::rows::{ClusterRow, HoldRow, LevelRow, NodeRow, NodeState};
use crate::types::{
    ClusterId, Epoch, Incarnation, Level, NodeId, Partitioning, Reason, ReplicaId, ReplicaRole, ShardDescriptor,
    ShardId, Slot, TableDescriptor, TableId, TableState, Test, Timestamp, ViewDescriptor,
};

/// A system table that applies writes like a shard: it checks all conditions, then applies all operations with one
/// version.
#[derive(Clone, Default)]
struct Model {
    rows: BTreeMap<Bytes, (Timestamp, Bytes)>,
    last: u64,
}

impl Model {
    /// Applies a write. Returns the changed rows, or `None` if a condition failed.
    fn write(&mut self, write: &Write) -> Option<Vec<(Bytes, Timestamp, Option<Bytes>)>> {
        let holds = |condition: &Condition| {
            let current = self.rows.get(&condition.key).map(|(version, _)| *version);
            match &condition.test {
                Test::Version(wanted) => current == Some(*wanted),
                Test::Absent => current.is_none(),
                other => panic!("no change has the condition {other:?}"),
            }
        };
        if !write.conditions.iter().all(holds) {
            return None;
        }
        self.last += 1;
        let version = Timestamp(self.last);
        let mut changes = Vec::new();
        for operation in &write.operations {
            match &operation.action {
                Action::Put { value, ttl_ms: None } => {
                    self.rows.insert(operation.key.clone(), (version, value.clone()));
                    changes.push((operation.key.clone(), version, Some(value.clone())));
                }
                Action::Delete => {
                    self.rows.remove(&operation.key).expect("only existing rows are deleted");
                    changes.push((operation.key.clone(), version, None));
                }
                other => panic!("no change has the operation {other:?}"),
            }
        }
        Some(changes)
    }

    fn directory(&self) -> Directory {
        let rows = self.rows.iter().map(|(key, (version, value))| (key.clone(), *version, value.clone()));
        Directory::from_rows(Timestamp(self.last), rows).expect("rows written by changes are valid")
    }
}

fn node(id: u64, incarnation: u64) -> NodeRow {
    NodeRow {
        id: NodeId(id),
        incarnation: Incarnation(incarnation),
        address: format!("host{id}:7400"),
        http_address: format!("host{id}:7500"),
        zone: format!("z{}", id % 3),
        version: "0.1.0".into(),
        joined_ms: 1_000 + id,
        standing: NodeState::Serving,
    }
}

fn table(name: &str, shards: u32, replication: u32) -> NewTable {
    NewTable {
        name: name.into(),
        partitioning: Partitioning::Hash,
        shards,
        split_points: Vec::new(),
        replication,
        desired_replication: replication,
        read_replicas: 0,
        read_replica_zone: None,
        history_ms: 3_600_000,
        default_ttl_ms: None,
        view: None,
        empties: false,
        set: None,
    }
}

/// Places shard n on nodes n, n + 1, …, wrapping around at the last node.
fn around(directory: &Directory, replication: usize) -> impl FnOnce(&[ShardId]) -> Result<Vec<Vec<NodeId>>> {
    let nodes: Vec<NodeId> = directory.nodes().map(|node| node.id).collect();
    move |shards| {
        let list = |shard: &ShardId| (0..replication).map(|at| nodes[(shard.0 as usize + at) % nodes.len()]).collect();
        Ok(shards.iter().map(list).collect())
    }
}

fn founded(nodes: u64) -> Model {
    let mut model = Model::default();
    let rows: Vec<NodeRow> = (1..=nodes).map(|id| node(id, id * 100)).collect();
    model.write(&bootstrap_cluster(ClusterId(0xC1), 5, &rows).expect("a cluster")).expect("founded");
    model
}

fn reason<T: std::fmt::Debug>(result: Result<T>) -> Reason {
    result.expect_err("refused").reason
}

/// Runs the test scripts. Their commands:
/// - nodes: `found N…` (bootstrap) · `join N[.I] [address=A]` · `wipe N.I` (return with an empty data directory) ·
///   `repair N` (replace stale replicas) · `system N` (add a replica of shard 0) · `state N serving|spare|draining`
///   (set the node state) · `leave N` (remove) · `lost N` (give its vote to a learner) · `pause on|off` (balancing)
/// - tables: `create NAME shards=N replication=N [desired=N] [read_replicas=N] [range] [delimiter=D] [split=K,…]` ·
///   `alter NAME [name=N] [replication=N] [history=MS]` · `empty NAME` · `drop NAME` · `finish TABLE` (delete its rows) · `note-desired` · `forget-desired TABLE`
/// - replicas: `replace SHARD REPLICA to=N` · `add-voter SHARD to=N` · `remove-voter SHARD REPLICA`
/// - splits: `split SHARD SLOT` requests a split, and `halves SHARD EPOCH` records its result
/// - merges: `merge SHARD` requests a merge; `one SHARD EPOCH` records its result, or `off SHARD EPOCH` that it was
///   aborted
/// - output: `rows [PREFIX]` · `tables`
/// - `pin NAME` stores the current directory; a change with `on=NAME` is computed from it
///
/// The incarnation of node N is 100 times N unless `I` is given.
#[derive(Default)]
struct Script {
    model: Model,
    pins: BTreeMap<String, Directory>,
}

impl Script {
    fn change(&mut self, write: Option<Write>) -> Result<String, Box<dyn StdError>> {
        let Some(write) = write else { return Ok("nothing to do".into()) };
        let mut out = String::new();
        for condition in &write.conditions {
            let test = match &condition.test {
                Test::Version(version) => format!("is of version {version}"),
                other => format!("is {other:?}").to_lowercase(),
            };
            writeln!(out, "if {} {test}", condition.key.escape_ascii())?;
        }
        for operation in &write.operations {
            let verb = if operation.action == Action::Delete { "delete" } else { "put" };
            writeln!(out, "{verb} {}", operation.key.escape_ascii())?;
        }
        let known = self.model.directory();
        match self.model.write(&write) {
            None => writeln!(out, "=> refused: a condition does not hold")?,
            Some(changes) => {
                writeln!(out, "=> version {}", self.model.last)?;
                // Applying the changes and reading all rows must give the same directory.
                assert!(known.apply(changes)? == self.model.directory());
            }
        }
        Ok(out)
    }
}

impl goldenscript::Runner for Script {
    type Command = Command;

    fn run(&mut self, command: &Command, _: &Context) -> std::result::Result<String, Box<dyn StdError>> {
        fn named(text: &str) -> std::result::Result<NodeRow, std::num::ParseIntError> {
            Ok(match text.split_once('.') {
                Some((id, incarnation)) => node(id.parse()?, incarnation.parse()?),
                None => node(text.parse()?, text.parse::<u64>()? * 100),
            })
        }
        let mut args = command.consume_args();
        let directory = match args.take_key("on") {
            Some(pin) => self.pins[pin].clone(),
            None => self.model.directory(),
        };
        let mut next = || args.next_pos().ok_or("an argument is missing");
        let built: Result<Option<Write>> = match command.name.as_str() {
            "found" => {
                let mut rows = Vec::new();
                while let Some(id) = args.next_pos() {
                    rows.push(named(id)?);
                }
                bootstrap_cluster(ClusterId(0xC1), 5, &rows).map(Some)
            }
            "join" => {
                let mut row = named(next()?)?;
                if let Some(address) = args.take_key("address") {
                    row.address = address.to_owned();
                }
                join_node(&directory, &row)
            }
            "wipe" => replace_incarnation(&directory, &named(next()?)?).map(Some),
            "state" => {
                let id = NodeId(next()?.parse()?);
                NodeState::named(next()?).and_then(|state| set_node_state(&directory, id, state))
            }
            "leave" => remove_node(&directory, NodeId(next()?.parse()?), 77, |_| true),
            "lost" => {
                let lost = BTreeSet::from([NodeId(next()?.parse()?)]);
                assign_votes(&directory, &lost, |node| !lost.contains(&node))
            }
            "pause" => set_balancing(&directory, next()? == "on"),
            "repair" => replace_stale_replicas(&directory, NodeId(next()?.parse()?)),
            "system" => add_system_replica(&directory, NodeId(next()?.parse()?)),
            "create" => {
                let mut request = table(next()?, 0, 0);
                request.shards = args.take_key("shards").unwrap_or("0").parse()?;
                request.replication = args.take_key("replication").unwrap_or("1").parse()?;
                request.desired_replication = args.take_key("desired").map_or(Ok(request.replication), str::parse)?;
                let split = args.take_key("split").map(|keys| keys.split(','));
                request.split_points =
                    split.into_iter().flatten().map(|key| Bytes::copy_from_slice(key.as_bytes())).collect();
                let group_delimiter = args.take_key("delimiter").map(str::to_owned);
                if args.next_pos() == Some("range") {
                    request.partitioning = Partitioning::Range { group_delimiter };
                }
                request.read_replicas = args.take_key("read_replicas").unwrap_or("0").parse()?;
                let place = around(&directory, (request.replication + request.read_replicas) as usize);
                create_table(&directory, &request, place).map(|creation| Some(creation.write))
            }
            "empty" => {
                let request =
                    NewTable { empties: true, replication: 1, desired_replication: 1, ..table(next()?, 1, 0) };
                let place = around(&directory, request.replication as usize);
                create_table(&directory, &request, place).map(|creation| Some(creation.write))
            }
            "alter" => {
                let name = next()?;
                let number = |text: Option<&str>| text.map(str::parse).transpose();
                let request = Alteration {
                    name: args.take_key("name").map(str::to_owned),
                    replication: number(args.take_key("replication"))?.map(|voters: u64| voters as u32),
                    history_ms: number(args.take_key("history"))?,
                    default_ttl_ms: None,
                    read_replicas: number(args.take_key("read_replicas"))?.map(|readers: u64| readers as u32),
                    read_replica_zone: args.take_key("zone").map(str::to_owned),
                };
                alter_table(&directory, name, &request).map(|(_, write)| write)
            }
            "drop" => drop_table(&directory, next()?).map(|(_, write)| Some(write)),
            "finish" => finish_drop(&directory, TableId(next()?.parse()?)).map(Some),
            "split" => {
                let shard = ShardId(next()?.parse()?);
                let at = next()?.parse().map(Slot)?;
                let table = directory.shard(shard).map_or(TableId(1), |shard| shard.table);
                let layout = crate::keyspace::Layout { table, partitioning: Partitioning::Hash };
                begin_split(&directory, shard, &layout.cut_before_slot(at)?, false).map(|(_, write)| write)
            }
            "merge" => begin_merge(&directory, ShardId(next()?.parse()?)).map(|(_, write)| write),
            "one" => finish_merge(&directory, ShardId(next()?.parse()?), Epoch(next()?.parse()?)),
            "off" => abandon_merge(&directory, ShardId(next()?.parse()?), Epoch(next()?.parse()?)),
            "halves" => finish_split(&directory, ShardId(next()?.parse()?), Epoch(next()?.parse()?)),
            "replace" => {
                let shard = ShardId(next()?.parse()?);
                let replica = ReplicaId(next()?.parse()?);
                let to = NodeId(args.take_key("to").ok_or("to?")?.parse()?);
                move_replica(&directory, shard, replica, to).map(|(_, write)| Some(write))
            }
            "add-voter" | "add-reader" => {
                let role = if command.name == "add-voter" { ReplicaRole::Voter } else { ReplicaRole::Learner };
                let shard = ShardId(next()?.parse()?);
                add_replica(&directory, shard, NodeId(args.take_key("to").ok_or("to?")?.parse()?), role)
            }
            "remove" => remove_replica(&directory, ShardId(next()?.parse()?), ReplicaId(next()?.parse()?)),
            "level" => {
                let level = Level(next()?.parse()?);
                let next = args.take_key("next").map(str::parse).transpose()?.map(Level);
                set_level(&directory, LevelRow { level, next })
            }
            "knows" => check_level(&directory, Level(next()?.parse()?)).map(|()| None),
            "hold" => {
                let place = next()?.to_owned();
                let from = Timestamp(next()?.parse()?);
                let tables = directory.tables().map(|table| table.descriptor.id).filter(|id| *id != TableId::SYSTEM);
                let hold = HoldRow { tables: tables.collect(), from, until_ms: 1_000, awaits_next: false };
                let now_ms = args.take_key("now").unwrap_or("0").parse()?;
                hold_history(&directory, &place, (from > Timestamp::ZERO).then_some(&hold), now_ms)
            }
            "note-desired" => note_desired(&directory),
            // Simulates an older build, which does not know the field and writes the row without it.
            "forget-desired" => {
                let row = directory.descriptor(TableId(next()?.parse()?)).ok_or("no such table")?;
                let mut draft = Draft::new(&directory);
                draft.put(&RowKey::Table(row.id), &TableDescriptor { desired_replication: None, ..row.clone() });
                draft.finish().map(Some)
            }
            "pin" => {
                self.pins.insert(next()?.to_owned(), directory);
                return Ok(String::new());
            }
            "rows" => {
                let prefix = args.next_pos().unwrap_or("").as_bytes();
                let mut out = String::new();
                for (key, (version, value)) in self.model.rows.iter().filter(|(key, _)| key.starts_with(prefix)) {
                    writeln!(out, "{} @{version} {}", std::str::from_utf8(key)?, std::str::from_utf8(value)?)?;
                }
                return Ok(out);
            }
            "tables" => {
                let mut out = String::new();
                for table in directory.tables() {
                    let name = &table.descriptor.name;
                    assert_eq!(directory.table_by_name(name), Some(table));
                    writeln!(out, "{} {name}", table.descriptor.id)?;
                    for shard in &table.shards {
                        let member = |replica: &crate::types::ReplicaDescriptor| {
                            let mark = if replica.role == ReplicaRole::Voter { "" } else { "(learner)" };
                            format!("{}@{}.{}{mark}", replica.id, replica.node, replica.incarnation.0)
                        };
                        let members: Vec<String> = shard.replicas.iter().map(member).collect();
                        let range = table.layout.describe(&shard.start, &shard.end);
                        writeln!(out, "  {} {range}: {}; founders {:?}", shard.id, members.join(" "), shard.founders)?;
                    }
                }
                return Ok(out);
            }
            other => return Err(format!("no command {other}").into()),
        };
        args.reject_next()?;
        match built {
            Ok(write) => self.change(write),
            Err(error) => Ok(error.to_string()),
        }
    }
}

#[test]
fn catalog_changes_match_the_golden_files() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/catalog/testscripts");
    for script in
        ["alter", "copies", "levels", "merges", "nodes", "readers", "rivals", "splits", "node_states", "tables"]
    {
        goldenscript::run(&mut Script::default(), format!("{folder}/{script}")).expect(script);
    }
}

#[test]
fn a_node_id_passes_to_a_new_data_directory_only_after_a_check_of_the_old_one() {
    let mut model = founded(3);
    let admit = |model: &Model, incarnation, gone: Option<u64>| {
        admit_node(&model.directory(), &node(3, incarnation), gone.map(Incarnation))
    };
    let known = model.directory().node(NodeId(3)).expect("a founder").incarnation.0;
    assert!(admit(&model, known, None).expect("it is the one").is_none());
    // The node's disk is lost, and the node starts twice, each time with an empty data directory. Both starts may
    // replace the lost directory, because no process runs with it. But only the first write takes effect. The second
    // start must then check the directory of the first one and try again. It must not be refused as a different node.
    let first = admit(&model, 501, Some(known)).expect("its former holder is gone").expect("a write");
    let second = admit(&model, 502, Some(known)).expect("its former holder is gone").expect("a write");
    model.write(&first).expect("written");
    assert!(model.write(&second).is_none(), "only one of the two writes takes effect");
    assert_eq!(reason(admit(&model, 502, Some(known))), Reason::Conflict);
    assert_eq!(reason(admit(&model, 502, None)), Reason::Conflict);
    let second = admit(&model, 502, Some(501)).expect("the first start is gone").expect("a write");
    model.write(&second).expect("written");
    assert_eq!(model.directory().node(NodeId(3)).expect("a row").incarnation, Incarnation(502));
    // A new node needs no such check, because it replaces no other.
    assert!(admit_node(&model.directory(), &node(9, 9), None).expect("a new node").is_some());
}

#[test]
fn impossible_catalog_changes_are_refused() {
    let directory = founded(3).directory();
    let create =
        |request: &NewTable| create_table(&directory, request, around(&directory, request.replication as usize));
    assert_eq!(reason(create(&table("a/b", 1, 1))), Reason::InvalidRequest);
    assert_eq!(reason(create(&table(SYSTEM_TABLE, 1, 1))), Reason::TableExists);
    assert_eq!(reason(create(&table("t", 1, 0))), Reason::InvalidRequest);
    assert_eq!(reason(create(&table("t", 1, REPLICATION_MAX + 1))), Reason::InvalidRequest);
    assert_eq!(reason(create(&table("t", 0, 1))), Reason::InvalidRequest);
    assert_eq!(reason(create(&table("t", SHARDS_MAX as u32 + 1, 1))), Reason::InvalidRequest);
    let mut grouped = table("t", 0, 1);
    grouped.partitioning = Partitioning::Range { group_delimiter: Some(String::new()) };
    assert_eq!(reason(create(&grouped)), Reason::InvalidRequest);
    assert_eq!(reason(drop_table(&directory, SYSTEM_TABLE)), Reason::ReadOnlyTable);
    assert_eq!(reason(drop_table(&directory, "t")), Reason::UnknownTable);
    assert_eq!(reason(finish_drop(&directory, TableId(1))), Reason::UnknownTable);
    assert_eq!(reason(finish_drop(&directory, TableId::SYSTEM)), Reason::InvalidRequest);
    assert_eq!(reason(join_node(&directory, &node(1, 7))), Reason::NodeIdTaken);
    assert_eq!(reason(join_node(&Directory::empty(), &node(1, 7))), Reason::NotReady);
    assert_eq!(reason(replace_incarnation(&directory, &node(9, 7))), Reason::UnknownNode);
    assert_eq!(reason(replace_incarnation(&directory, &node(1, 100))), Reason::InvalidRequest);
    assert_eq!(reason(replace_stale_replicas(&directory, NodeId(9))), Reason::UnknownNode);
    assert_eq!(reason(bootstrap_cluster(ClusterId(1), 0, &[])), Reason::InvalidRequest);
    assert_eq!(reason(bootstrap_cluster(ClusterId(1), 0, &[node(1, 1), node(1, 2)])), Reason::NodeIdTaken);
    let replace = |shard, replica, to| move_replica(&directory, ShardId(shard), ReplicaId(replica), NodeId(to));
    assert_eq!(reason(replace(7, 1, 1)), Reason::UnknownShard);
    assert_eq!(reason(replace(0, 1, 9)), Reason::UnknownNode);
    assert_eq!(reason(replace(0, 9, 1)), Reason::InvalidRequest);
    assert_eq!(reason(replace(0, 1, 2)), Reason::InvalidRequest);
}

#[test]
fn a_new_version_of_a_view_replaces_the_old_one() {
    let mut model = founded(3);
    let create = |model: &mut Model, name: &str, view: Option<ViewDescriptor>| {
        let directory = model.directory();
        let request = NewTable { view, ..table(name, 2, 3) };
        let creation = create_table(&directory, &request, around(&directory, 3)).expect("created");
        model.write(&creation.write).expect("written");
        creation.table.id
    };
    let orders = create(&mut model, "orders", None);
    let of = |definition: &str, replaces| ViewDescriptor {
        definition: definition.to_owned(),
        sources: vec![orders],
        replaces,
        ..ViewDescriptor::default()
    };
    let former = create(&mut model, "by_user", Some(of("1", None)));
    let next = create(&mut model, &name_of_next("by_user"), Some(of("2", Some(former))));
    let before = model.directory();
    let (name, write) = replace_former_view(&before, next).expect("it can");
    assert_eq!(name, "by_user");
    model.write(&write).expect("written");
    let after = model.directory();
    let entry = after.table_by_name("by_user").expect("it is there");
    assert_eq!(entry.descriptor.id, next);
    assert_eq!(entry.descriptor.view, Some(ViewDescriptor { ready: true, ..of("2", None) }));
    assert!(after.table_by_name("by_user.next").is_none() && after.table(former).is_none());
    assert_eq!(after.descriptor(former).expect("its rows are deleted later").state, TableState::Dropping);
    assert!(model.write(&write).is_none(), "a repeated change has no effect");

    // If no table has the former view's name, the new view gets it. If another table has it, the new view keeps its own
    // name.
    let again = create(&mut model, "by_user.next", Some(of("3", Some(next))));
    let (_, write) = drop_table(&model.directory(), "by_user").expect("dropped");
    model.write(&write).expect("written");
    let free = model.directory();
    assert_eq!(replace_former_view(&free, again).expect("it can").0, "by_user");
    create(&mut model, "by_user", None);
    assert!(
        model.write(&replace_former_view(&free, again).expect("it could").1).is_none(),
        "the name was taken meanwhile"
    );
    let (name, write) = replace_former_view(&model.directory(), again).expect("it can");
    assert_eq!(name, "by_user.next");
    model.write(&write).expect("written");
    let end = model.directory();
    assert!(end.table_by_name("by_user.next").expect("there").descriptor.view.as_ref().is_some_and(|view| view.ready));
    assert_eq!(reason(replace_former_view(&end, orders)), Reason::InvalidRequest);
    assert_eq!(reason(replace_former_view(&end, former)), Reason::UnknownTable);
}

/// A comparison takes time. Its result must apply only to the view as it was when the comparison began.
#[test]
fn a_view_becomes_ready_only_if_unchanged_since_the_comparison_with_its_sources() {
    let mut model = founded(1);
    let create = |model: &mut Model, name: &str, view| {
        let request = NewTable { view, ..table(name, 1, 1) };
        let new = create_table(&model.directory(), &request, |_| Ok(vec![vec![NodeId(1)]])).expect("it can");
        model.write(&new.write).expect("written");
        new.table.id
    };
    let orders = create(&mut model, "orders", None);
    let of = |definition: &str, replaces| ViewDescriptor {
        definition: definition.into(),
        sources: vec![orders],
        replaces,
        ..ViewDescriptor::default()
    };
    let view = create(&mut model, "v", Some(of("1", None)));
    let seen = |model: &Model| model.directory().table_by_name("v").expect("there").descriptor.clone();
    let change = |model: &mut Model, change: &dyn Fn(&mut ViewDescriptor)| {
        let (_, write) = change_view(&model.directory(), "v", change).expect("it can");
        model.write(&write.expect("something else")).expect("written");
    };
    let new = seen(&model);
    let (name, write) = mark_ready(&model.directory(), &new).expect("it can").expect("nothing has changed");
    assert_eq!(name, "v");
    // If the view was marked as rebuilding or paused since the comparison began, it does not become ready, even if the
    // write was computed before that.
    change(&mut model, &|view| view.rebuilding = true);
    assert!(model.write(&write).is_none());
    assert!(mark_ready(&model.directory(), &new).expect("looked").is_none());
    let begun = seen(&model);
    change(&mut model, &|view| view.paused = true);
    assert!(mark_ready(&model.directory(), &begun).expect("looked").is_none());
    change(&mut model, &|view| view.paused = false);
    let (_, write) = mark_ready(&model.directory(), &begun).expect("it can").expect("as it was");
    model.write(&write).expect("written");
    let ready = seen(&model).view.expect("a view");
    assert!(ready.ready && !ready.rebuilding);
    assert!(mark_ready(&model.directory(), &begun).expect("looked").is_none(), "a repeated change has no effect");
    // The same holds if another view has the name by now.
    let (_, write) = drop_table(&model.directory(), "v").expect("dropped");
    model.write(&write).expect("written");
    assert_ne!(create(&mut model, "v", Some(of("1", None))), view);
    assert!(mark_ready(&model.directory(), &new).expect("looked").is_none());
    // A replacement that is being rebuilt does not take the former view's place.
    let former = seen(&model).id;
    let next = create(&mut model, "v.next", Some(of("2", Some(former))));
    let form = model.directory().descriptor(next).expect("there").clone();
    let (_, write) = change_view(&model.directory(), "v.next", |view| view.rebuilding = true).expect("it can");
    model.write(&write.expect("something else")).expect("written");
    assert!(mark_ready(&model.directory(), &form).expect("looked").is_none());
    let form = model.directory().descriptor(next).expect("there").clone();
    let (name, write) = mark_ready(&model.directory(), &form).expect("it can").expect("as it was");
    model.write(&write).expect("written");
    assert_eq!((name.as_str(), seen(&model).id), ("v", next));
}

#[test]
fn invalid_replica_placements_are_refused() {
    let directory = founded(3).directory();
    for placed in [vec![], vec![vec![NodeId(1)]], vec![vec![NodeId(1), NodeId(1)]], vec![vec![NodeId(1), NodeId(9)]]] {
        assert_eq!(reason(create_table(&directory, &table("t", 1, 2), |_| Ok(placed))), Reason::Internal);
    }
    let refuse = |_: &[ShardId]| Err(Error::new(Reason::NotEnoughNodes, "too few"));
    assert_eq!(reason(create_table(&directory, &table("t", 1, 2), refuse)), Reason::NotEnoughNodes);
}

#[test]
fn all_initial_nodes_compute_the_same_descriptor_for_shard_0() {
    let nodes: Vec<NodeRow> = [4, 2, 7, 1, 9, 3].map(|id| node(id, id)).to_vec();
    let shard = system_shard(&nodes);
    let mut turned = nodes.clone();
    turned.rotate_left(3);
    assert_eq!(system_shard(&turned), shard);
    assert_eq!(shard.founders.len(), SYSTEM_VOTERS_MAX);
    assert_eq!(shard.replica_on(NodeId(9)).map(|replica| replica.role), Some(ReplicaRole::Learner));
    let write = bootstrap_cluster(ClusterId(1), 0, &nodes).expect("a cluster");
    let rows: BTreeMap<Bytes, Bytes> = rows_of(&write).collect();
    let key = RowKey::Shard(TableId::SYSTEM, ShardId::SYSTEM).encode();
    let written: ShardDescriptor = serde_json::from_slice(&rows[&key]).expect("a shard");
    assert_eq!(written, shard);
    let cluster: ClusterRow = serde_json::from_slice(&rows[&RowKey::Cluster.encode()]).expect("a cluster");
    assert_eq!(cluster.id, ClusterId(1));
}

#[test]
fn the_largest_table_is_created_by_one_write_and_dropped_in_bounded_steps() {
    let mut model = founded(100);
    let request = table("wide", SHARDS_MAX as u32, 3);
    let directory = model.directory();
    let creation = create_table(&directory, &request, around(&directory, 3)).expect("a table");
    let bytes: usize = rows_of(&creation.write).map(|(key, value)| key.len() + value.len()).sum();
    assert!(bytes < crate::types::Limits::default().batch_bytes_max, "{bytes}");
    model.write(&creation.write).expect("written");
    assert_eq!(model.directory().table_by_name("wide").expect("offered").shards.len(), SHARDS_MAX);

    let (id, write) = drop_table(&model.directory(), "wide").expect("dropped");
    model.write(&write).expect("written");
    let mut steps = 0;
    while model.directory().descriptor(id).is_some() {
        let write = finish_drop(&model.directory(), id).expect("a step");
        assert!(write.conditions.len() + write.operations.len() <= CHANGE_MAX);
        model.write(&write).expect("written");
        steps += 1;
    }
    assert_eq!(steps, SHARDS_MAX / REMOVALS_MAX);
    let directory = model.directory();
    assert_eq!(directory.shards_of(id).count(), 0);
    assert!(creation.shards.iter().all(|shard| directory.was_dropped(shard.id)));
}

#[test]
fn replicas_of_a_wiped_node_are_replaced_in_bounded_steps() {
    let mut model = founded(1);
    for name in ["one", "two"] {
        let directory = model.directory();
        let request = table(name, SHARDS_MAX as u32, 1);
        let creation = create_table(&directory, &request, around(&directory, 1)).expect("a table");
        model.write(&creation.write).expect("written");
    }
    let before = model.directory();
    model.write(&replace_incarnation(&before, &node(1, 101)).expect("back")).expect("written");
    assert_eq!(model.directory().shard(ShardId::SYSTEM).expect("shard 0").replicas[0].incarnation, Incarnation(101));
    let mut steps = 1;
    while let Some(write) = replace_stale_replicas(&model.directory(), NodeId(1)).expect("a step") {
        assert!(write.conditions.len() + write.operations.len() <= CHANGE_MAX);
        model.write(&write).expect("written");
        steps += 1;
    }
    assert_eq!(steps, (2 * SHARDS_MAX + 1).div_ceil(REPLACEMENTS_MAX));
    let after = model.directory();
    assert_eq!(after.stale_replicas().count(), 0);
    for shard in after.shards() {
        let former = before.shard(shard.id).expect("known");
        assert_eq!(shard.founders, former.founders, "the initial members stay recorded");
        assert!(!former.founders.contains(&shard.replicas[0].id), "a new replica under a new id");
        assert_eq!(shard.replicas[0].role, ReplicaRole::Voter);
    }
}

/// A change that a controller may request.
#[derive(Clone, Debug)]
enum ChangeRequest {
    Join(u64, u64),
    Wipe(u64, u64),
    ReplaceStale(u64),
    Create(u8, u32),
    Drop(u8),
    Finish(u32),
    Replace(u64, u64, u64),
}

impl ChangeRequest {
    fn build(&self, directory: &Directory) -> Result<Option<Write>> {
        match *self {
            ChangeRequest::Join(id, incarnation) => join_node(directory, &node(id, incarnation)),
            ChangeRequest::Wipe(id, incarnation) => replace_incarnation(directory, &node(id, incarnation)).map(Some),
            ChangeRequest::ReplaceStale(id) => replace_stale_replicas(directory, NodeId(id)),
            ChangeRequest::Create(name, shards) => {
                let request = table(&format!("t{name}"), shards, 1);
                create_table(directory, &request, around(directory, 1)).map(|creation| Some(creation.write))
            }
            ChangeRequest::Drop(name) => drop_table(directory, &format!("t{name}")).map(|(_, write)| Some(write)),
            ChangeRequest::Finish(id) => finish_drop(directory, TableId(id)).map(Some),
            ChangeRequest::Replace(shard, replica, to) => {
                move_replica(directory, ShardId(shard), ReplicaId(replica), NodeId(to)).map(|(_, write)| Some(write))
            }
        }
    }
}

fn change_requests() -> impl Strategy<Value = ChangeRequest> {
    prop_oneof![
        (1u64..8, 1u64..4).prop_map(|(id, incarnation)| ChangeRequest::Join(id, incarnation)),
        (1u64..8, 1u64..4).prop_map(|(id, incarnation)| ChangeRequest::Wipe(id, incarnation)),
        (1u64..8).prop_map(ChangeRequest::ReplaceStale),
        (0u8..3, 1u32..4).prop_map(|(name, shards)| ChangeRequest::Create(name, shards)),
        (0u8..3).prop_map(ChangeRequest::Drop),
        (1u32..4).prop_map(ChangeRequest::Finish),
        (0u64..6, 1u64..12, 1u64..8).prop_map(|(shard, replica, to)| ChangeRequest::Replace(shard, replica, to)),
    ]
}

/// Checks that no replica id was allocated twice and that no shard has two replicas on one node.
fn check(directory: &Directory, ever: &mut BTreeMap<ReplicaId, (ShardId, NodeId, Incarnation)>) {
    for shard in directory.shards() {
        for replica in &shard.replicas {
            let place = (shard.id, replica.node, replica.incarnation);
            let known = *ever.entry(replica.id).or_insert(place);
            assert_eq!(known, place, "{} was allocated twice", replica.id);
            assert_eq!(shard.replica_on(replica.node), Some(replica), "two replicas of {} on one node", shard.id);
            assert!(replica.id.0 < directory.next_id(Counter::Replica));
        }
        assert!(shard.id.0 < directory.next_id(Counter::Shard));
    }
}

proptest! {
    #[test]
    fn catalog_ids_are_never_reused_and_the_catalog_cache_matches_the_catalog(list in vec(change_requests(), 1..40)) {
        let mut model = founded(3);
        let mut followed = model.directory();
        let mut ever = BTreeMap::new();
        for request in list {
            let Ok(Some(write)) = request.build(&followed) else { continue };
            // There is no other writer, so a change computed from the newest directory takes effect.
            let changes = model.write(&write).expect("the conditions hold");
            followed = followed.apply(changes)?;
            check(&followed, &mut ever);
            prop_assert!(followed == model.directory());
        }
    }

    #[test]
    fn only_one_of_two_concurrent_changes_to_a_catalog_row_takes_effect(
        before in vec(change_requests(), 0..12), one in change_requests(), two in change_requests(),
    ) {
        let mut model = founded(3);
        for request in before {
            if let Ok(Some(write)) = request.build(&model.directory()) {
                model.write(&write).expect("the conditions hold");
            }
        }
        let picture = model.directory();
        if let (Ok(Some(one)), Ok(Some(two))) = (one.build(&picture), two.build(&picture)) {
            let touched = |write: &Write| -> Vec<Bytes> { write.operations.iter().map(|operation| operation.key.clone()).collect() };
            let rivals = touched(&one).iter().any(|key| touched(&two).contains(key));
            model.write(&one).expect("the first wins");
            let second = model.write(&two).is_some();
            prop_assert!(!(rivals && second), "both changes of one row took effect");
            check(&model.directory(), &mut BTreeMap::new());
            // If both changes take effect, the second one must not have placed a replica on a data directory that the
            // first one replaced.
            if second {
                let stale = model.directory().stale_replicas().count();
                prop_assert!(stale <= picture.stale_replicas().count(), "a replica on a lost data directory");
            }
        }
    }
}

#[test]
fn tables_exchange_their_names_in_one_write_and_views_keep_their_sources() {
    let mut model = founded(1);
    let create = |model: &mut Model, request: NewTable| {
        let directory = model.directory();
        let created = create_table(&directory, &request, around(&directory, 1)).expect("a table");
        model.write(&created.write).expect("applied");
        created.table.id
    };
    let a = create(&mut model, table("a", 1, 1));
    let b = create(&mut model, table("b", 1, 1));
    let definition = |name: &str, first: &str, second: &str| {
        serde_json::json!({"name": name, "sources": [{"table": first}, {"table": second}]}).to_string()
    };
    let [v, _] = ["v", "w"].map(|name| {
        let definition = definition(name, "a", "b");
        let view = crate::types::ViewDescriptor { definition, sources: vec![a, b], ..Default::default() };
        create(&mut model, NewTable { view: Some(view), ..table(name, 1, 1) })
    });
    let rename = |model: &Model, tables: &[(&str, crate::types::TableId, &str)]| {
        let tables = tables.iter().map(|&(name, id, new)| Renaming {
            name: name.into(),
            id,
            new_name: new.into(),
            restart_history: false,
            set: None,
        });
        rename_tables(&model.directory(), &tables.collect::<Vec<_>>())
    };
    assert_eq!(reason(rename(&model, &[("a", a, "b")])), Reason::TableExists);
    assert_eq!(reason(rename(&model, &[("a", b, "c")])), Reason::UnknownTable, "another table has the name");
    assert_eq!(reason(rename(&model, &[("a", a, "c"), ("b", b, "c")])), Reason::InvalidRequest);
    assert_eq!(reason(rename(&model, &[("a", a, "c"), ("a", a, "d")])), Reason::InvalidRequest);
    assert_eq!(reason(rename(&model, &[("a", a, "b"), ("b", b, "b")])), Reason::TableExists);
    assert_eq!(rename(&model, &[("a", a, "a")]), Ok(None));

    let write = rename(&model, &[("a", a, "b"), ("b", b, "a"), ("v", v, "x")]).expect("possible").expect("a write");
    model.write(&write).expect("applied");
    assert!(model.write(&write).is_none(), "it takes effect once");
    let directory = model.directory();
    assert_eq!(["a", "b", "v", "x"].map(|name| directory.named(name)), [Some(b), Some(a), None, Some(v)]);
    for name in ["x", "w"] {
        let view = view_named(&directory, name).expect("a view").descriptor.view.clone().expect("a view");
        assert_eq!((view.definition, view.sources), (definition(name, "b", "a"), vec![a, b]));
    }
}

#[test]
fn table_ids_continue_after_a_recovery_has_set_their_counter_beyond_the_reserved_ones() {
    let mut model = founded(1);
    let directory = model.directory();
    let mut draft = Draft::new(&directory);
    draft.counters.insert(Counter::Table, u64::from(TableId::CARRIERS.0) + 1);
    model.write(&draft.finish().expect("a write")).expect("written");
    let ids = ["a", "b"].map(|name| {
        let directory = model.directory();
        let created = create_table(&directory, &table(name, 1, 1), around(&directory, 1)).expect("an id is free");
        model.write(&created.write).expect("written");
        created.table.id.0
    });
    assert_eq!(ids, [1 << 31, (1 << 31) + 1]);
}
