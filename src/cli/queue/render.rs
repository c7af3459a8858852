//! Formats jobs and the counts of queues.

use serde_json::{Value, json};
use trivet_client::queue::{Counts, Job, State};

use crate::common::{text, time};
use crate::render::Table;

/// A table shows this many characters of a body. JSON contains all of it.
const BODY_WIDTH: usize = 60;
/// The priority follows the due time.
const PRIORITY_COLUMN: usize = 3;

/// Jobs as a table. It has a column for the priority only if a job has one.
pub fn jobs(jobs: &[Job]) -> String {
    let has_priorities = jobs.iter().any(|job| job.priority > 0);
    let mut columns = vec!["key", "state", "due", "attempts", "token", "body", "error"];
    if has_priorities {
        columns.insert(PRIORITY_COLUMN, "priority");
    }

    let mut table = Table::new(&columns);
    for job in jobs {
        let mut cells = vec![
            text::show(job.key.as_bytes()),
            job.state.as_str().to_owned(),
            match job.state {
                State::Waiting | State::Leased => time::show_time_ms(job.due_ms),
                State::Dead => format!("since {}", time::show_time_ms(job.due_ms)),
                State::Done | State::Cancelled => "-".to_owned(),
            },
            format!("{}/{}", job.attempts, job.attempts_max),
            if job.token == 0 { "-".to_owned() } else { job.token.to_string() },
            text::show_within(&job.body, Some(BODY_WIDTH)),
            text::show(job.error.as_bytes()),
        ];
        if has_priorities {
            cells.insert(PRIORITY_COLUMN, job.priority.to_string());
        }
        table.row(cells);
    }
    table.render()
}

/// A job as JSON.
pub fn job_json(job: &Job) -> Value {
    let mut value = json!({
        "key": job.key,
        "state": job.state.as_str(),
        "due_ms": job.due_ms,
        "attempts": job.attempts,
        "attempts_max": job.attempts_max,
        "priority": job.priority,
        "token": job.token.to_string(),
        "error": job.error,
    });
    text::insert(value.as_object_mut().expect("made as an object"), "body", &job.body);
    value
}

/// The counts of queues as a table.
pub fn counts(queues: &[(String, Counts)]) -> String {
    let mut table = Table::new(&["queue", "ready", "leased", "delayed", "dead", "oldest"]);
    for (name, counts) in queues {
        let mut cells = vec![name.clone()];
        cells.extend([counts.ready, counts.leased, counts.delayed, counts.dead].map(|jobs| jobs.to_string()));
        cells.push(if counts.ready == 0 {
            "-".into()
        } else {
            time::show_duration_ms(counts.oldest.as_secs() * 1_000)
        });
        table.row(cells);
    }
    table.render()
}

/// The counts of a queue as JSON.
pub fn counts_json(name: &str, counts: &Counts) -> Value {
    let Counts { ready, leased, delayed, dead, oldest, .. } = counts;
    let oldest_ms = oldest.as_millis() as u64;
    json!({"queue": name, "ready": ready, "leased": leased, "delayed": delayed, "dead": dead, "oldest_ms": oldest_ms})
}
