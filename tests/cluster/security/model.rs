//! A naive model of access: what each role has and what each call needs, as text.
//!
//! A right is `VERB`, or `VERB TABLE [KEY]`. The requests name things that do not exist, or are dry runs, so an allowed
//! call changes nothing that another call depends on.

use prost::Message;
use trivet_base::types::{LinkId, MirrorChange};
use trivet_wire::proto::orders::v1 as orders;
use trivet_wire::proto::queue::v1 as queue;
use trivet_wire::proto::v1::*;

use crate::harness::{batch, fresh_id, get, if_absent, increment, put, set};

pub const BUILT_IN: &[(&str, &str)] = &[
    ("admin", "read *, write *, schema *, monitor, cluster, backup, users"),
    ("operator", "monitor, cluster"),
    ("viewer", "monitor"),
    ("backup", "read *, backup, hashes"),
    ("mirror", "read *, write *, schema *, monitor, backup, runner"),
];

/// Further roles. `t` is a range table with groups, `h` a hash table, and `v` a view of `h`.
pub const CREATED: &[(&str, &str)] = &[
    ("reader", "read *"),
    ("writer", "write *"),
    ("designer", "schema *"),
    ("keeper", "users"),
    ("mover", "cluster"),
    ("owner", "read t*, write t*, schema t*"),
    ("europe", "read t eu/, write t eu/, read h eu/, read v {eu, read trivet.leases eu/, write trivet.leases eu/"),
    ("viewmaker", "read v*, schema v*"),
    ("shop", "read order*, write orders, write order_keys, read queue.q, write queue.q"),
    ("linker", "read trivet.links, write trivet.links, schema trivet.links"),
    ("stranger", "read other, write other, schema other"),
];

/// The tables in which the cluster keeps its own state.
const OWN_TABLES: [&str; 3] = ["trivet.links", "trivet.quotas", "trivet.idempotency"];

/// Whether the rights `has` cover all of `needs`, or all of one of its alternatives.
pub fn covers(has: &str, needs: &str) -> bool {
    if let Some((one, other)) = needs.split_once(" or ") {
        return covers(has, one) || covers(has, other);
    }

    fn words(right: &str) -> [&str; 3] {
        let mut words = right.split(' ');
        [(); 3].map(|()| words.next().unwrap_or_default())
    }
    let holds = |right| has.split(", ").any(|own| own == right);
    needs.split(", ").map(words).all(|[verb, table, key]| {
        let is_operator = holds("cluster") || holds("backup") || (verb == "read" && holds("monitor"));
        has.split(", ").map(words).any(|[own, pattern, prefix]| {
            if OWN_TABLES.contains(&table) && pattern != table && !(pattern == "*" && is_operator) {
                return false;
            }
            let on_table =
                pattern == table || (pattern.ends_with('*') && table.starts_with(pattern.trim_end_matches('*')));
            match verb {
                "identity" => true,
                "hashes" => own == "hashes" || own == "users",
                "runner" => own == "runner" || own == "cluster",
                "see" => on_table || own == "monitor",
                _ => own == verb && on_table && key.starts_with(prefix),
            }
        })
    })
}

/// The definition of a view of `h`.
pub fn view(name: &str) -> String {
    format!("name = \"{name}\"\nkind = \"rekeyed\"\nshards = 1\n[[sources]]\ntable = \"h\"\npartition_by = \"user\"\n")
}

/// A message with these fields.
macro_rules! with {
    ($type:ty { $($field:ident: $value:expr),* }) => {{
        let mut message = <$type>::default();
        $(message.$field = $value.into();)*
        message.encode_to_vec()
    }};
}

/// Calls as `(method, message, needs)`. `open` needs nothing, and `node` a node certificate.
pub fn calls() -> Vec<(String, Vec<u8>, String)> {
    let mut all = Vec::new();
    let mut add = |service: &str, methods: &str, message: Vec<u8>, needs: &str| {
        all.extend(
            methods.split(' ').map(|method| (format!("/{service}/{method}"), message.clone(), needs.to_owned())),
        );
    };
    rows(|methods, message, needs| add("trivet.v1.Kv", methods, message, needs));

    let table = "trivet.v1.Table";
    add(table, "Create", with!(CreateTableRequest { name: "t2", dry_run: true }), "schema t2");
    add(table, "Drop Truncate Alter", with!(DropTableRequest { name: "t2" }), "schema t2");
    for (old, new) in [("t2", "t3"), ("x", "t3"), ("t2", "x")] {
        let needs = format!("schema {old}, read {old}, write {old}, schema {new}, read {new}, write {new}");
        add(table, "Alter", with!(AlterTableRequest { name: old, new_name: new.to_owned() }), &needs);
    }
    add(table, "Create", with!(CreateTableRequest { name: "t2", beside: "x".to_owned() }), "schema t2, schema x");
    add(table, "Alter", with!(AlterTableRequest { name: "t2", beside: "x".to_owned() }), "schema t2, schema x");
    add(table, "Describe DescribeLocality", with!(DescribeTableRequest { name: "t" }), "see t");
    add(table, "List", vec![], "identity");
    let marks = ["t2", "x"].map(|name| TableMark { name: name.into(), set: None });
    add(table, "Mark", with!(MarkSetsRequest { marks: marks }), "schema t2, schema x");

    let views = "trivet.v1.View";
    add(views, "Create", with!(CreateViewRequest { definition: view("v2"), dry_run: true }), "schema v2, read h");
    add(views, "Describe", with!(DescribeViewRequest { name: "v" }), "see v");
    add(views, "List", vec![], "identity");
    add(views, "Pause", with!(PauseViewRequest { name: "v" }), "schema v");
    add(views, "Verify", with!(VerifyViewRequest { name: "v" }), "read v, read h");
    add(views, "Verify", with!(VerifyViewRequest { name: "v", repair: true }), "read v, read h, schema v");

    let (cluster, unknown) = ("trivet.v1.Cluster", with!(ChecksumRequest { shard: 999_u64 }));
    add(cluster, "Topology TableLoads", vec![], "identity");
    add(cluster, "Status SlowCalls DescribeShard Balance Capacity", vec![], "monitor");
    add(
        cluster,
        "Checksum TransferLeader SplitShard MergeShards MoveShard SetStanding Decommission",
        unknown,
        "cluster",
    );
    add(cluster, "SetBalancing Upgrade", vec![], "cluster");
    add(cluster, "Probe", vec![], "cluster");
    add(cluster, "HoldHistory", vec![], "backup");
    add("trivet.v1.Settings", "ListSettings", vec![], "monitor");
    add("trivet.v1.Settings", "ChangeSettings", vec![], "cluster");
    add("trivet.v1.Zone", "ListZones", vec![], "monitor");
    add("trivet.v1.Zone", "ChangeZones", vec![], "cluster");
    add("trivet.v1.Rule", "Apply", vec![], "cluster");
    add("trivet.v1.Rule", "List Switches", vec![], "identity");
    add("trivet.v1.Rule", "Check", with!(CheckRequest { action: "login" }), "identity");

    let auth = "trivet.v1.Auth";
    add(auth, "Login", with!(LoginRequest { user: "ana", password: super::PASSWORD }), "tls");
    add(auth, "Logout WhoAmI", vec![], "identity");
    add(auth, "List Change", vec![], "users");
    add(auth, "Change", with!(AccessChange { change: access_change::Change::DropUser("x".into()) }), "users");
    add(auth, "Callers", vec![], "monitor");

    let approval = "trivet.v1.Approval";
    add(approval, "SetApprovals", vec![], "users");
    add(approval, "ListPlans Approve Withdraw", vec![], "identity");
    let step =
        ProposedStep { method: format!("/{table}/Drop"), request: with!(DropTableRequest { name: "t2" }).into() };
    add(approval, "Propose", with!(ProposeRequest { steps: [step] }), "schema t2");

    let backup = "trivet.v1.Backup";
    add(backup, "Limits Rename", vec![], "identity");
    for (old, new) in [("t2", "t3"), ("x", "t3"), ("t2", "x")] {
        let needs = format!("schema {old}, read {old}, write {old}, schema {new}, read {new}, write {new}");
        let table =
            TableRenaming { name: old.into(), id: 999, new_name: new.into(), restart_history: false, set: None };
        add(backup, "Rename", with!(RenameTablesRequest { tables: [table] }), &needs);
    }
    add(backup, "ExportAccess", vec![], "hashes");
    add(backup, "ImportAccess", vec![], "users");

    add("trivet.v1.Apply", "ListObjects", vec![], "identity");
    for (kind, needs) in [(ObjectKind::Table, "see x"), (ObjectKind::Role, "users"), (ObjectKind::Link, "cluster")] {
        let request =
            Some(step::Request::DropTable(DropTableRequest { name: "t2".into(), dry_run: true, ..Default::default() }));
        let expected = vec![ExpectedObject { kind: kind.into(), name: "x".into(), ..Default::default() }];
        let message = with!(RunStepRequest { step: Step { expected, request } });
        add("trivet.v1.Apply", "RunStep", message, &format!("schema t2, {needs}"));
    }

    let request =
        Some(step::Request::DropTable(DropTableRequest { name: "t2".into(), dry_run: true, ..Default::default() }));
    let mirrored = with!(RunStepRequest { step: Step { expected: vec![], request }, mirror: 1_u64 });
    add("trivet.v1.Apply", "RunStep", mirrored, "schema t2, runner");
    add("trivet.v1.Mirror", "GetMirror GetMirrorSchema", vec![], "identity");
    for (change, needs) in
        [("cancel", "runner"), ("promote", "cluster, read *, write *, schema *"), ("discard", "cluster, schema *")]
    {
        add("trivet.v1.Mirror", "ChangeMirror", with!(ChangeMirrorRequest { change: format!("{change:?}") }), needs);
    }
    for change in [
        MirrorChange::Yield(Default::default()),
        MirrorChange::TakeOver(Default::default()),
        MirrorChange::FinishPromotion(Default::default()),
        MirrorChange::Supersede(Default::default()),
        MirrorChange::FinishRejoin(None),
    ] {
        let message = ChangeMirrorRequest::new(LinkId(0), &change).encode_to_vec();
        add("trivet.v1.Mirror", "ChangeMirror", message, "runner, write *, schema *");
    }

    let (links, definition) = ("trivet.v1.Link", r#"{"from": {"table": "t2"}, "to": {"connection": "c"}}"#);
    add(links, "ListLinks", vec![], "identity");
    add(links, "ListLinkedViews", vec![], "identity");
    add(links, "CreateLink", with!(CreateLinkRequest { name: "out", definition: definition }), "cluster, read t2");
    let source = r#"{"from": {"connections": ["c"], "topic": "t1"}, "to": {"table": "t2"}}"#;
    add(links, "CreateLink", with!(CreateLinkRequest { name: "in", definition: source }), "cluster, write t2");
    add(links, "ChangeLink", with!(ChangeLinkRequest { name: "out", action: LinkAction::Pause }), "cluster");

    let (shop, both) = ("trivet.orders.v1.Orders", "read orders, read orders_archive");
    add(shop, "CreateOrder", vec![], &format!("{both}, write orders, read order_keys, write order_keys"));
    let changed = ["orders", "order_keys", "product_stock", "user_balances", "queue.order_timeouts"];
    let needs = changed.map(|table| format!("read {table}, write {table}")).join(", ");
    add(shop, "Checkout", vec![], &format!("{both}, {needs}"));
    add(shop, "Transition", vec![], &format!("{both}, write orders"));
    add(shop, "UpdateOrder", vec![], &format!("{both}, write orders"));
    let jobs = vec![orders::UpdateJob { queue: "r".into(), ..Default::default() }];
    let with_job = with!(orders::UpdateOrderRequest { jobs: jobs });
    add(shop, "UpdateOrder", with_job, &format!("{both}, write orders, read queue.r, write queue.r"));
    add(shop, "GetOrder", with!(orders::GetOrderRequest { business_key: "k" }), &format!("{both}, read order_keys"));
    add(shop, "ListOrders", vec![], "read orders");
    add(shop, "CountOrders ExportOrders", vec![], both);
    let selection = orders::OrderSelection { live_only: true, ..Default::default() };
    add(shop, "CountOrders ExportOrders", with!(orders::ExportOrdersRequest { selection: selection }), "read orders");
    let reads = format!("{both}, read order_keys");
    add(shop, "EraseUser", with!(orders::EraseUserRequest { dry_run: true }), &reads);
    add(
        shop,
        "EraseUser",
        vec![],
        &format!("{reads}, write orders, write order_keys, write orders_archive, schema orders"),
    );
    let needs = "see orders, see order_keys, see orders_archive";
    add(shop, "SetUp", with!(orders::SetUpRequest { dry_run: true }), needs);
    add(shop, "GetSteps", vec![], "read orders");
    add(shop, "SetSteps", vec![], "read orders, write orders");
    add(shop, "GetOrder", with!(orders::GetOrderRequest { order_id: "o" }), both);
    add(shop, "ListUserOrders", vec![], "read orders_by_user");
    add(shop, "UserStats", vec![], "read user_stats or read orders_by_user, read orders_archive_by_user");
    add(shop, "ImportOrders ReplayOrders", vec![], &format!("{reads}, write orders, write order_keys"));
    add(shop, "ReplayOrders", with!(orders::ReplayOrdersRequest { dry_run: true }), &reads);
    let expired = ["orders", "product_stock", "user_balances", "queue.order_timeouts"];
    let needs = expired.map(|table| format!("read {table}, write {table}")).join(", ");
    add(shop, "ExpireOrders", vec![], &format!("{both}, {needs}"));
    add(shop, "ExpireOnNodes HoldTimeouts", vec![], "read orders");
    add(shop, "ExpireOnNodes", with!(orders::ExpireOnNodesRequest { on: true }), "read orders, write orders");
    let held = "read orders, read queue.order_timeouts";
    add(shop, "ReleaseTimeouts", with!(orders::ReleaseTimeoutsRequest { dry_run: true }), held);
    add(shop, "ReleaseTimeouts", vec![], &format!("{held}, write queue.order_timeouts"));
    let piped = |method: &str| {
        let call = ServiceCall { method: format!("/{shop}/{method}"), ..Default::default() };
        with!(PipelineRequest { calls: [Call { call: Some(call::Call::Service(call)), ..Call::default() }] })
    };
    add("trivet.v1.Kv", "Pipeline", piped("ListUserOrders"), "read orders_by_user");
    add("trivet.v1.Kv", "Pipeline", piped("Transition"), &format!("{both}, write orders"));
    add(shop, "GetProduct", vec![], "read products");
    add(shop, "Archive", vec![], &format!("{both}, write orders, write orders_archive"));

    for name in ["q", "r"] {
        let (job, read) = (with!(queue::JobRequest { queue: name }), format!("read queue.{name}"));
        add(
            "trivet.queue.v1.Queue",
            "Put Replace Take Receive Ack Fail Renew Cancel Revive Reschedule",
            job.clone(),
            &format!("{read}, write queue.{name}"),
        );
        // The job has no key, so nothing is put.
        let never = Condition { key: "eu/1".into(), test: Some(condition::Test::IfVersion(1)) };
        let conditions = vec![TableCondition { table: "t".into(), condition: Some(never) }];
        let jobs = vec![queue::PutRequest { queue: name.into(), ..Default::default() }];
        let transaction = Some(TransactRequest { conditions, ..Default::default() });
        let with_job = queue::PutInTransactionRequest { transaction, jobs }.encode_to_vec();
        add("trivet.queue.v1.Queue", "PutInTransaction", with_job, &format!("{read}, write queue.{name}, read t eu/1"));
        add("trivet.queue.v1.Queue", "Get Count ListDead", job, &read);
    }
    add("trivet.queue.v1.Queue", "List", vec![], "identity");
    for name in ["eu/1", "us/1"] {
        let needs = format!("read trivet.leases {name}, write trivet.leases {name}");
        add("trivet.queue.v1.Leases", "Acquire Renew Release", with!(queue::ReleaseRequest { name: name }), &needs);
    }

    add("trivet.internal.Peer", "Frames Snapshot Ask", vec![], "node");
    add("grpc.health.v1.Health", "Check Watch", vec![], "open");
    add("grpc.reflection.v1.ServerReflection", "ServerReflectionInfo", vec![], "identity");
    add("grpc.reflection.v1alpha.ServerReflection", "ServerReflectionInfo", vec![], "identity");
    all
}

/// The calls of `trivet.v1.Kv`.
fn rows(mut add: impl FnMut(&str, Vec<u8>, &str)) {
    let piped =
        |call, forwarded| with!(PipelineRequest { calls: [Call { call: Some(call), forwarded, ..Call::default() }] });
    for key in ["eu/1", "us/1", "eu"] {
        let (read, write, both) =
            (format!("read t {key}"), format!("write t {key}"), format!("read t {key}, write t {key}"));
        add("Get History", get("t", key).encode_to_vec(), &read);
        add("BatchGet", with!(BatchGetRequest { table: "t", keys: ["eu/2".into(), key.into()] }), &read);
        add("Put", put("t", key, "1").encode_to_vec(), &write);
        add("Delete", get("t", key).encode_to_vec(), &write);
        add("Rollback", with!(RollbackRequest { table: "t", key: key, to: 1_u64 }), &write);
        add("Increment", increment("t", key, 1, fresh_id()).encode_to_vec(), &both);
        add("IncrementAtLeast", with!(IncrementAtLeastRequest { table: "t", key: key, delta: -1 }), &both);
        let absent = compare_and_swap_request::Expected::Absent(true);
        add(
            "CompareAndSwap",
            with!(CompareAndSwapRequest { table: "t", key: key, expected: absent, new_value: bytes::Bytes::new() }),
            &both,
        );
        add("Batch", batch("t", vec![], vec![set("eu/2", "1"), set(key, "1")]).encode_to_vec(), &write);
        let tested = batch("t", vec![if_absent(key)], vec![set("eu/2", "1")]);
        add("Batch", tested.encode_to_vec(), &format!("{read}, write t eu/2"));
        add("Pipeline", piped(call::Call::Write(tested), false), &format!("{read}, write t eu/2"));
        // The key lies in the second table of the transaction.
        let on = |table: &str, operation| TableOperation { table: table.into(), operation: Some(operation) };
        let first = || on("h", set("eu/2", "1"));
        let transaction = |conditions, operations| TransactRequest { request: None, conditions, operations };
        let writing = transaction(vec![], vec![first(), on("t", set(key, "1"))]);
        add("Transact", writing.encode_to_vec(), &format!("write h eu/2, {write}"));
        let condition = TableCondition { table: "t".into(), condition: Some(if_absent(key)) };
        let testing = call::Call::Transact(transaction(vec![condition], vec![first()]));
        add("Pipeline", piped(testing, false), &format!("write h eu/2, {read}"));
        let adding = Operation { key: key.into(), action: Some(operation::Action::Add(Add::default())) };
        let adding = transaction(vec![], vec![first(), on("t", adding)]);
        add("Transact", adding.encode_to_vec(), &format!("write h eu/2, {both}"));
        add("Pipeline", piped(call::Call::Get(get("t", key)), false), &read);
    }
    add("Pipeline", piped(call::Call::Get(get("t", "eu/1")), true), "node");
    let disguised =
        Call { call: Some(call::Call::Get(get("t", "eu/1"))), caller_address: "127.0.0.9".into(), ..Call::default() };
    add("Pipeline", with!(PipelineRequest { calls: [disguised] }), "node");
    add("Get", get("system", "cluster").encode_to_vec(), "monitor");
    for table in OWN_TABLES {
        add("Get", get(table, "k").encode_to_vec(), &format!("read {table}"));
        add("Delete", get(table, "k").encode_to_vec(), &format!("write {table}"));
    }
    let claim = ClaimRequest { table: "t".into(), ..ClaimRequest::default() };
    add("Claim", claim.encode_to_vec(), "schema t");
    add("Pipeline", piped(call::Call::Claim(claim), false), "schema t");
    let feed = FeedRequest {
        table: "t".into(),
        rows: vec![FedRow { key: "eu/1".into(), value: None, expires_ms: None }],
        ..Default::default()
    };
    add("Feed", feed.encode_to_vec(), "write t");
    add("Pipeline", piped(call::Call::Feed(Box::new(feed)), false), "write t");
    add("Snapshot", vec![], "identity");
    add("Snapshot", with!(SnapshotRequest { tables: ["t".into(), "h".into()] }), "see t, see h");

    let filter = || vec![FieldTest { path: "user".into(), test: Some(field_test::Test::Present(true)) }];
    for (user, needs) in [("eu-1", "read v {eu"), ("us-1", "read v")] {
        let lookup = LookupRequest { table: "v".into(), partition: vec![user.into()], ..LookupRequest::default() };
        add("Lookup", lookup.encode_to_vec(), needs);
        let filtered = FilteredLookupRequest { lookup: Some(lookup.clone()), filter: filter() };
        add("FilteredLookup", filtered.encode_to_vec(), needs);
        add("Pipeline", piped(call::Call::Lookup(lookup), false), needs);
    }

    use scan_request::Bounds::{Prefix, Range, Tag};
    let range = |from: &'static str, to: Option<&'static str>| {
        Some(Range(ScanRange { from: Some(from.into()), to: to.map(Into::into) }))
    };
    let scans = [
        ("t", None, "read t"),
        ("t", Some(Prefix("eu/".into())), "read t eu/"),
        ("t", Some(Prefix("eu".into())), "read t"),
        ("t", Some(Tag("eu".into())), "read t eu/"),
        ("t", range("eu/", Some("eu0")), "read t eu/"),
        ("t", range("eu/", Some("eu1")), "read t"),
        ("t", range("eu/", None), "read t"),
        // The cursors of these two scans would reveal other keys.
        ("h", Some(Prefix("eu/".into())), "read h"),
        ("h", Some(Tag("eu/1".into())), "read h"),
        ("h", Some(Prefix("eu/{a}".into())), "read h eu/"),
        ("v", Some(Prefix("{eu-1}".into())), "read v {eu"),
        ("v", Some(Prefix("{us-1}".into())), "read v"),
    ];
    for (table, bounds, needs) in scans {
        let scan = ScanRequest { table: table.into(), bounds, ..ScanRequest::default() };
        // A request for changes has the same first fields.
        let changes =
            ChangesRequest { wait_ms: 1, ..ChangesRequest::decode(&scan.encode_to_vec()[..]).expect("alike") };
        add("Scan ScanPage", scan.encode_to_vec(), needs);
        let filtered = FilteredScanRequest { scan: Some(scan.clone()), filter: filter() };
        add("FilteredScan", filtered.encode_to_vec(), needs);
        add("Changes ChangesPage", changes.encode_to_vec(), needs);
        add("Pipeline", piped(call::Call::ScanPage(scan), false), needs);
        add("Pipeline", piped(call::Call::Changes(changes), false), needs);
    }
}
