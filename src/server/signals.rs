//! Runs a node as a process: starts the runtime, and stops the node on a signal. A node that must replace its store
//! stops and starts again in the same process.

use std::io::{self, Write};
use std::time::Duration;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{Signal, SignalKind, signal};
use trivet_base::runtime::error_log;

use super::config::memory;
use super::links::RunnerSupervisor;
use super::{Config, Error, Flags, Running, damaged_store, load, print, running};
use crate::ops::logs;
use crate::service::descriptors::{self, DESCRIPTORS_MIN};

/// The exit code of a process ended by a second signal.
const SECOND_SIGNAL_EXIT: i32 = 1;
/// How long a stopped node waits for its blocking threads. One may hang on an audit log that is a full pipe.
const THREADS_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs `trivet serve`: reads the configuration and runs a node on a new runtime. Returns when a signal has stopped the
/// node, or when the node cannot continue. With `--check-config`, only prints the effective configuration.
///
/// With `links.connections`, it starts the binary of this process again, with the arguments of `trivet link run`.
pub fn serve(flags: &Flags) -> Result<(), Error> {
    let config = load(flags, &|name| std::env::var_os(name))?;
    let memory_warning = memory::warning(&config, memory::available());

    if flags.check_config {
        config.security(&trivet_base::runtime::Clock::system())?;
        for warning in memory_warning.into_iter().chain(config.links.check_files().err()) {
            let _ = writeln!(io::stderr(), "warning: {warning}");
        }
        return match io::stdout().write_all(print(&config).as_bytes()) {
            Err(source) if source.kind() != io::ErrorKind::BrokenPipe => {
                Err(Error::System { what: "the configuration cannot be printed".into(), source })
            }
            _ => Ok(()),
        };
    }

    // The level was checked with the configuration, so this cannot fail.
    let _ = logs::install(&config.log.level, config.log.format);
    if let Some(warning) = memory_warning {
        tracing::warn!("{warning}");
    }

    raise_descriptor_limit();
    check_descriptor_limit()?;

    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(config.workers(cores))
        .thread_name("trivet")
        .enable_all()
        .build()
        .map_err(|source| Error::System { what: "the runtime cannot start".into(), source })?;

    logs::start_queue();
    let ended = runtime.block_on(run_with(config, Running::start_link_runner));
    runtime.shutdown_timeout(THREADS_TIMEOUT);
    error_log::flush();
    ended
}

/// Runs a node until SIGTERM or SIGINT stops it, or until it cannot continue. It starts no link runner.
pub async fn run(config: Config) -> Result<(), Error> {
    run_with(config, |_| None).await
}

async fn run_with(config: Config, start_runner: fn(&Running) -> Option<RunnerSupervisor>) -> Result<(), Error> {
    let system = |source| Error::System { what: "signals cannot be received".into(), source };
    let mut signals = Signals::new().map_err(system)?;
    let mut may_replace_store = config.checks.replicas_percent > 0;

    loop {
        let start = async {
            if may_replace_store {
                damaged_store::replace_if_permitted(&config).await?;
            }
            running::start(config.clone()).await
        };
        let running = tokio::select! {
            running = start => running?,
            name = signals.next() => {
                tracing::info!(signal = name, "stopped while starting");
                return Ok(());
            }
        };

        let runner = start_runner(&running);
        match serve_and_stop(&config, running, runner, &mut signals).await {
            StopCause::Signal => {
                tracing::info!("stopped");
                return Ok(());
            }
            StopCause::Failure(error) => return Err(Error::Node(error)),
            StopCause::DamagedStore => may_replace_store = true,
        }
    }
}

/// Why a node has stopped.
enum StopCause {
    Signal,
    Failure(trivet_base::types::Error),
    DamagedStore,
}

async fn serve_and_stop(
    config: &Config,
    running: Running,
    runner: Option<RunnerSupervisor>,
    signals: &mut Signals,
) -> StopCause {
    let on_signal = |name: &str| {
        tracing::info!(signal = name, "stopping; a second signal ends the process at once");
        StopCause::Signal
    };

    let mut fatal = running.node().fatal();
    let mut end = tokio::select! {
        name = signals.next() => on_signal(name),
        Ok(error) = fatal.wait_for(Option::is_some) => error.clone().map_or(StopCause::Signal, StopCause::Failure),
        () = damaged_store::must_be_replaced(&config.data, running.node()) => {
            tracing::warn!("stopping to replace the damaged store");
            StopCause::DamagedStore
        }
    };

    let mut stop = std::pin::pin!(async {
        // The runner may need this node to save its positions and release its leases.
        if let Some(runner) = runner {
            runner.stop().await;
        }
        running.stop().await;
    });

    loop {
        let name = tokio::select! {
            () = &mut stop => return end,
            name = signals.next() => name,
        };
        // The node may take long to stop. A second signal shows that the operator does not want to wait.
        if !matches!(end, StopCause::DamagedStore) {
            tracing::warn!(signal = name, "received a second signal: the process ends at once");
            error_log::flush();
            std::process::exit(SECOND_SIGNAL_EXIT);
        }
        end = on_signal(name);
    }
}

struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    fn new() -> io::Result<Signals> {
        Ok(Signals { terminate: signal(SignalKind::terminate())?, interrupt: signal(SignalKind::interrupt())? })
    }

    async fn next(&mut self) -> &'static str {
        tokio::select! {
            _ = self.terminate.recv() => "SIGTERM",
            _ = self.interrupt.recv() => "SIGINT",
        }
    }
}

/// Raises the limit of open files to the maximum. Every connection and every table file needs a descriptor, and the
/// default is low only because programs that use select(2) need a low limit.
fn raise_descriptor_limit() {
    let limit = getrlimit(Resource::Nofile);
    if limit.current != limit.maximum
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum })
    {
        tracing::warn!(%error, "the limit of open files cannot be raised and stays at {}", limit.current.unwrap_or(u64::MAX));
    }
}

/// Refuses a limit of open files at which clients could take the descriptors that the storage needs.
fn check_descriptor_limit() -> Result<(), Error> {
    let limit = descriptors::limit();
    if limit >= DESCRIPTORS_MIN {
        return Ok(());
    }

    let what = format!("the limit of open files is {limit}, but a node needs {DESCRIPTORS_MIN}");
    Err(Error::System {
        what,
        source: io::Error::other("raise it with `ulimit -n`, or with LimitNOFILE under systemd"),
    })
}
