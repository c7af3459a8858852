//! Recovery of shards that lose their quorum during a split or a merge.

use trivet_base::catalog::{Directory, RecoveryRow};
use trivet_base::types::{MergeIntent, SplitIntent};

use super::*;

const LEFT: ShardId = ShardId(1);
const RIGHT: ShardId = ShardId(2);
/// The epoch that the right shard gets when it is sealed for the merge.
const SEALED: Epoch = Epoch(2);

/// Two adjacent shards during a merge, as the catalog lists them.
fn merging(left: &[u64], right: &[u64]) -> [ShardDescriptor; 2] {
    let mut one = shard(LEFT.0, left);
    let mut other = shard(RIGHT.0, right);
    one.merge = Some(MergeIntent { right: RIGHT, sealed: SEALED });
    other.merging_into = Some(LEFT);
    [one, other]
}

/// The catalog after the recovery was written to it.
struct Catalog {
    directory: Directory,
    recovery: RecoveryRow,
}

impl Catalog {
    fn of(store: &Store, plan: &Plan) -> Catalog {
        let directory = store.collected().directory().expect("a catalog");
        let mut catalog = Catalog { directory, recovery: plan.recovery.clone() };
        let noted = change::note_recovery(&catalog.directory, &catalog.recovery).expect("it can be recorded");
        catalog.write(&noted.expect("a new change"));
        catalog
    }

    fn write(&mut self, write: &Write) {
        let version = self.directory.revision().next();
        let rows = write.operations.iter().map(|operation| match &operation.action {
            Action::Put { value, .. } => (operation.key.clone(), version, Some(value.clone())),
            _ => (operation.key.clone(), version, None),
        });
        self.directory = self.directory.apply(rows).expect("valid rows");
    }

    /// Tries to record in the shard's row that the shard continues from one replica. `epoch` is the replica's epoch.
    /// Returns whether the row changed.
    fn adopt(&mut self, shard: ShardId, epoch: u64) -> bool {
        let write = change::adopt_survivor(&self.directory, shard, Epoch(epoch)).expect("it can be recorded");
        write.inspect(|write| self.write(write)).is_some()
    }

    fn row(&self, shard: ShardId) -> &ShardDescriptor {
        self.directory.shard(shard).expect("it has a row")
    }

    /// Checks that the table's shards cover all keys from the start of LEFT to the end of RIGHT without gaps or
    /// overlaps, and that no split or merge is in progress.
    fn assert_whole(&self) {
        let rows: Vec<_> = self.directory.shards().filter(|row| row.table == TableId(1)).collect();
        assert_eq!(rows.first().expect("a shard").start, shard(LEFT.0, &[1]).start);
        assert_eq!(rows.last().expect("a shard").end, shard(RIGHT.0, &[1]).end);
        assert!(rows.windows(2).all(|pair| pair[0].end == pair[1].start), "{rows:?}");
        let still = |row: &ShardDescriptor| row.split.is_some() || row.merge.is_some() || row.merging_into.is_some();
        assert!(!rows.iter().any(|row| still(row)), "{rows:?}");
    }
}

impl Store {
    /// Changes the applied state of a replica.
    fn shape(&self, shard: ShardId, change: impl FnOnce(&mut State)) -> &Store {
        let survivor = self.survivor(shard);
        let mut state = survivor.state.expect("it has applied something");
        change(&mut state);
        let mut batch = Batch::new();
        batch.put(Family::Data, side::applied(shard), state.encode());
        self.memory.write(batch).expect("written");
        self.memory.sync().expect("synced");
        self
    }

    fn survivor(&self, shard: ShardId) -> Survivor {
        let all = Survivor::load_all(&*self.memory).expect("they can be read");
        all.into_iter().find(|survivor| survivor.record.shard == shard).expect("it is there")
    }
}

fn seal(state: &mut State) {
    state.epoch = SEALED;
    state.sealed_for = Some(LEFT);
}

fn fates(plan: &Plan) -> Vec<(u64, Fate)> {
    plan.shards.iter().map(|shard| (shard.shard.0, shard.fate)).collect()
}

#[test]
fn after_recovery_a_sealed_shard_stays_sealed_until_its_left_neighbour_aborts_the_merge() {
    let shards = merging(&[1, 2, 3], &[1, 2, 3]);
    let one = Store::new(1);
    one.add(&shards[0], &[1]).add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    assert_eq!(fates(&plan), [(0, Fate::Recovered), (1, Fate::Recovered), (2, Fate::Recovered)]);
    assert_eq!(plan.merges, [(LEFT, RIGHT)], "the plan lists the aborted merge");
    assert!(plan.recovery.shards.iter().all(|shard| !shard.released), "only the left shard can abort the merge");
    let catalog = one.collected().directory().expect("a catalog");
    apply(&*one.memory, &plan, PLANNED_MS, false).expect("applied");
    assert_eq!((one.survivor(RIGHT).end.sealed_for, one.survivor(RIGHT).end.epoch), (Some(LEFT), SEALED));
    assert_eq!(one.survivor(LEFT).end.epoch, Epoch(1), "its epoch shows the progress of the merge");

    // Before the abort, the rows of both shards must stay as they are, because the leader of the left shard needs them
    // to carry out the abort.
    let mut catalog = Catalog { directory: catalog, recovery: plan.recovery.clone() };
    let noted = change::note_recovery(&catalog.directory, &catalog.recovery).expect("it can be recorded");
    catalog.write(&noted.expect("a new change"));
    let row = catalog.directory.recovery().expect("recorded");
    assert!(row.concerns(LEFT) && row.concerns(RIGHT) && !row.concerns(ShardId(3)));
    assert!(!catalog.adopt(LEFT, 1) && !catalog.adopt(RIGHT, 2));
    let off =
        change::abandon_merge(&catalog.directory, LEFT, Epoch(1)).expect("it can be recorded").expect("a new change");
    catalog.write(&off);
    // The reported epoch of the right shard is out of date, because the report was made before the merge was aborted.
    assert!(catalog.adopt(LEFT, 2) && catalog.adopt(RIGHT, 2));
    assert_eq!((catalog.row(LEFT).epoch, catalog.row(RIGHT).epoch), (Epoch(2), Epoch(3)));
    catalog.assert_whole();
}

#[test]
fn recovery_does_not_undo_a_complete_merge() {
    let shards = merging(&[1, 2, 3], &[1, 2, 3]);
    let one = Store::new(1);
    // Node 2 lagged behind, so it still has a replica of the right shard.
    let two = Store::new(2);
    one.add(&shards[0], &[1]).catalog(&shards, &[1, 1]).shape(LEFT, |state| {
        state.end = shards[1].end.clone().into();
        state.epoch = Epoch(SEALED.0 + 1);
        state.absorbed = vec![RIGHT];
    });
    two.add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    let plan = make(&[&one, &two], &[3, 4, 5]).expect("a plan");
    assert_eq!(fates(&plan), [(0, Fate::Recovered), (1, Fate::Recovered)], "the right shard is not recovered");
    assert!(plan.merges.is_empty() && plan.recovery.gone.is_empty());
    let mut catalog = Catalog::of(&one, &plan);
    assert!(!catalog.adopt(LEFT, 3), "the merge must be recorded first");
    let done =
        change::finish_merge(&catalog.directory, LEFT, Epoch(1)).expect("it can be recorded").expect("a new change");
    catalog.write(&done);
    assert!(catalog.adopt(LEFT, 3));
    catalog.assert_whole();

    // A replica that was absorbed, but not removed because of a crash, does not count.
    one.add(&shards[1], &[1]);
    assert_eq!(one.collected().replica(RIGHT), None);
}

#[test]
fn recovery_aborts_a_merge_if_one_of_the_shards_has_no_surviving_replica() {
    // The right shard is gone. The left shard's leader aborts the merge and updates only its own shard and the catalog.
    let shards = merging(&[1, 2, 3], &[3, 4, 5]);
    let one = Store::new(1);
    one.add(&shards[0], &[1]).catalog(&shards, &[1]);
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    assert_eq!((&plan.merges, &plan.recovery.gone), (&vec![(LEFT, RIGHT)], &vec![RIGHT]));
    let catalog = Catalog::of(&one, &plan);
    assert_eq!(catalog.row(LEFT).merge, shards[0].merge);
    assert!(catalog.directory.recovery().expect("recorded").concerns(RIGHT));

    // The left shard is gone, so nothing can absorb the right one.
    let shards = merging(&[3, 4, 5], &[1, 2, 3]);
    let one = Store::new(1);
    one.add(&shards[1], &[1]).catalog(&shards, &[1]);
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    assert_eq!((&plan.merges, &plan.recovery.gone), (&vec![(LEFT, RIGHT)], &vec![LEFT]));
    let mut catalog = Catalog::of(&one, &plan);
    assert!(catalog.adopt(RIGHT, 1));
    catalog.assert_whole();

    // If the right shard is sealed, it also continues on its own.
    let one = Store::new(1);
    one.add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    let mut catalog = Catalog::of(&one, &plan);
    apply(&*one.memory, &plan, PLANNED_MS, false).expect("applied");
    let end = one.survivor(RIGHT).end;
    assert_eq!((end.sealed_for, end.epoch), (None, Epoch(SEALED.0 + 1)));
    assert!(catalog.adopt(RIGHT, 3));
    assert_eq!(catalog.row(RIGHT).epoch, Epoch(3));
    catalog.assert_whole();

    // If the right shard has a majority, its log must not be changed, so the plan is refused.
    let one = Store::new(1);
    let two = Store::new(2);
    one.add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    two.add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    assert!(refusal(make(&[&one, &two], &[3, 4, 5])).contains("s2 has its majority, but is sealed"));
}

#[test]
fn recovery_fails_if_a_shard_is_sealed_for_a_merge_that_the_catalog_does_not_contain() {
    let shards = [shard(LEFT.0, &[1, 2, 3]), shard(RIGHT.0, &[1, 2, 3])];
    let one = Store::new(1);
    one.add(&shards[0], &[1]).add(&shards[1], &[1]).catalog(&shards, &[1]).shape(RIGHT, seal);
    assert!(refusal(make(&[&one], &[2, 3, 4, 5])).contains("s2 is sealed for a merge into s1"));
}

#[test]
fn recovery_keeps_a_split_only_if_the_log_contains_it() {
    let mut parent = shard(LEFT.0, &[1, 2, 3]);
    parent.end = shard(RIGHT.0, &[1]).end;
    let child = ShardDescriptor { epoch: Epoch(2), ..shard(RIGHT.0, &[1, 2, 3]) };
    let replicas = child.replicas.clone();
    parent.split = Some(SplitIntent { at: child.start.clone(), child: RIGHT, replicas, unasked: false });
    let listed = std::slice::from_ref(&parent);

    let one = Store::new(1);
    one.add(&parent, &[1]).catalog(listed, &[1]);
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    let mut catalog = Catalog::of(&one, &plan);
    assert!(catalog.adopt(LEFT, 1));
    catalog.assert_whole();

    // The parent's log contains the split, so the child exists.
    let one = Store::new(1);
    one.add(&parent, &[1]).add(&child, &[1]).catalog(listed, &[1]).shape(LEFT, |state| {
        (state.end, state.epoch) = (child.start.clone().into(), Epoch(2));
    });
    let plan = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    assert_eq!(fates(&plan), [(0, Fate::Recovered), (1, Fate::Recovered), (2, Fate::Recovered)]);
    let mut catalog = Catalog::of(&one, &plan);
    assert!(!catalog.adopt(RIGHT, 2), "it has no row yet");
    assert!(!catalog.adopt(LEFT, 2), "the split must be recorded first");
    let done =
        change::finish_split(&catalog.directory, LEFT, Epoch(1)).expect("it can be recorded").expect("a new change");
    catalog.write(&done);
    assert!(catalog.adopt(RIGHT, 2) && catalog.adopt(LEFT, 2));
    catalog.assert_whole();
}

#[test]
fn recovery_refuses_a_replica_that_lacks_a_split_recorded_in_the_catalog() {
    let mut parent = shard(LEFT.0, &[1, 4, 5]);
    let child = shard(RIGHT.0, &[1, 2, 3]);
    parent.epoch = Epoch(2);
    let listed = [parent.clone(), ShardDescriptor { epoch: Epoch(2), ..child.clone() }];
    let before = ShardDescriptor { epoch: Epoch(1), end: child.end, ..parent };
    let one = Store::new(1);
    let two = Store::new(2);
    one.add(&before, &[1]).catalog(&listed, &[1]);
    two.add(&listed[1], &[1]).catalog(&listed, &[1]);
    let why = refusal(make(&[&one, &two], &[3, 4, 5]));
    assert!(why.contains("the replica of s1 on n1 lacks a change of its range"), "{why}");
}

#[test]
fn a_second_recovery_keeps_the_replicas_that_an_unfinished_first_recovery_chose() {
    let shards = [shard(LEFT.0, &[1, 2, 3]), shard(RIGHT.0, &[1, 2, 3])];
    let one = Store::new(1);
    one.add(&shards[0], &[1]).add(&shards[1], &[1]).catalog(&shards, &[1]);
    let first = make(&[&one], &[2, 3, 4, 5]).expect("a plan");
    apply(&*one.memory, &first, PLANNED_MS, false).expect("applied");
    // The second plan is made before the first recovery is in the catalog. Each shard consists of the one replica that
    // the first recovery kept, so all of them are healthy.
    let mut collected = one.collected();
    assert!(
        refusal(Plan::make(std::slice::from_ref(&collected), &lost(&[2, 3, 4, 5]), PLANNED_MS + 1, 7))
            .contains("nothing to")
    );
    let right = collected.replicas.iter_mut().find(|replica| replica.shard == RIGHT).expect("there");
    right.log.quorums = vec![[ReplicaId(1), ReplicaId(2)].into()];
    let lost = lost(&[2, 3, 4, 5]);
    let second = Plan::make(std::slice::from_ref(&collected), &lost, PLANNED_MS + 1, 7).expect("a plan");
    let survivor = |plan: &Plan, shard: ShardId| plan.recovery.of(shard).expect("recovered").heir.id;
    assert_eq!(survivor(&second, LEFT), survivor(&first, LEFT));
    assert_eq!(survivor(&second, ShardId::SYSTEM), survivor(&first, ShardId::SYSTEM));
    assert!(survivor(&second, RIGHT) > survivor(&first, RIGHT));
}
