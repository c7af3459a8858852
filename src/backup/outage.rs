//! Names the cause when the cluster cannot serve a backup.
//!
//! A client tries all nodes and returns the error of the last one. That is often a node that is down, while the cause
//! is that the others have no majority.

use std::time::Duration;

use trivet_client::Client;

use crate::error::BackupError;

/// How long the request for the status of the cluster may take.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of problems in a message.
const PROBLEMS_SHOWN_MAX: usize = 5;

/// Puts the problems of the cluster in front of an error that an outage can cause.
pub async fn explain(client: &Client, error: BackupError) -> BackupError {
    if !error.is_outage() {
        return error;
    }
    let status = client.admin().within(STATUS_TIMEOUT).status().await;
    with_problems(error, &status.map(|status| status.problems).unwrap_or_default())
}

fn with_problems(error: BackupError, problems: &[String]) -> BackupError {
    if problems.is_empty() {
        return error;
    }
    // The status lists the nodes first, and then what their loss means for the shards.
    let shown = problems[problems.len().saturating_sub(PROBLEMS_SHOWN_MAX)..].join("\n  ");
    error.after(format!(
        "the backup failed, and the cluster is not healthy:\n  {shown}\nfollow the advice of `trivet cluster status`, \
         then run the backup again\nthe last error was: "
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::Cause;

    #[test]
    fn the_problems_of_the_cluster_come_before_the_error_of_the_last_node() {
        let error = || BackupError::new(Cause::Stalled, "refuses connections");
        assert_eq!(with_problems(error(), &[]).to_string(), error().to_string());
        let mut problems = vec!["a node is down".to_owned(); 9];
        problems.push("no majority is left".to_owned());
        let explained = with_problems(error(), &problems);
        let message = explained.to_string();
        assert_eq!((explained.cause, message.matches("is down").count()), (Cause::Stalled, PROBLEMS_SHOWN_MAX - 1));
        assert!(message.find("no majority").expect("the cause") < message.find("refuses").expect("the error"));
    }
}
