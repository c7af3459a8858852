//! Two runners race for one folder. They are dropped at any await, and their requests fail, arrive late or get no
//! answer. A seed determines all of it.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use object_store::{PutMode, PutPayload};
use parking_lot::Mutex;
use trivet_base::runtime::{random_u64, simulation, spawn};

use super::*;
use crate::sink::files::FileSink;
use crate::sink::manifest::Manifest;
use crate::sink::store::Store;

const SEEDS: u64 = 60;
const RECORDS: u64 = 40;

type Files = BTreeMap<String, Vec<u8>>;

#[derive(Clone, Default)]
struct Model(Arc<Mutex<Files>>);

fn below(bound: u64) -> u64 {
    random_u64() % bound
}

async fn delay() {
    sleep(Duration::from_millis(1 << below(9))).await;
}

impl Model {
    async fn request<T: Send + 'static>(
        &self,
        run: impl FnOnce(&mut Files) -> T + Send + 'static,
    ) -> Result<T, String> {
        let files = self.0.clone();
        let task = spawn(async move {
            delay().await;
            let answer = (below(8) > 0).then(|| run(&mut files.lock()));
            delay().await;
            answer.ok_or_else(|| "failed".to_owned())
        });
        if below(6) == 0 { Err("no answer".into()) } else { task.await.unwrap() }
    }
}

impl Store for Model {
    async fn put(&self, name: &str, content: PutPayload, mode: PutMode) -> Result<bool, String> {
        let name = name.to_owned();
        let put = move |files: &mut Files| {
            let is_free = mode == PutMode::Overwrite || !files.contains_key(&name);
            files.extend(is_free.then(|| (name, Bytes::from(content).into())));
            is_free
        };
        self.request(put).await
    }

    async fn manifest(&self, first: u64) -> Result<Option<Vec<u8>>, String> {
        self.request(move |files| files.get(&Manifest::name(first)).cloned()).await
    }

    async fn newest(&self, from: u64, _: usize) -> Result<Option<u64>, String> {
        self.request(move |files| numbers(files).filter(|number| *number >= from).max()).await
    }

    async fn remove(&self, name: &str) -> Result<(), String> {
        let name = name.to_owned();
        self.request(move |files| drop(files.remove(&name))).await
    }
}

fn numbers(files: &Files) -> impl Iterator<Item = u64> {
    files.keys().filter_map(|name| Manifest::number(name))
}

/// The life of one sink. It does not save every delivered position.
async fn live(model: &Model, saved: &mut u64) -> Result<(), Failure> {
    let mut sink = FileSink::new(model.clone(), context());
    sink.bytes_max = 1 + below(400);
    let mut next = sink.resume(at(*saved)).await?.records;
    while *saved < RECORDS {
        let records = rows(next..next + below(4), 1);
        next += records.len() as u64;
        if sink.send(&records, &at(next)).await? != Sent::Buffered && below(3) > 0 {
            *saved = next;
        }
    }
    Ok(())
}

/// Restarts the sink until all records are saved. Returns the saved position, how often the test cancelled the sink,
/// and how often another runner wrote a manifest first.
async fn runner(model: &Model) -> [u64; 3] {
    let mut saved = 0;
    let mut drops = 0;
    let mut races = 0;
    while saved < RECORDS {
        let mut life = Box::pin(live(model, &mut saved));
        let mut polls = 0..below(60);
        match poll_fn(|cx| polls.next().map_or(Poll::Ready(None), |_| life.as_mut().poll(cx).map(Some))).await {
            None => drops += 1,
            Some(Err(Failure { stops: false, .. })) => races += 1,
            Some(ended) => ended.unwrap(),
        }
        assert!(drops + races < 10_000, "the runner makes no progress");
    }
    [saved, drops, races]
}

#[tokio::test(start_paused = true)]
async fn racing_sinks_publish_each_record_exactly_once() {
    let mut drops = 0;
    let mut races = 0;
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let _world = simulation::enter(simulation::Settings { seed, wall_ms: 0, put_off_per_mille: 100 });
        let model = Model::default();
        let (one, other) = tokio::join!(runner(&model), runner(&model));
        // Late requests arrive during this simulated time.
        sleep(Duration::from_secs(10)).await;
        assert!(consume(|name| model.0.lock().remove(name)) >= one[0].max(other[0]));
        assert_eq!(numbers(&model.0.lock()).next(), None, "every manifest is part of the chain");
        drops = drops + one[1] + other[1];
        races = races + one[2] + other[2];
    }
    assert!(drops > SEEDS && races > SEEDS, "{drops} drops, {races} lost races");
}
