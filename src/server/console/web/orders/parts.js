// Elements and checks that the pages of orders share. An order is the ProtoJSON of `trivet.orders.v1.Order`.

import { visible } from '../browse/bytes.js';
import { data } from '../browse/values.js';
import { h } from '../dom.js';
import { address, badge, sentence } from '../parts.js';

// The statuses in the order in which orders pass through them, each with its tone and label.
export const STATUSES = new Map([
  ['awaiting_payment', ['idle', 'Awaiting payment']],
  ['paid', ['info', 'Paid']],
  ['shipped', ['info', 'Shipped']],
  ['completed', ['good', 'Completed']],
  ['cancelled', ['warn', 'Cancelled']],
  ['refunding', ['warn', 'Refunding']],
  ['refunded', ['warn', 'Refunded']],
]);
const STATUS_PREFIX = 'ORDER_STATUS_';
// `orders` alone may be a table of the shop's own.
const SERVICE_TABLES = ['orders', 'order_keys'];

export const toProtoStatus = (name) => STATUS_PREFIX + name.toUpperCase();
export const toneAndLabel = (protoStatus) => STATUSES.get(protoStatus.slice(STATUS_PREFIX.length).toLowerCase()) ?? ['idle', 'Unknown'];
export const statusBadge = (order) => badge(...toneAndLabel(order.status));

// Words of a person or program, which cannot reorder the text around them.
export const words = (text) => h('bdi', {}, visible(text));

// Amounts stay the decimal texts that the node has sent.
export const money = (amount, order) => (order.currency ? `${amount} ${visible(order.currency)}` : amount);
export const amountOf = (order) => money(order.credit ? `-${order.credit}` : order.amount, order);

export const orderAddress = (id) => address('#order', { id });
export const orderLink = (id) => h('a', { href: orderAddress(id) }, data(id));
export const userLink = (user) => h('a', { href: address('#orders', { search: user }) }, data(user));

export const isSetUp = (cluster) => SERVICE_TABLES.every((name) => cluster.tables.some((table) => table.name === name));

export function notSetUp() {
  return h('section.card.off', {},
    h('h2', {}, 'This cluster does not have the tables of the order service'),
    h('p', {}, sentence('run `trivet order setup` to create them. Orders in a table of your own are under Tables')));
}

// A link from a row of the order service to the page of its order. False for any other row.
export function orderButton(cluster, table, json) {
  const id = new Map([['orders', json?.order_id], ['orders_archive', json?.order?.order_id]]).get(table);
  return isSetUp(cluster) && typeof id === 'string' && h('a.button.show-order', { href: orderAddress(id) }, 'Show the order');
}
