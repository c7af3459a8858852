// The newest orders by status and last change, in pages that lead in both directions, and the search for an order or a user.
//
// Without the index, each page scans the table. So the page is not live: it reads only when the user asks.

import { attempt, reloadButton } from '../browse/loader.js';
import { data, levelFor, outdatedNotice, searchForm, submit, textField, viewOf } from '../browse/values.js';
import { h } from '../dom.js';
import { moment, number } from '../format.js';
import { address, badge, card, empty, refusal, sentence, table, title } from '../parts.js';
import { countButton } from './count.js';
import { STATUSES, amountOf, isSetUp, notSetUp, orderLink, statusBadge, toProtoStatus, userLink } from './parts.js';

const ORDERS_PER_PAGE = 25;
// These refusals only mean that no order has the text as its id or its business key.
const NO_MATCH = ['UNKNOWN_DOCUMENT', 'INVALID_REQUEST'];
const TOO_LATE = ['DEADLINE_EXCEEDED', 'VIEW_BEHIND'];

export async function loadOrders(params, cluster, call) {
  if (!isSetUp(cluster)) return { isMissing: true };

  const search = params.get('search') || undefined;
  const status = STATUSES.has(params.get('status')) ? params.get('status') : null;
  const changed = params.get('changed') || undefined;
  const changedMs = changed && Math.max(0, Date.parse(changed));
  if (Number.isNaN(changedMs)) throw Object.assign(new Error('the time of the last change is not valid: open Orders, and choose it again'), { status: 400 });

  const selection = { statuses: status ? [toProtoStatus(status)] : [], userId: search, changedSinceMs: changedMs?.toString() };
  const request = { selection, pageSize: ORDERS_PER_PAGE, pageToken: params.get('page') ?? undefined, level: levelFor() };

  const [page, matches] = await Promise.all([attempt(call('orders.v1.Orders/ListOrders', request)), search ? findOrders(search, call) : []]);
  const source = sourceOf({ search, status, changed }, cluster);
  return { params, search, status, changed, page, matches, source, counter: { selection } };
}

// The `name` and `state` of the view that the list needs. Undefined if the list scans the table.
function sourceOf({ search, status, changed }, cluster) {
  const index = changed ? 'change' : status ? 'status' : 'time';
  const name = search ? 'orders_by_user' : `order_index_by_${index}`;
  const view = viewOf(cluster, name);
  return (view || search) && { name, state: view?.state ?? 'missing' };
}

// The orders with this id or business key, each with a `label`, and the failures of these reads.
async function findOrders(text, call) {
  const get = async (label, fields) => ({ label, ...await attempt(call('orders.v1.Orders/GetOrder', { ...fields, level: levelFor() })) });
  const [byId, byKey] = await Promise.all([get('The order with this id', { orderId: text }), get('The order with this business key', { businessKey: text })]);

  const isSame = byId.order && byId.order.orderId === byKey.order?.orderId;
  return (isSame ? [byId] : [byId, byKey]).filter(({ failure }) => !NO_MATCH.includes(failure?.reason));
}

export function orders(loaded, state, change) {
  const heading = h('div.tools', {}, title('Orders', 'Newest first. Archived orders are found by their id or business key.'), reloadButton());
  if (loaded.isMissing) return [heading, notSetUp()];

  const { params, page, matches, counter } = loaded;
  const failures = [...matches, page, counter].map(({ failure }) => failure).filter(Boolean);
  const distinct = new Map(failures.map((failure) => [failure.message, failure]));
  // An order that was found needs no note that no user has its id.
  const isOnlyMatch = matches.some(({ order }) => order) && page.orders?.length === 0 && !params.has('status') && !params.has('page');

  return [
    heading,
    h('section.card', {}, searchForm('#orders', {},
      textField(params, 'search', 'Order id, business key or user', { placeholder: 'All orders' }),
      textField(params, 'changed', 'Changed since', { type: 'datetime-local' }),
      submit('Find'))),
    outdatedNotice(undefined, [page, ...matches].some(({ header }) => header?.degraded)),
    matches.filter(({ order }) => order).map((match) => h('div.match', {}, card(match.label, null, orderTable([match])))),
    !isOnlyMatch && statusTabs(loaded),
    [...distinct.values()].map((failure) => explained(failure, loaded.source)),
    !isOnlyMatch && !page.failure && list(loaded, change),
  ];
}

function statusTabs({ search, changed, status: chosen }) {
  const tab = (status, label) => h('a', { href: address('#orders', { search, changed, status }), 'aria-current': status === chosen && 'page' }, label);
  return h('div.tabs', {}, tab(null, 'All'), [...STATUSES].map(([status, [, label]]) => tab(status, label)));
}

// The node's message about a timeout does not name its cause.
function explained(failure, source) {
  if (!TOO_LATE.includes(failure.reason) || source?.state === 'ready') return refusal(failure);

  const message = source
    ? `the view \`${source.name}\` is ${source.state}, and this list needs it: reload when Tables shows it as healthy`
    : 'the scan of all orders did not end in time: run `trivet order setup --index`, so that lists and counts need no scan';
  return refusal({ ...failure, message });
}

function list({ search, status, changed, page, matches, source, counter }, change) {
  const name = search ? ['Orders of the user ', data(search)] : 'Orders';
  const hasAny = page.orders.length > 0 || Boolean(page.pageToken || page.previousToken);

  return h('div.listed', {}, card(name, hasAny && countButton(counter, change),
    page.orders.length > 0 ? orderTable(page.orders) : empty(sentence(whyEmpty({ search, status, changed }, hasAny, matches))),
    pager({ search, changed, status }, page),
    !source && hasAny && h('small', {}, sentence('each page and each count scans all orders. With `trivet order setup --index`, they need no scan'))));
}

function whyEmpty({ search, status, changed }, hasOtherPages, matches) {
  if (hasOtherPages) return 'the orders of this page have changed meanwhile: go to another page';
  if (changed) return `no order ${search ? 'of this user ' : ''}${status ? 'with this status ' : ''}has changed since this time`;
  if (status) return `no order ${search ? 'of this user ' : ''}has this status`;
  if (!search) return 'no orders yet: `trivet order create` submits one, and `trivet order import` reads a file';
  return matches.length > 0 ? 'this user has no orders' : 'no order has this id, business key or user. The search needs the whole text, in the same case';
}

function orderTable(stored) {
  const pieces = (order) => order.items.reduce((all, item) => all + item.quantity, 0);
  const state = ({ order, archived }) => [statusBadge(order), archived && [' ', badge('idle', 'Archived')], order.step && h('small', {}, data(order.step))];

  return h('div.orders', {}, table([
    { name: 'Order', cell: ({ order }) => [orderLink(order.orderId), h('small', {}, data(order.businessKey))] },
    { name: 'Created', cell: ({ order }) => h('time', {}, moment(Number(order.createdMs))) },
    { name: 'User', cell: ({ order }) => userLink(order.userId) },
    { name: 'Status', cell: state },
    { name: 'Pieces', numeric: true, cell: ({ order }) => number(pieces(order)) },
    { name: 'Amount', numeric: true, cell: ({ order }) => amountOf(order) },
  ], stored));
}

function pager(selected, { previousToken, pageToken }) {
  const link = (name, page, text) => h(`a.button.${name}`, { href: address('#orders', { ...selected, page }) }, text);
  return Boolean(previousToken || pageToken) && h('div.links.pager', {},
    previousToken && link('first', null, 'Newest'),
    previousToken && link('previous', previousToken, 'Newer'),
    pageToken && link('next', pageToken, 'Older'));
}
