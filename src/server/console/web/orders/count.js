// Counts the selected orders. A count can scan the whole table, so only a click starts it.

import { call } from '../api.js';
import { h } from '../dom.js';
import { count } from '../format.js';

// Each call counts for half of its deadline.
const CALLS_MAX = 64;

// `counter` belongs to one load of the list. It has the `selection`, and gets `running`, and then `total` or `failure`.
export function countButton(counter, change) {
  if (counter.total !== undefined) return h('strong.total', { role: 'status' }, `${count(counter.total, 'order')} in all, including the archive`);

  const onclick = async () => {
    if (counter.running) return;
    Object.assign(counter, { running: true, failure: null });
    change({});

    const result = await countOrders(counter.selection).then((total) => ({ total }), (failure) => ({ failure }));
    Object.assign(counter, { running: false, ...result });
    change({});
  };
  return h('button.button.count', { type: 'button', 'aria-disabled': String(Boolean(counter.running)), onclick }, counter.running ? 'Counting…' : 'Count all');
}

// A call that has not finished the count fails, and its body has the token for the next one.
function unfinished(failure) {
  if (failure.body?.pageToken === undefined) throw failure;
  return failure.body;
}

// Returns undefined if the user leaves the page before the end.
async function countOrders(selection) {
  const { hash } = location;
  let pageToken;
  for (let calls = 0; calls < CALLS_MAX; calls += 1) {
    if (location.hash !== hash) return undefined;
    const response = await call('orders.v1.Orders/CountOrders', { selection, pageToken }).catch(unfinished);
    if (response.count !== undefined) return Number(response.count);
    ({ pageToken } = response);
  }
  throw Object.assign(new Error('the shop has too many orders for a count in the console: run `trivet order list --count`'), { status: 400 });
}
