//! A node forwards each change of an order once to the order's leader, and serves it itself if that one fails.

use tonic::{Request, Status};
use trivet_base::keyspace::slot;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::orders::v1::{CreateOrderRequest, OrderStatus, TransitionRequest, UpdateOrderRequest};

use crate::harness::{Cluster, DEADLINE, refused, with_long_deadline};

const FORWARDED: &str = "trivet_order_calls_forwarded_total";
const UPDATES: &str = "trivet_calls_total{method=\"update_order\"}";

/// A cluster with one paid order. All calls go to node 1.
struct Shop {
    cluster: Cluster,
    order_id: String,
    refunds: u32,
}

impl Shop {
    async fn start() -> Shop {
        let cluster = Cluster::relaxed(3).await;
        cluster.trivet(&["order", "setup", "--shards", "1"]).ok();
        cluster.gathered("orders").await;
        cluster.trivet(&["cluster", "pause"]).ok();

        let mut orders = OrdersClient::with_interceptor(cluster.bare(1), with_long_deadline);
        let new = CreateOrderRequest {
            request_id: "create".into(),
            business_key: "cart".into(),
            user_id: "Müller".into(),
            amount: "9000".into(),
            ..Default::default()
        };
        let order_id = orders.create_order(new).await.expect("created").into_inner().order.expect("an order").order_id;
        assert_eq!(slot(order_id.as_bytes()), slot(b"M%C3%BCller"));

        let payment = TransitionRequest {
            order_id: order_id.clone(),
            to: OrderStatus::Paid.into(),
            who: "till".into(),
            request_id: "pay".into(),
            ..Default::default()
        };
        orders.transition(payment).await.expect("paid");
        Shop { cluster, order_id, refunds: 0 }
    }

    /// Refunds 1.00, and checks that each refund so far has taken effect once.
    async fn refund_as(&mut self, user: &'static str) -> Result<(), Status> {
        let mut request = Request::new(UpdateOrderRequest {
            order_id: self.order_id.clone(),
            request_id: format!("refund-{}", self.refunds),
            who: "desk".into(),
            refund: Some("1".into()),
            ..Default::default()
        });
        request.metadata_mut().insert("trivet-user", user.parse().expect("ASCII"));
        request.set_timeout(DEADLINE);
        let answer = OrdersClient::new(self.cluster.bare(1)).update_order(request).await?.into_inner();

        self.refunds += 1;
        assert_eq!(answer.order.expect("an order").refunded, format!("{}.00", self.refunds));
        Ok(())
    }

    async fn refund(&mut self) {
        self.refund_as("ana").await.expect("refunded");
    }

    async fn counts(&self, metric: &str) -> Vec<u32> {
        let count = async |id| self.cluster.metric(id, metric).await as u32;
        futures::future::join_all([1, 2, 3].map(count)).await
    }

    /// Makes a node the leader, and refunds until node 1 forwards to it.
    async fn lead_from(&mut self, leader: u64) {
        self.cluster.transfer("orders", &self.order_id, leader).await;
        // The answer names the new leader.
        self.refund().await;

        let before = self.cluster.metric(1, FORWARDED).await;
        while self.cluster.metric(1, FORWARDED).await == before {
            assert!(self.refunds < 500, "node 1 forwards nothing");
            self.refund().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_change_is_forwarded_and_counted_once_and_survives_a_frozen_or_killed_leader() {
    let mut shop = Shop::start().await;
    shop.lead_from(2).await;

    // Node 1 first sends to node 2, which no longer leads, and must not pass the call on.
    shop.lead_from(3).await;
    let forwarded = shop.counts(FORWARDED).await;
    assert!(forwarded[0] <= shop.refunds + 1 && forwarded[1..] == [0, 0], "{forwarded:?}");
    assert_eq!(shop.counts(UPDATES).await, [shop.refunds, 0, 0]);

    shop.cluster.pause(3);
    shop.refund().await;
    shop.cluster.resume(3);
    shop.cluster.healthy().await;

    shop.lead_from(2).await;
    shop.cluster.kill(2);
    shop.refund().await;

    // The leader itself forwards nothing.
    shop.cluster.transfer("orders", &shop.order_id, 1).await;
    shop.refund().await;
    let before = shop.cluster.metric(1, FORWARDED).await;
    shop.refund().await;
    assert_eq!(shop.cluster.metric(1, FORWARDED).await, before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_forwarded_change_counts_once_for_the_limit_of_its_end_user() {
    let mut shop = Shop::start().await;
    let rules = shop.cluster.root().join("rules.toml");
    let rule = "[few]\nmatch = { table = 'orders', verb = 'write', user = 'Müller' }\nlimit = '2/day'\n\
        [none]\nmatch = { table = 'orders', user = 'eve' }\nrefuse = true\n";
    std::fs::write(&rules, rule).expect("written");
    shop.cluster.trivet(&["rule", "apply", &rules.display().to_string()]).ok();
    shop.lead_from(2).await;

    refused(shop.refund_as("eve").await, "REFUSED_BY_RULE");
    for _ in 0..2 {
        shop.refund_as("M%C3%BCller").await.expect("within the limit");
    }
    refused(shop.refund_as("M%C3%BCller").await, "RATE_LIMITED");
}
