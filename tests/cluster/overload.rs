//! A shard whose log cannot keep up refuses the least important writes.

use std::cell::Cell;
use std::time::Duration;

use futures::future::{join_all, join3};
use tonic::{Request, Status};

use crate::harness::{Cluster, HEALTHY_WITHIN, Shim, get, put};

/// The bulk writers together send several times as much as one log entry holds.
const BULK_WRITERS: usize = 100;
const BULK_BYTES: usize = 64 << 10;

fn with_class<T>(message: T, class: &str) -> Request<T> {
    let mut request = Request::new(message);
    request.metadata_mut().insert("trivet-class", class.parse().expect("ASCII"));
    request
}

fn is_refused_by_the_shard<T>(result: &Result<T, Status>) -> bool {
    result.as_ref().is_err_and(|status| status.message().contains("the shard cannot keep up"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_slow_log_refuses_forwarded_bulk_writes_but_no_critical_writes_and_no_reads() {
    let mut cluster = Cluster::unstarted(3);
    let Some(shims) = (1..=3).map(|id| Shim::of_node(&mut cluster, id)).collect::<Option<Vec<_>>>() else { return };
    (1..=3).for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 1).await;
    let (leader, _) = cluster.leader("t", "k").await;
    let follower = cluster.kv(leader % 3 + 1);
    shims.iter().for_each(|shim| shim.delay_syncs(Duration::from_millis(100)));

    let [refused, written, read] = [0_u32; 3].map(Cell::new);
    let goes_on = || refused.get() < 200 || written.get() < 30 || read.get() < 30;
    let bulk = join_all((0..BULK_WRITERS).map(|_| async {
        while goes_on() {
            let result = follower.clone().put(with_class(put("t", "bulk", vec![0; BULK_BYTES]), "bulk")).await;
            refused.update(|count| count + u32::from(is_refused_by_the_shard(&result)));
        }
    }));
    let critical = join_all((0..3).map(|_| async {
        while goes_on() {
            let result = follower.clone().put(with_class(put("t", "k", "v"), "critical")).await;
            assert!(!is_refused_by_the_shard(&result), "{result:?}");
            written.update(|count| count + u32::from(result.is_ok() && refused.get() > 0));
        }
    }));
    let reads = async {
        while goes_on() {
            let result = follower.clone().get(with_class(get("t", "k"), "bulk")).await;
            assert!(!is_refused_by_the_shard(&result), "{result:?}");
            read.update(|count| count + u32::from(result.is_ok() && refused.get() > 0));
        }
    };
    let ended = tokio::time::timeout(HEALTHY_WITHIN, join3(bulk, critical, reads)).await;
    assert!(ended.is_ok(), "refused {refused:?}, written {written:?}, read {read:?}");
}
