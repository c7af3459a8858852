//! Takes jobs out of their schedules, and puts them back.
//!
//! A *held* job has the row `held/{L}KEY` instead of its rows `due/` and `priority/`. Its own row keeps its content.
//! Workers find jobs only through the schedules, so none takes a held job. A restore or a promotion
//! holds jobs without reading them: it replaces each row of a schedule by the row that [`held_key`] names.

use bytes::Bytes;
use trivet_base::types::{Action, Operation, Result, ScanBounds, Write};

use super::handle::Queue;
use super::head::Floor;
use super::job::{Job, NewJob};
use super::rows::{self, Lane};
use super::table::{CONFLICTS_MAX, contended};

/// The kind of the rows that mark held jobs. Their values are empty.
const HELD: &str = "held";
/// Maximum number of held jobs that are counted in one lane.
const COUNTED_MAX: usize = 4_096;
/// The kinds of the rows through which workers find jobs.
const SCHEDULES: [&str; 2] = ["due", "priority"];

/// For the key of a row of a schedule: the key of the row that holds its job. `None` for all other keys.
pub fn held_key(key: &[u8]) -> Option<Bytes> {
    indexed_job(key).filter(|_| !is_held_key(key)).map(key_of_hold)
}

/// Whether this is the key of a row that holds a job.
pub fn is_held_key(key: &[u8]) -> bool {
    key.starts_with(b"held/{")
}

/// The keys of all schedules of a queue, as bounds of scans.
pub fn schedule_bounds() -> Vec<ScanBounds> {
    SCHEDULES.into_iter().flat_map(bounds_of).collect()
}

/// The keys of all rows that hold jobs, as bounds of scans.
#[doc(hidden)]
pub fn held_bounds() -> Vec<ScanBounds> {
    bounds_of(HELD).collect()
}

/// The key of the job that a row of a schedule, or a row that holds a job, refers to.
#[doc(hidden)]
pub fn indexed_job(key: &[u8]) -> Option<&str> {
    let (kind, rest) = std::str::from_utf8(key).ok()?.split_once("/{")?;
    let (_lane, rest) = rest.split_once('}')?;
    match kind {
        HELD => Some(rest),
        "due" => rest.split_once('/').map(|(_time, job)| job),
        "priority" => rest.splitn(3, '/').nth(2),
        _ => None,
    }
}

/// The operations that store a new job as a held one.
#[doc(hidden)]
pub fn putting_held(new: NewJob, now_ms: u64) -> Result<Vec<Operation>> {
    Ok(holding(None, &new.checked(now_ms)?).operations)
}

fn key_of_hold(job: &str) -> Bytes {
    Lane::for_job(job).key(HELD, job)
}

fn bounds_of(kind: &'static str) -> impl Iterator<Item = ScanBounds> {
    Lane::all_from(0).map(move |lane| {
        let first = lane.key(kind, "");
        // No key of a job contains the byte 0xff.
        let end = [&first[..], &[0xff]].concat();
        ScanBounds::Range(Some(first), Some(end.into()))
    })
}

/// The batch that replaces `old` with the held job `new`. It writes the job's row, so a concurrent take fails.
fn holding(old: Option<&Job>, new: &Job) -> Write {
    let mut write = Write::default();
    rows::step(&mut write, old, new);

    let schedules = |operation: &Operation| operation.action != Action::Delete && held_key(&operation.key).is_some();
    write.operations.retain(|operation| !schedules(operation));
    write.operations.push(rows::put(key_of_hold(&new.key), Bytes::new()));
    write
}

impl Queue {
    /// Holds a waiting or leased job. Does nothing to any other.
    #[doc(hidden)]
    pub async fn hold(&self, key: &str) -> Result<()> {
        for _ in 0..CONFLICTS_MAX {
            let Some(job) = self.stored(key).await?.filter(|job| job.state.is_scheduled()) else { return Ok(()) };
            if self.rows.write(holding(Some(&job), &job)).await?.applied {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Stores a held job, unless a waiting or leased job has its key.
    #[doc(hidden)]
    pub async fn put_held(&self, new: NewJob) -> Result<()> {
        let new = new.checked(self.now_ms())?;
        for _ in 0..CONFLICTS_MAX {
            let old = self.stored(&new.key).await?;
            let is_present = old.as_ref().is_some_and(|job| job.state.is_scheduled());
            if is_present || self.rows.write(holding(old.as_ref(), &new)).await?.applied {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Those of these keys that no waiting, leased or held job has.
    #[doc(hidden)]
    pub async fn lacking(&self, keys: Vec<String>) -> Result<Vec<String>> {
        let found = self.rows.get_all(keys.iter().map(|key| rows::job_key(key)).collect()).await?;

        let mut lacking = Vec::new();
        for (key, row) in keys.into_iter().zip(found) {
            let job = row.map(|row| rows::decode(&key, row)).transpose()?;
            if !job.is_some_and(|job| job.state.is_scheduled()) {
                lacking.push(key);
            }
        }
        Ok(lacking)
    }

    /// The number of held jobs. It stops at [`COUNTED_MAX`] in each lane.
    #[doc(hidden)]
    pub async fn held_count(&self) -> Result<usize> {
        let mut count = 0;
        for bounds in held_bounds() {
            let request = trivet_base::types::ScanRequest { bounds, rows_max: COUNTED_MAX, ..Default::default() };
            count += self.rows.page(request).await?.body.rows.len();
        }
        Ok(count)
    }

    /// Whether the job with this key is held.
    #[doc(hidden)]
    pub async fn is_held(&self, key: &str) -> Result<bool> {
        Ok(self.rows.get(key_of_hold(key)).await?.is_some())
    }

    /// Ends the hold of a job, and schedules the job unless it has ended.
    #[doc(hidden)]
    pub async fn end_hold(&self, key: &str) -> Result<()> {
        let lane = Lane::for_job(key);
        for _ in 0..CONFLICTS_MAX {
            let mut write = Write::default();
            if let Some(job) = self.stored(key).await?.filter(|job| job.state.is_scheduled()) {
                let floor = Floor::decode(lane, self.rows.get(lane.key("floor", "")).await?.as_ref())?;
                rows::step(&mut write, Some(&job), &Job { due_ms: job.due_ms.max(floor.0), ..job.clone() });
                write.conditions.push(floor.holds(lane));
            }

            write.operations.push(Operation { key: key_of_hold(key), action: Action::Delete });
            if self.rows.write(write).await?.applied {
                return Ok(());
            }
        }
        Err(contended())
    }

    async fn stored(&self, key: &str) -> Result<Option<Job>> {
        self.rows.get(rows::job_key(key)).await?.map(|row| rows::decode(key, row)).transpose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_of_a_schedule_names_the_same_hold_and_no_other_row_names_one() {
        for name in ["o-1", "a/{b}/1/c"] {
            let job = NewJob::new(name, "").priority(3).checked(1_700_000_000_000).expect("valid");
            let mut write = Write::default();
            rows::step(&mut write, None, &job);

            let hold = key_of_hold(name);
            let named: Vec<Option<Bytes>> = write.operations.iter().map(|operation| held_key(&operation.key)).collect();
            assert_eq!(named, [None, Some(hold.clone()), None, Some(hold.clone())]);
            assert_eq!((held_key(&hold), is_held_key(&hold), indexed_job(&hold)), (None, true, Some(name)));
        }
    }
}
