//! `Queue.List`: the queues that a caller may read, with their counts.

use futures::{FutureExt, StreamExt, stream};
use trivet_base::runtime::{Clock, Instant, timeout_at};
use trivet_base::types::{Error, Result};
use trivet_client::queue::queue_of_table;
use trivet_wire::proto::queue::v1;

use super::guard::visible::Visible;
use super::library::AdmittedCall;
use super::outbound::ReadAccount;

/// Maximum number of queues in a page.
const PAGE_MAX: usize = 100;
/// Default limit of each count. It is low, because a page may count many queues.
const COUNTED_DEFAULT: u64 = 4_096;
/// Number of queues that one call counts at the same time.
const COUNTS_AT_ONCE: usize = 4;

/// Returns a page of queues. A queue that cannot be counted does not fail the call.
pub async fn page(
    call: AdmittedCall,
    clock: &Clock,
    visible: Visible,
    request: v1::ListRequest,
) -> Result<v1::ListResponse> {
    let limit = if request.limit == 0 { PAGE_MAX } else { request.limit as usize };
    if limit > PAGE_MAX {
        return Err(Error::invalid(format!("list at most {PAGE_MAX} queues at a time")));
    }

    // The rest of the call's time remains for the response.
    let until = clock.now() + call.timeout * 3 / 4;
    let tables = call.client().admin().within(call.timeout).tables().await?;
    let mut names = Vec::new();
    for table in tables.iter().map(|table| &table.table.name).filter(|table| visible.rows(table)) {
        names.extend(queue_of_table(table).filter(|name| Some(*name) > request.after.as_deref()).map(str::to_owned));
    }

    names.sort_unstable();
    let next = (names.len() > limit).then(|| names[limit - 1].clone());
    names.truncate(limit);

    let count_limit = if request.count_limit == 0 { COUNTED_DEFAULT } else { request.count_limit };
    let counts: Vec<_> = names.into_iter().map(|name| counted(&call, name, count_limit, until).boxed()).collect();
    let queues = stream::iter(counts).buffered(COUNTS_AT_ONCE).collect::<Vec<_>>().boxed().await;
    Ok(v1::ListResponse { queues, next })
}

async fn counted(call: &AdmittedCall, name: String, limit: u64, until: Instant) -> v1::QueueInfo {
    let count = async {
        let queue = call.queue(&name).await?;
        call.edge().metered(Some(&ReadAccount::default()), until).run(|| queue.count(Some(limit))).await
    };
    let counted = timeout_at(until, count).await;
    let (counts, error) = match counted {
        Some(Ok(counts)) => (Some(counts.into()), String::new()),
        Some(Err(error)) => (None, error.to_string()),
        None => (None, "the queue was not counted in time: retry the call, or list fewer queues".to_owned()),
    };
    v1::QueueInfo { name, counts, error }
}
