//! openraft's own storage test suite, on both engines.

use std::sync::Arc;

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use trivet_storage::{Engine, LogWriter};

use super::super::apply::Applier;
use super::super::log::LogStore;
use super::super::types::TypeConfig;
use super::{Base, On, SHARD, TestMachine, simulate, writer};
use crate::LogBounds;

struct Builder(On);

/// Keeps the engine and the log writer alive during a test.
struct Guard {
    _base: Base,
    writer: LogWriter,
}

impl Drop for Guard {
    fn drop(&mut self) {
        self.writer.stop();
    }
}

impl StoreBuilder<TypeConfig, LogStore, Applier, Guard> for Builder {
    async fn build(&self) -> Result<(Guard, LogStore, Applier), StorageError<TypeConfig>> {
        let base = Base::new(self.0);
        let engine: Arc<dyn Engine> = base.engine();
        let writer = writer(engine.clone());
        let log = LogStore::open(SHARD, engine.clone(), writer.clone(), LogBounds::default()).expect("an empty log");
        // The suite applies entries that are in no log, so the state machine must not wait for the log.
        let machine = Box::new(TestMachine::open(SHARD, engine.clone()));
        let (applier, _) = Applier::open(SHARD, machine, engine, None).expect("a new machine");
        Ok((Guard { _base: base, writer }, log, applier))
    }
}

#[tokio::test(start_paused = true)]
async fn memory_storage_passes_the_openraft_test_suite() {
    let _simulation = simulate();
    Suite::test_all(Builder(On::Memory)).await.expect("the suite passes");
}

#[tokio::test(start_paused = true)]
async fn rocksdb_storage_passes_the_openraft_test_suite() {
    let _simulation = simulate();
    Suite::test_all(Builder(On::Rocks)).await.expect("the suite passes");
}
