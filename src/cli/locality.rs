//! Shows the family and the owner of a table, and waits until its shards follow a new owner.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::Result;
use trivet_client::Admin;
use trivet_wire::proto::v1::Locality;

/// The poll interval of [`wait_until_settled`].
const POLL_EVERY: Duration = Duration::from_millis(200);

/// Returns the locality of a table once it has settled, or when the time is over.
pub async fn wait_until_settled(admin: &Admin, table: &str, limit: Duration) -> Result<Locality> {
    let mut attempts = Attempts::within(&Clock::system(), limit, POLL_EVERY);
    loop {
        let locality = admin.locality(table).await?;
        if locality.settled || !attempts.wait_for_next().await {
            return Ok(locality);
        }
    }
}

/// Adds the locality to the JSON of a table.
pub fn add_json(table: &mut Value, locality: &Locality) {
    table["owner"] = json!(locality.owner);
    table["family"] = json!(locality.family);
    table["local_views"] = json!(locality.local_views);
    table["owner_state"] = json!(match locality {
        Locality { owner: None, .. } => None,
        Locality { resting: true, .. } => Some("resting"),
        Locality { shards_answered: false, .. } => Some("unknown"),
        Locality { settled: false, .. } => Some("changing"),
        _ => Some("settled"),
    });
}

/// Puts lines below the first line of a description.
pub fn below_heading(description: &str, lines: &str) -> String {
    description.replacen('\n', &format!("\n{lines}"), 1)
}

/// The lines about a table. Empty if it has neither a family nor an owner.
pub fn table_lines(locality: &Locality) -> String {
    let mut lines = String::new();
    if !locality.family.is_empty() {
        lines += &format!("  family: {}\n", locality.family.join(", "));
    }
    let Some(owner) = &locality.owner else { return lines };

    lines += &format!("  owner: {owner}\n");
    if locality.resting {
        lines += "  local views: none while a link or a mirror feeds the table\n";
    } else if !locality.shards_answered {
        lines += "  local views: unknown, because a shard does not answer\n";
    } else {
        let mut waiting = locality.suitable_views.clone();
        waiting.retain(|view| !locality.local_views.contains(view));
        for (label, views) in [("local views", &locality.local_views), ("not local yet", &waiting)] {
            if !views.is_empty() {
                lines += &format!("  {label}: {}\n", views.join(", "));
            }
        }
    }
    lines
}

/// The line about a view. Empty if its source has no owner.
pub fn view_line(locality: &Locality) -> String {
    let Some(owner) = &locality.owner else { return String::new() };
    let state = if locality.suitable_views.is_empty() {
        format!("global: it is not simply partitioned by {owner}, the owner of its source")
    } else if locality.resting {
        "global while a link or a mirror feeds its source".to_owned()
    } else if !locality.shards_answered {
        "local or global: a shard of its source does not answer".to_owned()
    } else if locality.local_views.is_empty() {
        "not local yet: it must be ready, not paused, and up to date once".to_owned()
    } else {
        format!("local: a fresh read of one {owner} asks one shard of its source")
    };
    format!("  {state}\n")
}

/// The warning about an owner that makes no view local.
pub fn warning(table: &str, locality: &Locality) -> Option<String> {
    let owner = locality.owner.as_ref()?;
    if locality.resting {
        return Some(format!("the owner rests while a link feeds {table}, so its views stay global"));
    }
    locality.suitable_views.is_empty().then(|| {
        format!(
            "no view can become local: that needs {table} as the only source, partition_by = \"{owner}\", and no join \
             or fetch"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_says_why_a_view_is_not_local() {
        let local = Locality {
            owner: Some("user".into()),
            family: vec!["a".into(), "b".into()],
            local_views: vec!["v".into()],
            suitable_views: vec!["v".into(), "w".into()],
            shards_answered: true,
            ..Locality::default()
        };
        assert_eq!(table_lines(&local), "  family: a, b\n  owner: user\n  local views: v\n  not local yet: w\n");
        assert_eq!(warning("a", &local), None);
        assert_eq!(table_lines(&Locality::default()) + &view_line(&Locality::default()), "");

        let resting = Locality { resting: true, ..local.clone() };
        assert!(warning("a", &resting).is_some_and(|text| text.contains("a link feeds a")));
        for (locality, cause) in
            [(resting, "a link"), (Locality { shards_answered: false, ..local }, "does not answer")]
        {
            assert!(table_lines(&locality).contains(cause) && view_line(&locality).contains(cause), "{cause}");
        }
    }
}
