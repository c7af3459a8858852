//! The measuring loop: runs the workers, and reads the resource usage at both ends of the window.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Clock, sleep_until, spawn};
use trivet_client::Client;

use super::pace::LoadSchedule;
use super::processes::{ProcessUsage, cpu_between, usage};
use super::record::{InWindow, Recorder, Stall};
use super::report::{BenchReport, RunSettings, Servers};
use super::target::BenchTarget;
use super::workload::{Kind, SeededRandom, Workload};
use super::{Args, view};
use trivet_cli::common::exit::{Ended, Stop};
use trivet_cli::common::global::Global;

/// State that all workers of a run share.
pub(super) struct MeasuredRun {
    pub(super) pace: LoadSchedule,
    pub(super) workload: Arc<Workload>,
    stall: Stall,
    /// One recorder per thread, so that workers rarely wait for a lock.
    recorders: Vec<Mutex<Recorder>>,
}

/// Runs the workers, and reports the measured window. `view_probe` names a view whose staleness is measured too.
pub(super) async fn measure(
    name: String,
    args: &Args,
    global: &Global,
    settings: RunSettings,
    workload: Arc<Workload>,
    targets: &[BenchTarget],
    view_probe: Option<(Client, String)>,
) -> Ended<BenchReport> {
    let pids: Vec<u32> = args.pids.clone();
    for pid in &pids {
        usage(*pid).map_err(Stop::error)?;
    }

    let clock = Clock::system();
    let shared = Arc::new(MeasuredRun {
        pace: LoadSchedule::new(clock.clone(), args.warm_up, args.length(), args.rate, global.deadline),
        workload,
        stall: Stall::default(),
        recorders: (0..args.threads()).map(|_| Mutex::default()).collect(),
    });

    let worker_of = |number: usize| {
        let numbers = SeededRandom::new(args.seed.wrapping_add((number as u64 + 1) << 32));
        spawn(work(shared.clone(), targets[number % targets.len()].clone(), numbers, number))
    };
    let workers: Vec<_> = (0..args.concurrency as usize).map(worker_of).collect();

    let view_probe = view_probe.map(|(client, view)| {
        let shared = shared.clone();
        let source = args.table.clone();
        spawn(async move { view::measure_lag(&shared, &client, &source, &view).await })
    });

    let pace = &shared.pace;
    sleep_until(pace.measured_from()).await;
    shared.stall.begin(pace.measured_from() - pace.start());
    let servers_before = read_all(&pids);
    let own_before = read_all(&[std::process::id()]);

    // A window of fixed length ends while calls are still in flight. Their cost must not count.
    let mut after = None;
    let mut ended = None;
    if let Some(end) = pace.end() {
        sleep_until(end).await;
        shared.stall.acknowledged(end - pace.start());
        after = Some((read_all(&pids), read_all(&[std::process::id()])));
        ended = Some(end);
    }

    for worker in workers {
        worker.await.map_err(|error| Stop::error(format!("a worker failed: {error}")))?;
    }
    let view = match view_probe {
        Some(view_probe) => {
            Some(view_probe.await.map_err(|error| Stop::error(format!("measuring the view failed: {error}")))??)
        }
        None => None,
    };
    let ended = ended.unwrap_or_else(|| clock.now());
    let (servers_after, own_after) = after.unwrap_or_else(|| (read_all(&pids), read_all(&[std::process::id()])));

    let window = ended - pace.measured_from();
    let mut recorder = Recorder::default();
    for part in &shared.recorders {
        recorder.merge(&part.lock());
    }
    recorder.note_not_started(pace.not_started());
    let (by_operation, all) = recorder.figures(window);

    let servers = match (servers_before, servers_after) {
        (Some(before), Some(after)) if !pids.is_empty() => Some(servers(&before, after, all.ops, window)),
        _ => None,
    };
    let client_cpu = own_before.zip(own_after).map(|(before, after)| cpu_between(&before, &after)).unwrap_or_default();

    Ok(BenchReport {
        target: name,
        settings,
        window_s: window.as_secs_f64(),
        all,
        by_operation,
        errors: recorder.errors(),
        longest_stall_ms: shared.stall.longest().as_micros() as f64 / 1e3,
        servers,
        view,
        client_cpu_s: client_cpu.as_secs_f64(),
    })
}

/// Reads the resource usage of all given processes. Returns `None` if a process no longer runs, because the total would
/// be wrong without it.
fn read_all(pids: &[u32]) -> Option<Vec<ProcessUsage>> {
    pids.iter().map(|pid| usage(*pid).ok()).collect()
}

fn servers(before: &[ProcessUsage], after: Vec<ProcessUsage>, ops: u64, window: Duration) -> Servers {
    let cpu_s = cpu_between(before, &after).as_secs_f64();
    Servers {
        cpu_s,
        cores: (cpu_s / window.as_secs_f64() * 1e3).round() / 1e3,
        ops_per_cpu_s: if cpu_s > 0.0 { (ops as f64 / cpu_s).round() } else { 0.0 },
        processes: after,
    }
}

/// The loop of one worker.
async fn work(shared: Arc<MeasuredRun>, mut target: BenchTarget, mut numbers: SeededRandom, number: usize) {
    let pace = &shared.pace;
    let recorder = &shared.recorders[number % shared.recorders.len()];
    let mut now = pace.now();

    while let Some(begin) = pace.next(now).await {
        let op = shared.workload.next(&mut numbers);
        let kind: Kind = op.kind();
        let result = target.call(op).await;
        now = pace.now();

        if result.is_ok() {
            shared.stall.acknowledged(now - pace.start());
        }
        let in_window = InWindow { begun: begin.measured, ended: pace.measures(now) };
        recorder.lock().note(kind, now - begin.at, result, in_window);
    }
}
