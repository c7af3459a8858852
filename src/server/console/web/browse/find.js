// Finds a key in all tables, views and queues, so that the user need not know where an order is stored.

import { h } from '../dom.js';
import { count } from '../format.js';
import { orderLink } from '../orders/parts.js';
import { address, badge, card, empty, queueOf, refusal, sentence, table, title } from '../parts.js';
import { excerptOf, fromInput, plainText, toBase64 } from './bytes.js';
import { attempt } from './loader.js';
import { jobBadge } from './queues.js';
import { checkField, data, excerpt, keyLink, levelFor, outdatedNotice, searchForm, selectField, submit, textField } from './values.js';

// A search makes one call for each table.
const TABLES_MAX = 64;
// After this time, a search begins no further call.
const SEARCH_MS_MAX = 10000;
// Browsers open six connections, and the refresh of the page needs some.
const CALLS_AT_ONCE = 4;
// These refusals only mean that the table cannot have such a key.
const NO_MATCH = ['UNKNOWN_DOCUMENT', 'UNKNOWN_TABLE', 'INVALID_REQUEST', 'KEY_TOO_LARGE'];

export async function loadFind(params, cluster, call) {
  if (!params.get('key')) return { params };
  const all = cluster.tables.filter(({ name }) => !params.has('table') || name === params.get('table'));
  const stopped = new Set(cluster.shards.filter(({ state }) => state === 'stopped').map((shard) => shard.table));
  return { params, result: await attempt(search(params, all.map((one) => ({ ...one, stopped: stopped.has(one.name) })), call)) };
}

async function search(params, all, call) {
  const key = fromInput(params.get('key'), params.has('hex'));
  const [waiting, answers, end] = [all.slice(0, TABLES_MAX).entries(), [], performance.now() + SEARCH_MS_MAX];
  const work = async () => {
    for (const [index, one] of waiting) {
      answers[index] = { ...one, ...await attempt(lookIn(one, key, call)) };
      if (performance.now() > end) return;
    }
  };
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, work));
  const failed = answers.filter(({ failure }) => failure && !NO_MATCH.includes(failure.reason));
  return {
    matches: answers.filter(({ link }) => link),
    failed,
    searched: answers.length - failed.length,
    skipped: all.length - answers.length,
    degraded: answers.some((answer) => answer.stopped && !answer.failure),
  };
}

// Returns the `link` to a match, its `kind` and its `value`; or null. A table with a `stopped` shard is read from any copy.
async function lookIn({ name, view, stopped }, key, call) {
  const [queue, text] = [queueOf(name), plainText(key)];
  if (queue) return text === null ? null : lookInQueue(queue, text, call);
  if (view) return lookInView(name, stopped ? { any: true } : levelFor(view), key, call);
  // Unlike a read, the history also finds a key that was deleted.
  const asked = { table: name, key: toBase64(key) };
  const row = stopped ? (await call('v1.Kv/Get', { ...asked, level: { any: true } })).found : (await call('v1.Kv/History', { ...asked, limit: 1 })).rows[0];
  if (row) return { link: keyLink(name, key), kind: rowKind(row), value: row.value !== undefined && excerptOf(row.value) };
  return name === 'order_keys' && text !== null ? lookForOrder(text, stopped ? { any: true } : levelFor(), call) : null;
}

async function lookForOrder(businessKey, level, call) {
  const { order, failure } = await attempt(call('orders.v1.Orders/GetOrder', { businessKey, level }));
  // The user may read `order_keys`, so the missing right is that on another table, whose own search reports it.
  if (failure?.reason === 'PERMISSION_DENIED') return null;
  if (failure) throw failure;
  return { link: orderLink(order.orderId), kind: 'The order with this business key' };
}

function rowKind({ value, expiresMs }) {
  if (value === undefined) return badge('warn', 'Deleted');
  return Number(expiresMs) <= Date.now() ? badge('warn', 'Expired') : 'Row';
}

async function lookInQueue(queue, key, call) {
  const job = await call('queue.v1.Queue/Get', { queue, key });
  return { link: h('a', { href: address('#queue', { name: queue, job: key }) }, data(key)), kind: ['Job ', jobBadge(job)], value: excerptOf(job.body) };
}

async function lookInView(name, level, key, call) {
  const text = plainText(key);
  if (text === null) return null;
  const { rows } = await call('v1.Kv/Lookup', { table: name, partition: [text], limit: 1, level });
  const link = h('a', { href: address('#rows', { table: name, value0: text }) }, data(text));
  return rows.length > 0 ? { link, kind: 'Rows with this value', value: excerptOf(rows[0].value) } : null;
}

export function find({ params, result }, { cluster }) {
  const tables = [['', 'All tables'], ...cluster.tables.map(({ name }) => [name, name]).sort()];
  return [
    title('Find', 'Looks for a whole key in tables and queues, and for a value in views.'),
    h('section.card', {}, searchForm('#find', {},
      textField(params, 'key', 'Key, order id, business key or user', { required: true }),
      selectField(params, 'table', 'In', tables),
      checkField(params, 'hex', 'Hex'),
      submit('Find'))),
    result && (result.failure ? refusal(result.failure) : results(result)),
  ];
}

function results({ matches, failed, searched, skipped, degraded }) {
  const denied = failed.filter(({ failure }) => failure.reason === 'PERMISSION_DENIED').map(({ name }) => name);
  const broken = failed.filter(({ name }) => !denied.includes(name));
  return [
    outdatedNotice(undefined, degraded),
    card(count(matches.length, 'match', 'matches'), h('span.quiet', {}, `in ${count(searched, 'table')}`),
      matches.length === 0
        ? empty('Nothing has this key. To search by the beginning of a key, open its table.')
        : h('div.records', {}, table([
          { name: 'Key', cell: ({ link, name }) => [link, h('small', {}, `in ${name}`)] },
          { name: 'Found', cell: ({ kind }) => kind },
          { name: 'Value', wide: true, cell: ({ value }) => (value ? excerpt(value) : '–') },
        ], matches))),
    denied.length > 0 && h('p.notice.warn', {}, sentence(`not searched, because you lack the right \`read\`: ${denied.join(', ')}`)),
    broken.length > 0 && [h('p.notice.warn', {}, `Not searched, because of an error: ${broken.map(({ name }) => name).join(', ')}.`), refusal(broken[0].failure)],
    skipped > 0 && h('p.notice.warn', {}, `The search has reached its limit, and has left out ${count(skipped, 'table')}. Choose a table to search in it.`),
  ];
}
