// One order, live or archived: its amounts, items, own fields, trace and updates.

import { fieldText, fieldsOf, indent } from '../browse/bytes.js';
import { reloadButton } from '../browse/loader.js';
import { data, heading, levelFor, outdatedNotice } from '../browse/values.js';
import { h } from '../dom.js';
import { moment, number } from '../format.js';
import { address, badge, card, empty, facts, table } from '../parts.js';
import { STATUSES, amountOf, isSetUp, money, notSetUp, statusBadge, toneAndLabel, userLink, words } from './parts.js';

// The service keeps its own state in these fields, and sends their meaning in other fields of the order.
const RESERVED_FIELDS = ['credit', 'currency', 'erased', 'no_stock', 'refunded', 'steps', 'stock'].map((name) => `trivet_${name}`);

const at = (ms) => moment(Number(ms));
const ownFields = (json) => [...fieldsOf(json) ?? []].filter(([name]) => !RESERVED_FIELDS.includes(name));

export async function loadOrder(params, cluster, call) {
  if (!isSetUp(cluster)) return { isMissing: true };
  return call('orders.v1.Orders/GetOrder', { orderId: params.get('id') ?? '', level: levelFor() });
}

export function order({ isMissing, header, order: shown, archived }) {
  if (isMissing) return notSetUp();

  const fields = ownFields(shown.fields);
  const everywhere = h('a.button', { href: address('#find', { key: shown.orderId }) }, 'Find rows and jobs');
  return [
    heading([h('a', { href: '#orders' }, 'Orders')], [data(shown.orderId), statusBadge(shown), archived && badge('idle', 'Archived')], everywhere, reloadButton()),
    outdatedNotice(undefined, header.degraded),
    shown.erased && h('p.notice.info', {}, 'The user of this order was erased. The user id is random, and the own fields and notes were removed.'),
    h('div.columns.order', {},
      h('div.stack', {},
        h('section.card', {}, facts(summary(shown))),
        h('div.items', {}, card('Items', null, shown.items.length > 0 ? items(shown) : empty('The order has no items.'))),
        fields.length > 0 && h('div.fields', {}, card('Own fields', null, facts(fields.map(([name, json]) => [data(name), data(fieldText(indent(json)))]))))),
      h('div.stack', {},
        timeline('trace', 'Trace', shown.trace.map(step)),
        timeline('updates', 'Updates', shown.changes.map((change) => update(change, shown))))),
  ];
}

function summary(shown) {
  const amount = shown.credit ? 'Credit note' : shown.refunded ? 'Amount after refunds' : 'Amount';
  return [
    ['User', userLink(shown.userId)],
    ['Business key', data(shown.businessKey)],
    [amount, h('strong', {}, amountOf(shown))],
    shown.refunded && ['Partial refunds', money(shown.refunded, shown)],
    shown.step && ['Step', data(shown.step)],
    ['Created', at(shown.createdMs)],
    ['Status since', at(shown.updatedMs)],
    ['Revision', String(shown.revision)],
  ].filter(Boolean);
}

function items(shown) {
  const product = (item) => [
    h('a', { href: address('#find', { key: item.productId }) }, data(item.productId)),
    item.noStock && [' ', badge('idle', 'Without stock')],
    ownFields(item.fields).map(([name, json]) => h('small', {}, data(name), ': ', data(fieldText(json)))),
  ];
  return table([
    { name: 'Product', cell: product },
    { name: 'Quantity', numeric: true, cell: (item) => number(item.quantity) },
    { name: 'Price of one', numeric: true, cell: (item) => (item.price ? money(item.price, shown) : '–') },
  ], shown.items);
}

// `entries` are oldest first.
function timeline(name, label, entries) {
  return entries.length > 0 && card(label, h('span.quiet', {}, 'newest first'), h(`ol.events.${name}`, { tabindex: 0 }, entries.reverse()));
}

function entry(tone, label, { atMs, who, note }, details = []) {
  return h('li', { class: tone },
    h('time', {}, at(atMs)),
    h('p', {}, h('strong', {}, label), who && [' by ', words(who)]),
    details.filter(Boolean).map((detail) => h('p', {}, detail)),
    note && h('small', {}, words(note)));
}

const step = (one) => entry(...toneAndLabel(one.to), one);

function update(change, shown) {
  const field = ([name, json]) => (json === 'null' ? ['Removed ', data(name)] : ['Set ', data(name), ' to ', data(fieldText(json))]);
  return entry(change.refund ? 'warn' : 'info', 'Updated', change, [
    change.to && ['Moved to ', STATUSES.get(change.to)?.[1] ?? data(change.to)],
    change.refund && `Refunded ${money(change.refund, shown)}`,
    change.userId && ['Moved from the user ', data(change.formerUserId), ' to ', data(change.userId)],
    ...ownFields(change.fields).map(field),
    ...change.jobs.map((job) => ['Put the job ', data(job)]),
  ]);
}
