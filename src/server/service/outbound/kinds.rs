//! Sorts the gRPC methods by their effect and the size of their answers.

/// How the budget of answers treats a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallKind {
    /// Has no effect, so the node can refuse its large answer.
    Read,
    /// A read that clients need even for small calls. It shares the reserve of changes.
    Topology,
    /// A stream without an effect, which pauses itself.
    Pages,
    /// Has an effect and a small answer. Its handler checks the value that a failed condition has found.
    Write,
    /// Has an effect and can have a large answer, so the node can refuse it only before it begins.
    Change,
    /// Checks each of its calls itself, and also carries those of other nodes.
    Pipeline,
}

impl CallKind {
    /// The kind of the method with this path. A method that is not named here is a change, which is safe for any method.
    pub fn of(path: &str) -> CallKind {
        match path.rsplit_once('/').unwrap_or_default() {
            (_, "Get" | "BatchGet" | "ScanPage" | "Lookup" | "History" | "ChangesPage" | "Snapshot") => CallKind::Read,
            (_, "FilteredScan" | "FilteredLookup") => CallKind::Read,
            (_, "Scan" | "Changes") => CallKind::Pages,
            (_, "Pipeline") => CallKind::Pipeline,
            ("/trivet.v1.Kv", _) => CallKind::Write,
            (_, "Topology") => CallKind::Topology,
            (_, name) if name.starts_with("Get") || name.starts_with("List") || name.starts_with("Describe") => {
                CallKind::Read
            }
            (_, "Status" | "SlowCalls" | "TableLoads" | "Checksum" | "Balance" | "Capacity" | "Switches")
            | (_, "Limits" | "ExportAccess" | "WhoAmI" | "Callers" | "UserStats" | "Count") => CallKind::Read,
            ("/trivet.queue.v1.Leases" | "/trivet.v1.Auth", _)
            | (_, "Put" | "PutInTransaction" | "Check" | "Drop" | "Probe" | "HoldHistory" | "RunStep") => {
                CallKind::Write
            }
            _ => CallKind::Change,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn exactly_the_methods_without_an_effect_count_as_reads() {
        let expected = "Apply/ListObjects Approval/ListPlans Auth/Callers Auth/List Auth/WhoAmI Backup/ExportAccess \
            Backup/Limits Cluster/Balance Cluster/Capacity Cluster/Checksum Cluster/DescribeShard Cluster/SlowCalls \
            Cluster/Status Cluster/TableLoads Cluster/Topology Kv/BatchGet Kv/Changes Kv/ChangesPage Kv/Get Kv/History \
            Kv/Lookup Kv/Scan Kv/ScanPage Kv/Snapshot Link/ListLinks Mirror/GetMirror Mirror/GetMirrorSchema \
            Orders/GetOrder Orders/GetProduct Orders/ListUserOrders Orders/UserStats Queue/Count Queue/Get Queue/List \
            Queue/ListDead Rule/List Rule/Switches Settings/ListSettings Table/Describe Table/List View/Describe \
            View/List Zone/ListZones Orders/GetSteps Kv/FilteredScan Kv/FilteredLookup";

        let pool = prost_reflect::DescriptorPool::decode(trivet_wire::proto::DESCRIPTORS).expect("valid");
        let mut reads = BTreeSet::new();
        for service in pool.services() {
            for method in service.methods() {
                let kind = CallKind::of(&format!("/{}/{}", service.full_name(), method.name()));
                if matches!(kind, CallKind::Read | CallKind::Topology | CallKind::Pages) {
                    reads.insert(format!("{}/{}", service.name(), method.name()));
                }
            }
        }
        assert_eq!(reads, expected.split_whitespace().map(str::to_owned).collect());
    }
}
