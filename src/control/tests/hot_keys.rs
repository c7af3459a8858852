//! More buyers of the same few products do not multiply the work for each commit, wherever the coordinators are.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::runtime::simulation::{DiskPace, Scope};
use trivet_base::runtime::{random_u64, sleep};
use trivet_base::types::{Action, NodeId, Rank, Read, ReadLevel, Request, RequestId, Response, Transaction};
use trivet_node::Node;
use trivet_node::router::Context;

use super::House;
use super::world::now;

/// The keys of the table `t`, which counts the pieces sold.
const PRODUCTS: [&str; 6] = ["cup", "jar", "lid", "mug", "pot", "tea"];
const CART_SIZE: usize = 3;
/// With these disks, the buyers are more than the products can serve within the timeout of a call.
const BUYERS: usize = 160;
const SLOW_DISK: DiskPace = DiskPace { write: Duration::ZERO, sync: Duration::from_millis(8), work: Duration::ZERO };
/// The timeout of a call and the pause before its repeat, as in the client.
const CALL_TIMEOUT: Duration = Duration::from_secs(1);
const CALL_PAUSE: Duration = Duration::from_millis(50);
/// A buyer that needs more calls has starved.
const CALLS_MAX: usize = 30;

/// The first key of a purchase, whose shard coordinates it.
#[derive(Clone, Copy)]
enum FirstKey {
    Product,
    Wallet,
}

/// A cluster without carriers, in which each buyer makes one purchase.
struct RushedShop {
    nodes: Vec<(Arc<Node>, Scope)>,
    coordinators: Mutex<BTreeSet<NodeId>>,
    house: House,
}

impl RushedShop {
    fn of(nodes: u64) -> RushedShop {
        let mut house = House::of(nodes);
        house.create(1, "t", 6);
        house.create(1, "wallets", nodes as u32);
        house.create(1, "receipts", 1);
        house.settle(1);

        let with_slow_disk = |id| {
            let scope = house.ask(id, async |_| Scope::current());
            scope.set_pace(SLOW_DISK);
            (house.node(id).clone(), scope)
        };
        RushedShop { nodes: (1..=nodes).map(with_slow_disk).collect(), coordinators: Mutex::default(), house }
    }

    /// Sends a transaction to the leader of its first key, and returns whether it has committed.
    async fn call(&self, transaction: &Transaction) -> bool {
        let (table, operation) = transaction.operations[0].clone();
        let directory = self.house.node(3).directory();
        let entry = directory.table_by_name(&table).expect("the table");
        let shard = entry.shards.locate(&entry.layout.encode(&operation.key));
        let Some(leader) = self.house.leader_now(shard.id) else { return false };
        self.coordinators.lock().insert(NodeId(leader));

        let (node, scope) = self.nodes[leader as usize - 1].clone();
        // Real nodes learn that the others are alive when they compare clocks, which these nodes do not.
        self.nodes.iter().for_each(|(other, _)| node.member().peers().note_answer(other.id()));

        let request = Request::Transact(transaction.clone());
        let context = Context { forwarded: true, ..Context::new(now() + CALL_TIMEOUT, Rank::TOP) };
        let call = scope.spawn(async move { node.router().execute(&table, request, context).await.is_ok() });
        call.await.expect("the node runs")
    }

    async fn buy(&self, buyer: usize, first: FirstKey) {
        let mut products = PRODUCTS;
        products.sort_by_cached_key(|_| random_u64());
        let wallet = matches!(first, FirstKey::Wallet).then(|| ("wallets", buyer.to_string()));
        let cart = products[..CART_SIZE].iter().map(|&product| ("t", product.to_owned()));

        let request = RequestId { client: random_u64(), sequence: 1, issued_ms: self.house.node(3).clock().wall_ms() };
        let mut transaction = Transaction { request: Some(request), ..Transaction::default() };
        for (table, key) in wallet.into_iter().chain(cart).chain([("receipts", buyer.to_string())]) {
            transaction = transaction.then(table, key, Action::Increment { delta: 1 });
        }

        for _ in 0..CALLS_MAX {
            if self.call(&transaction).await {
                return;
            }
            sleep(CALL_PAUSE).await;
        }
        panic!("buyer {buyer} has starved, after {} prepared receipts in all", self.prepared_receipts());
    }

    /// Each attempt prepares one receipt, whether it commits or aborts.
    fn prepared_receipts(&self) -> usize {
        let table = self.house.node(3).directory().table_by_name("receipts").expect("the table").descriptor.id;
        let replicas = self.nodes.iter().flat_map(|(node, _)| node.replicas().of_tables());
        replicas.filter(|shard| shard.state().table == table).map(|shard| shard.load().written() as usize).sum()
    }

    fn sold(&self, product: &'static str) -> usize {
        let read = Read { keys: vec![product.into()], level: ReadLevel::Linearizable, any_replica: false };
        let Ok(Response::Values(values)) = self.house.ask_leader(product, &Request::Read(read)) else {
            panic!("{product} cannot be read")
        };
        String::from_utf8_lossy(&values[0].body.as_ref().expect("a counter").value).parse().expect("a number")
    }

    /// Lets all buyers come at once, and checks the work for their purchases.
    fn check_rush(&self, first: FirstKey) {
        self.house.ask(3, async |_| join_all((0..BUYERS).map(|buyer| self.buy(buyer, first))).await);

        let prepares = self.prepared_receipts();
        let aborted = prepares - BUYERS;
        assert!(aborted <= BUYERS / 4, "{prepares} prepares and {aborted} aborted attempts for {BUYERS} commits");
        assert_eq!(PRODUCTS.map(|product| self.sold(product)).iter().sum::<usize>(), BUYERS * CART_SIZE);
        assert!(self.coordinators.lock().len() > self.nodes.len() / 2, "few nodes have coordinated");
    }
}

#[test]
fn a_rush_on_several_hot_keys_aborts_few_attempts() {
    RushedShop::of(3).check_rush(FirstKey::Product);
}

#[test]
fn a_rush_from_the_coordinators_of_nine_nodes_aborts_few_attempts() {
    RushedShop::of(9).check_rush(FirstKey::Wallet);
}
