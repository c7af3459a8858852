//! The messages of the service `trivet.v1.Zone`, and their conversion from and to plain values.

use trivet_base::types::{Error, Evacuation, NodeId, Result, ShardId, Site, ZoneChange, ZoneNode, ZoneReport};

use crate::proto::v1::{self, change_zones_request::Change};

impl From<Site> for v1::Site {
    fn from(site: Site) -> v1::Site {
        let site = match site {
            Site::Zone(name) => v1::site::Site::Zone(name),
            Site::Node(id) => v1::site::Site::Node(id.0),
        };
        v1::Site { site: Some(site) }
    }
}

impl TryFrom<v1::Site> for Site {
    type Error = Error;

    fn try_from(site: v1::Site) -> Result<Site> {
        match site.site {
            Some(v1::site::Site::Zone(name)) => Ok(Site::Zone(name)),
            Some(v1::site::Site::Node(id)) => Ok(Site::Node(NodeId(id))),
            None => Err(Error::invalid("the site is empty: set `zone` or `node`")),
        }
    }
}

impl From<ZoneChange> for v1::ChangeZonesRequest {
    fn from(change: ZoneChange) -> v1::ChangeZonesRequest {
        let (change, for_ms, drill) = match change {
            ZoneChange::Evacuate { site, for_ms, drill } => (Change::Evacuate(site.into()), for_ms, drill),
            ZoneChange::Serve { site, drill } => (Change::Serve(site.into()), None, drill),
            ZoneChange::Prefer { zone } => (Change::Prefer(zone.unwrap_or_default()), None, None),
        };
        v1::ChangeZonesRequest { change: Some(change), for_ms, drill, dry_run: false }
    }
}

impl TryFrom<v1::ChangeZonesRequest> for ZoneChange {
    type Error = Error;

    fn try_from(request: v1::ChangeZonesRequest) -> Result<ZoneChange> {
        Ok(match (request.change, request.for_ms, request.drill) {
            (Some(Change::Evacuate(site)), for_ms, drill) => {
                ZoneChange::Evacuate { site: site.try_into()?, for_ms, drill }
            }
            (Some(Change::Serve(site)), None, drill) => ZoneChange::Serve { site: site.try_into()?, drill },
            (Some(Change::Prefer(zone)), None, None) => ZoneChange::Prefer { zone: (!zone.is_empty()).then_some(zone) },
            (Some(_), ..) => return Err(Error::invalid("`for_ms` or `drill` does not fit this change: leave it out")),
            (None, ..) => return Err(Error::invalid("the request has no change: set `evacuate`, `serve` or `prefer`")),
        })
    }
}

impl From<ZoneReport> for v1::ZoneReport {
    fn from(report: ZoneReport) -> v1::ZoneReport {
        let node = |ZoneNode { id, zone, alive, evacuated, draining, replicas, leaders, misplaced }| v1::ZoneNode {
            id: id.0,
            zone,
            alive,
            evacuated,
            draining,
            replicas,
            leaders,
            misplaced,
        };
        let evacuation = |Evacuation { site, since_ms, until_ms, drill }| v1::Evacuation {
            site: Some(site.into()),
            since_ms,
            until_ms,
            drill,
        };

        v1::ZoneReport {
            nodes: report.nodes.into_iter().map(node).collect(),
            evacuations: report.evacuations.into_iter().map(evacuation).collect(),
            preferred: report.preferred,
            now_ms: report.now_ms,
            changed: report.changed,
            at_risk: report.at_risk.into_iter().map(|shard| shard.0).collect(),
            electing: report.electing,
        }
    }
}

impl TryFrom<v1::ZoneReport> for ZoneReport {
    type Error = Error;

    fn try_from(report: v1::ZoneReport) -> Result<ZoneReport> {
        let node = |v1::ZoneNode { id, zone, alive, evacuated, draining, replicas, leaders, misplaced }| ZoneNode {
            id: NodeId(id),
            zone,
            alive,
            evacuated,
            draining,
            replicas,
            leaders,
            misplaced,
        };
        let evacuation = |v1::Evacuation { site, since_ms, until_ms, drill }| {
            Site::try_from(site.unwrap_or_default()).map(|site| Evacuation { site, since_ms, until_ms, drill })
        };

        Ok(ZoneReport {
            nodes: report.nodes.into_iter().map(node).collect(),
            evacuations: report.evacuations.into_iter().map(evacuation).collect::<Result<_>>()?,
            preferred: report.preferred,
            now_ms: report.now_ms,
            changed: report.changed,
            at_risk: report.at_risk.into_iter().map(ShardId).collect(),
            electing: report.electing,
        })
    }
}
