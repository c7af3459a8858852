//! Compiles the definition of a view for its edition, and runs all work on definitions and documents away from the
//! threads that serve calls.
//!
//! Users write the definitions and the documents, so that work can take seconds. It runs on at most [`THREADS_MAX`]
//! threads. One view gets at most half of them, and returns a thread after [`SLICE`], so the others keep going.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Clock, Pool, simulation};
use trivet_base::types::{Edition, Error, Result};
use trivet_projection::{Definition, Projector, StepInput, ViewPlan};

/// Maximum number of threads that work on definitions and documents.
const THREADS_MAX: usize = 8;
/// After this time, work on documents returns its thread at the end of the current document.
const SLICE: Duration = Duration::from_millis(20);

static THREADS: Pool = Pool::new(THREADS_MAX);
/// The compiled definitions that are in use, by text, edition and whether the view has cuts. All workers and
/// comparisons of a view share one.
static IN_USE: Mutex<BTreeMap<(String, Edition, bool), Weak<CompiledView>>> = Mutex::new(BTreeMap::new());

/// Runs work that parses or compiles a definition on one of the threads for views.
pub async fn on_view_thread<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let cancelled =
        || Error::internal("work on a view did not finish: the node is stopping or has failed; see its log");
    THREADS.run(work).await.ok_or_else(cancelled)?
}

/// The definition of a view, compiled for its edition.
#[derive(Clone)]
pub struct CompiledView {
    pub definition: Definition,
    pub edition: Edition,
    pub projector: Projector,
    /// Only for a view with cuts: its steps, and the inputs of the projector.
    plan: Option<Arc<ViewPlan>>,
    pub inputs: Option<Vec<StepInput>>,
    /// The view's share of the threads.
    threads: Arc<Semaphore>,
}

impl CompiledView {
    /// Compiles the definition of a view, unless it is in use already.
    pub async fn for_view(entry: &TableEntry) -> Result<Arc<CompiledView>> {
        entry.descriptor.check_not_retired()?;
        let view = entry.descriptor.view.as_ref();
        let view = view.ok_or_else(|| Error::invalid(format!("{} is a table, not a view", entry.descriptor.name)))?;
        let key = (view.definition.clone(), view.edition, view.has_cuts());
        on_view_thread(move || CompiledView::shared(key)).await
    }

    fn shared(key: (String, Edition, bool)) -> Result<Arc<CompiledView>> {
        if let Some(known) = IN_USE.lock().get(&key).and_then(Weak::upgrade) {
            return Ok(known);
        }

        // Compiling can take long, so the lock is not held meanwhile.
        let &(ref text, edition, has_cuts) = &key;
        let mut definition = Definition::parse_without_expressions(text)?;
        definition.whole_transactions = Some(has_cuts || definition.demands_cuts());
        let plan =
            definition.demands_cuts().then(|| ViewPlan::compile(&definition, edition).map(Arc::new)).transpose()?;
        let main = plan.as_ref().map(|plan| &plan.steps[plan.main]);
        let projector =
            main.map_or_else(|| Projector::compile(&definition, edition), |main| Ok(main.projector.clone()))?;
        let inputs = main.map(|main| main.inputs.clone());

        let threads = Arc::new(Semaphore::new(THREADS_MAX / 2));
        let compiled = Arc::new(CompiledView { definition, edition, projector, plan, inputs, threads });

        let mut in_use = IN_USE.lock();
        in_use.retain(|_, known| known.strong_count() > 0);
        // Another thread may have compiled the same definition meanwhile.
        Ok(in_use.entry(key).or_insert_with(|| Arc::downgrade(&compiled)).upgrade().unwrap_or(compiled))
    }

    /// The plan of a view with cuts.
    pub fn plan(&self) -> Result<&Arc<ViewPlan>> {
        self.plan.as_ref().ok_or_else(|| Error::internal("a view without cuts has no rounds"))
    }

    /// One copy for each step, with that step's projector and inputs. A view without cuts is its only step.
    pub fn steps(&self) -> Vec<CompiledView> {
        let Some(plan) = &self.plan else { return vec![self.clone()] };
        let steps = plan.steps.iter().cloned();
        steps
            .map(|step| CompiledView { projector: step.projector, inputs: Some(step.inputs), ..self.clone() })
            .collect()
    }

    /// Calls `step` on the threads for views until it returns false, and returns the state. If the future is dropped,
    /// the work ends with the current slice.
    pub async fn repeat<S, F>(&self, clock: &Clock, mut state: S, mut step: F) -> Result<S>
    where
        S: Send + 'static,
        F: FnMut(&mut S) -> Result<bool> + Send + 'static,
    {
        loop {
            // The nodes of a simulation must not wait for those of another simulation.
            let permit = if simulation::active() { None } else { self.threads.clone().acquire_owned().await.ok() };
            let clock = clock.clone();
            let slice = on_view_thread(move || {
                let _permit = permit;
                let until = clock.now() + SLICE;
                let mut has_more = step(&mut state)?;
                while has_more && clock.now() < until {
                    has_more = step(&mut state)?;
                }
                Ok((state, step, has_more))
            });

            let has_more;
            (state, step, has_more) = slice.await?;
            if !has_more {
                return Ok(state);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt;

    use super::*;

    fn compiled(name: &str) -> Arc<CompiledView> {
        let text = format!("name = '{name}'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'user'");
        CompiledView::shared((text, Edition::Current, false)).expect("a definition")
    }

    /// The test has one thread, as a small node has for its calls.
    #[tokio::test]
    async fn a_view_whose_work_hangs_blocks_neither_the_caller_nor_other_views() {
        let clock = Clock::system();
        let slow = compiled("slow");
        assert!(Arc::ptr_eq(&slow, &compiled("slow")));
        let mut releases = Vec::new();
        for _ in 0..2 * THREADS_MAX {
            let (release, released) = mpsc::channel::<()>();
            // The caller gives up, as a comparison does at its deadline.
            assert!(slow.repeat(&clock, (), move |_| Ok(released.recv().is_ok())).now_or_never().is_none());
            releases.push(release);
        }
        let count_to_three = |count: &mut u32| {
            *count += 1;
            Ok(*count < 3)
        };
        assert_eq!(compiled("other").repeat(&clock, 0, count_to_three).await, Ok(3));
    }
}
