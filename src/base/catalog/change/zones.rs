//! Evacuates zones and nodes, puts them back into service, and sets the preferred zone.

use std::collections::BTreeSet;

use super::replicas::existing_node;
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{NodeRow, RowKey};
use crate::catalog::zones::ZonesRow;
use crate::types::{Error, Evacuation, NodeId, Result, ShardDescriptor, Site, ZoneChange};

/// Maximum number of evacuations at the same time.
const EVACUATIONS_MAX: usize = 256;
/// Longest evacuation that ends automatically, in days.
const DAYS_MAX: u64 = 365;

/// The evacuations and the preference after a change. [`set_zones`] writes them.
///
/// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` for an unknown zone, and if an evacuation would leave a shard without a
/// live voter in service.
pub fn plan_zones(
    directory: &Directory,
    change: &ZoneChange,
    now_ms: u64,
    alive: &BTreeSet<NodeId>,
) -> Result<ZonesRow> {
    let mut row = current_zones(directory, now_ms);
    match change {
        ZoneChange::Evacuate { site, for_ms, drill } => {
            check_exists(directory, site)?;
            let until_ms = end_of(*for_ms, *drill, now_ms)?;
            let new = Evacuation { site: site.clone(), since_ms: now_ms, until_ms, drill: *drill };
            evacuate(directory, &mut row, new, alive)?;
        }
        ZoneChange::Serve { site, drill: None } => serve(directory, &mut row, site)?,
        ZoneChange::Serve { site, drill } => {
            row.evacuations.retain(|other| other.drill != *drill || !covers(directory, site, &other.site));
        }
        ZoneChange::Prefer { zone } => {
            if let Some(zone) = zone.as_ref().filter(|_| *zone != row.preferred) {
                check_can_lead(directory, &Site::Zone(zone.clone()), now_ms, alive)?;
            }
            row.preferred.clone_from(zone);
        }
    }
    Ok(row)
}

/// The row without the evacuations that have ended, and without those of decommissioned nodes.
pub fn current_zones(directory: &Directory, now_ms: u64) -> ZonesRow {
    let has_left = |site: &Site| matches!(site, Site::Node(node) if directory.node(*node).is_none());
    let evacuations = directory.zones().active(now_ms).filter(|evacuation| !has_left(&evacuation.site));
    ZonesRow { evacuations: evacuations.cloned().collect(), preferred: directory.zones().preferred.clone() }
}

/// Replaces the evacuations and the preference. `None` if nothing changes.
pub fn set_zones(directory: &Directory, row: &ZonesRow) -> Result<Option<Write>> {
    if directory.zones() == row {
        return Ok(None);
    }

    let mut draft = Draft::new(directory);
    if row.is_empty() {
        draft.delete(&RowKey::Zones);
    } else {
        draft.put(&RowKey::Zones, row);
    }
    draft.finish().map(Some)
}

/// Refuses to drain the last node that the evacuations leave in service.
pub fn check_drain(directory: &Directory, node: NodeId, now_ms: u64) -> Result<()> {
    let nodes = || directory.nodes().map(|row| row.id);
    let is_last = nodes().filter(|&other| directory.is_in_service(other, now_ms)).eq([node]);
    match nodes().find_map(|other| directory.evacuation_of(other, now_ms)).filter(|_| is_last) {
        Some(Evacuation { site, .. }) => Err(Error::invalid(format!(
            "node {} is the last node in service, because {site} is evacuated: run `{}` first",
            node.0,
            site.serve_command()
        ))),
        None => Ok(()),
    }
}

fn end_of(for_ms: Option<u64>, drill: Option<u64>, now_ms: u64) -> Result<Option<u64>> {
    match for_ms {
        None if drill.is_some() => Err(Error::invalid("the evacuation of a drill must end: give it a duration")),
        Some(for_ms) if for_ms == 0 || for_ms > DAYS_MAX * 24 * 3_600 * 1_000 => Err(Error::invalid(format!(
            "an evacuation lasts from 1 ms to {DAYS_MAX} days: leave the duration out for one without an end"
        ))),
        _ => Ok(for_ms.map(|for_ms| now_ms.saturating_add(for_ms))),
    }
}

fn evacuate(directory: &Directory, row: &mut ZonesRow, new: Evacuation, alive: &BTreeSet<NodeId>) -> Result<()> {
    let former = row.evacuations.iter().position(|other| other.site == new.site);
    let is_renewal = former.is_some_and(|at| row.evacuations[at].drill == new.drill);
    // A drill must not replace another evacuation, which would then end with the drill.
    if new.drill.is_some()
        && !is_renewal
        && let Some(Evacuation { site, .. }) =
            row.evacuations.iter().find(|one| covers(directory, &one.site, &new.site))
    {
        return Err(Error::invalid(format!("{site} is evacuated already: wait, or run `{}`", site.serve_command())));
    }

    if let Some(at) = former {
        row.evacuations[at] = Evacuation { since_ms: row.evacuations[at].since_ms, ..new };
        return Ok(());
    }

    if row.evacuations.len() >= EVACUATIONS_MAX {
        return Err(Error::invalid(format!(
            "{EVACUATIONS_MAX} evacuations are active: end one with `trivet zone serve`"
        )));
    }
    check_voters(directory, &new.site, new.since_ms, alive)?;

    row.evacuations.push(new);
    row.evacuations.sort_by(|one, two| one.site.cmp(&two.site));
    Ok(())
}

fn serve(directory: &Directory, row: &mut ZonesRow, site: &Site) -> Result<()> {
    // An evacuated zone may have lost all its nodes.
    if row.evacuations.iter().all(|other| other.site != *site) {
        check_exists(directory, site)?;
    }

    row.evacuations.retain(|other| !covers(directory, site, &other.site));
    match row.evacuations.iter().find(|other| covers(directory, &other.site, site)) {
        Some(Evacuation { site: zone, .. }) => {
            Err(Error::invalid(format!("{site} is evacuated with all of {zone}: run `{}`", zone.serve_command())))
        }
        None => Ok(()),
    }
}

/// Whether `inner` is `outer` or one of its nodes.
fn covers(directory: &Directory, outer: &Site, inner: &Site) -> bool {
    match inner {
        Site::Zone(_) => outer == inner,
        Site::Node(node) => directory.node(*node).is_some_and(|row| outer.contains(row.id, &row.zone)),
    }
}

fn check_exists(directory: &Directory, site: &Site) -> Result<()> {
    let zones: BTreeSet<&str> =
        directory.nodes().map(|row| row.zone.as_str()).filter(|zone| !zone.is_empty()).collect();
    match site {
        Site::Node(node) => existing_node(directory, *node).map(drop),
        Site::Zone(name) if zones.contains(name.as_str()) => Ok(()),
        Site::Zone(_) if zones.is_empty() => {
            Err(Error::invalid("no node has a zone: start the nodes with --zone NAME"))
        }
        Site::Zone(name) => {
            let name = name.escape_debug().to_string();
            let zones = Vec::from_iter(zones).join(", ");
            Err(Error::invalid(format!("no node is in the zone '{name:.64}': choose one of {zones}")))
        }
    }
}

fn check_can_lead(directory: &Directory, site: &Site, now_ms: u64, alive: &BTreeSet<NodeId>) -> Result<()> {
    check_exists(directory, site)?;
    let can_lead = |row: &NodeRow| alive.contains(&row.id) && directory.is_in_service(row.id, now_ms);
    if directory.nodes().any(|row| site.contains(row.id, &row.zone) && can_lead(row)) {
        return Ok(());
    }
    Err(Error::invalid(format!("all nodes of {site} are down, evacuated or draining: put one into service first")))
}

/// Checks that each shard with a live voter in the site has a live voter in service elsewhere. So a site that is down
/// can always be evacuated.
fn check_voters(directory: &Directory, site: &Site, now_ms: u64, alive: &BTreeSet<NodeId>) -> Result<()> {
    let is_inside = |node: NodeId| covers(directory, site, &Site::Node(node));
    let is_stranded = |shard: &ShardDescriptor| {
        let live = || shard.voter_nodes().filter(|node| alive.contains(node));
        live().any(is_inside) && live().all(|node| is_inside(node) || !directory.is_in_service(node, now_ms))
    };
    let mut stranded = directory.shards().filter(|shard| !directory.is_dropped(shard.table) && is_stranded(shard));
    let Some(first) = stranded.next() else { return Ok(()) };

    let table = directory.descriptor(first.table).map_or("a table", |table| &table.name);
    let shards = match stranded.count() {
        0 => format!("shard {} of {table}", first.id.0),
        more => format!("shard {} of {table} and {more} more", first.id.0),
    };

    let state = |node: NodeId| match directory.evacuation_of(node, now_ms) {
        _ if !alive.contains(&node) => format!("node {} is down", node.0),
        Some(_) => format!("node {} is evacuated", node.0),
        None => format!("node {} drains", node.0),
    };
    let others: Vec<String> = first.voter_nodes().filter(|&node| !is_inside(node)).map(state).collect();
    let remedy = if others.is_empty() {
        "all voters are there; add or move a replica to a node elsewhere first".to_owned()
    } else {
        format!("{}; put such a node into service first", others.join(", "))
    };
    Err(Error::invalid(format!("without {site}, {shards} would have no live voter in service: {remedy}")))
}
