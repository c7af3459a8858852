//! Predicts the outcome of a switch: an obstacle refuses it, and the command lists the differences.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join;
use serde_json::{Map, Value};
use trivet_base::types::{MirrorReport, Result};
use trivet_client::Client;
use trivet_wire::proto::v1::ObjectKind;

use super::schema::ClusterSchema;
use super::views::{self, ViewGap};

/// Maximum number of differences that a review names.
const DIFFERENCES_MAX: usize = 50;

/// Why the cluster with this report cannot hand over and follow.
pub fn primary_obstacle(primary: &MirrorReport) -> Option<String> {
    if !primary.row.is_primary() {
        return Some(format!("the other cluster is {}: run `trivet mirror status` there", primary.row.role.in_words()));
    }
    let Some(standby) = &primary.standby else {
        let text = "the primary has no runner with a connection to this cluster, so it could not follow: start `trivet \
                    link run` there";
        return Some(text.to_owned());
    };
    standby.error.as_ref().map(|error| format!("the runner of the primary does not reach this cluster: {error}"))
}

/// Why a table or view that serves on the primary would not serve after a switch.
pub fn schema_obstacle(theirs: &ClusterSchema, ours: &ClusterSchema) -> Option<String> {
    if let Some(name) = theirs.omitted().next() {
        return Some(format!(
            "the mirror lacks {name}, because its name begins with 'trivet.': rename it on the primary"
        ));
    }

    let (name, gap) = views::gaps(&theirs.all, &ours.all).into_iter().next()?;
    let cause = match gap {
        ViewGap::Building => "is not built yet on the mirror: see `trivet view list` there",
        ViewGap::Paused => "is paused on the mirror: run `trivet view resume` there",
        ViewGap::OtherEdition => {
            "gives the results of another release on the mirror: run `trivet cluster upgrade` there, and wait for its \
             rebuild"
        }
    };
    Some(format!("the view {name} {cause}; to switch without it, pause it on the primary"))
}

/// What clients would find changed after a switch.
pub async fn differences(
    primary: &Client,
    local: &Client,
    theirs: &ClusterSchema,
    ours: &ClusterSchema,
) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    for (kind, checksum) in &theirs.access {
        if ours.access.get(kind).is_some_and(|own| own != checksum) {
            lines.push(format!("the {kind}s: compare `trivet {kind} list` in both clusters"));
        }
    }
    for (name, view) in views::newest(&theirs.all) {
        if view.replaces.is_some() {
            lines.push(format!("the unfinished replacement of the view {name}: apply it again after the switch"));
        } else if view.paused {
            lines.push(format!("the pause of the view {name} in the other cluster"));
        }
    }

    let (wanted, found) = try_join(rules_and_links(primary), rules_and_links(local)).await?;
    for name in BTreeSet::from_iter(wanted.keys().chain(found.keys())) {
        let how = match (wanted.get(name), found.get(name)) {
            (Some(wanted), Some(found)) if wanted == found => continue,
            (_, None) => "only the other cluster has it",
            (None, _) => "only this cluster has it",
            _ => "its definition or state differs",
        };
        lines.push(format!("{name}: {how}"));
    }

    if lines.len() > DIFFERENCES_MAX {
        let more = lines.split_off(DIFFERENCES_MAX).len();
        lines.push(format!("and {more} more"));
    }
    Ok(lines)
}

/// The definition of each rule and link, under the words that name it.
async fn rules_and_links(client: &Client) -> Result<BTreeMap<String, Map<String, Value>>> {
    let mut definitions = BTreeMap::new();
    for object in client.admin().objects().await?.objects {
        if matches!(object.kind(), ObjectKind::Rule | ObjectKind::Link) {
            let mut fields: Map<String, Value> = serde_json::from_str(&object.definition).unwrap_or_default();
            // A takeover pauses all links.
            fields.remove("paused");
            definitions.insert(format!("the {} {}", object.kind().noun(), object.name), fields);
        }
    }
    Ok(definitions)
}
