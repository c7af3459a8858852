// One order, live or archived: its money, items, own fields, refunds, trace and updates.

import { fieldText, fieldsOf, indent } from '../browse/bytes.js';
import { reloadButton } from '../browse/loader.js';
import { data, heading, levelFor, outdatedNotice } from '../browse/values.js';
import { h } from '../dom.js';
import { moment, number } from '../format.js';
import { address, badge, card, empty, facts, table } from '../parts.js';
import { STATUSES, amountOf, isSetUp, money, notSetUp, statusBadge, toneAndLabel, userLink, words } from './parts.js';

// The service keeps its own state in these fields, and sends their meaning in other fields of the order.
const RESERVED_FIELDS = ['credit', 'currency', 'erased', 'late_payment', 'no_stock', 'refunded', 'returned', 'steps', 'stock'].map((name) => `trivet_${name}`);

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
    shown.erased && h('p.notice.info', {}, 'The user of this order was erased. The user id is random. The notes were removed, and the own fields that the shop does not keep.'),
    latePaymentNotice(shown),
    h('div.columns.order', {},
      h('div.stack', {},
        h('section.card', {}, facts(summary(shown))),
        h('div.items', {}, card('Items', null, shown.items.length > 0 ? items(shown) : empty('The order has no items.'))),
        fields.length > 0 && h('div.fields', {}, card('Own fields', null, facts(fields.map(([name, json]) => [data(name), data(fieldText(indent(json)))]))))),
      h('div.stack', {},
        timeline('refunds', 'Refunds', shown.refunds.map((one) => refund(one, shown))),
        timeline('trace', 'Trace', shown.trace.map(step)),
        timeline('updates', 'Updates', shown.changes.map((change) => update(change, shown))))),
  ];
}

function latePaymentNotice(shown) {
  const late = shown.changes.find((change) => change.latePayment)?.latePayment;
  if (!late) return false;

  const isRefunded = Number(shown.kept) === 0;
  return h('p.notice.late', { class: isRefunded ? 'info' : 'warn' },
    `A payment of ${money(late, shown)} arrived after the cancellation. `,
    isRefunded ? 'It is refunded.' : `Do not ship the order, and refund ${money(shown.kept, shown)}.`);
}

function summary(shown) {
  const amount = shown.credit ? 'Credit note' : shown.refunded ? 'Amount after refunds' : 'Amount';
  const sums = shown.credit ? [] : [['Ordered', shown.ordered], ['Received', shown.received], ['Refunded', shown.totalRefunded], ['Kept', shown.kept]];
  return [
    ['User', userLink(shown.userId)],
    ['Business key', data(shown.businessKey)],
    [amount, h('strong', {}, amountOf(shown))],
    ...sums.map(([name, sum]) => [name, money(sum, shown)]),
    shown.step && ['Step', data(shown.step)],
    ['Created', at(shown.createdMs)],
    ['Status since', at(shown.updatedMs)],
    ['Last change', at(shown.changedMs)],
    ['Revision', String(shown.revision)],
  ].filter(Boolean);
}

function items(shown) {
  const product = (item) => [
    h('a', { href: address('#find', { key: item.productId }) }, data(item.productId)),
    item.returned > 0 && [' ', badge('warn', `${number(item.returned)} returned`)],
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

const returned = ({ productId, quantity }) => [`Returned ${number(quantity)} × `, data(productId)];
const refund = (one, shown) => entry('warn', money(one.amount, shown), one, one.returns.map(returned));

function update(change, shown) {
  const field = ([name, json]) => (json === 'null' ? ['Removed ', data(name)] : ['Set ', data(name), ' to ', data(fieldText(json))]);
  return entry(change.refund || change.latePayment ? 'warn' : 'info', 'Updated', change, [
    change.to && ['Moved to ', STATUSES.get(change.to)?.[1] ?? data(change.to)],
    change.refund && `Refunded ${money(change.refund, shown)}`,
    ...change.returns.map(returned),
    change.rejectsRefund && 'Rejected the refund',
    change.latePayment && `Received ${money(change.latePayment, shown)} after the cancellation`,
    change.userId && ['Moved from the user ', data(change.formerUserId), ' to ', data(change.userId)],
    ...ownFields(change.fields).map(field),
    ...change.jobs.map((job) => ['Put the job ', data(job)]),
  ]);
}
