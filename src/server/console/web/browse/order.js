// A row of the orders service as an order: its status, its items and its trace.

import { h } from '../dom.js';
import { capital, moment } from '../format.js';
import { address, badge, card, facts, table } from '../parts.js';
import { shorten, visible } from './bytes.js';

const TABLES = ['orders', 'orders_archive'];
const TONES = new Map([['completed', 'good'], ['cancelled', 'warn'], ['refunding', 'warn'], ['refunded', 'warn']]);
// The service stores no more items or steps. Another program can write anything to these tables.
const ENTRIES_MAX = 200;

const text = (value) => (typeof value === 'string' ? visible(shorten(value)) : '–');
const status = (value) => capital(text(value).replaceAll('_', ' '));
const at = (ms) => moment(typeof ms === 'string' ? Number(ms) : null);
const entries = (list) => (Array.isArray(list) ? list.filter(Boolean).slice(0, ENTRIES_MAX) : []);
const search = (key) => (typeof key === 'string' ? h('a', { href: address('#find', { key }) }, h('bdi', {}, text(key))) : '–');

// `order` is the result of `parseExactly`. Returns false if it is no order.
export function orderCard(name, json) {
  const order = name === 'orders_archive' ? json?.order : json;
  if (!TABLES.includes(name) || typeof order?.order_id !== 'string' || typeof order.status !== 'string') return false;
  const [items, trace] = [entries(order.items), entries(order.trace)];
  const step = ({ to, at_ms, who, note }) => h('li', { class: TONES.get(to) ?? 'info' },
    h('time', {}, at(at_ms)),
    h('p', {}, h('strong', {}, status(to)), who && [' by ', h('bdi', {}, text(who))], note && h('small', {}, text(note))));
  return h('div.order', { class: trace.length > 0 && 'columns' },
    card(name === 'orders' ? 'Order' : 'Archived order', badge(TONES.get(order.status) ?? 'info', shorten(status(order.status), 24)),
      facts([
        ['User', search(order.user_id)],
        ['Amount', text(order.amount)],
        ['Business key', h('bdi', {}, text(order.business_key))],
        ['Created', at(order.created_ms)],
      ]),
      items.length > 0 && table([
        { name: 'Product', cell: (item) => search(item.product_id) },
        { name: 'Quantity', numeric: true, cell: (item) => text(item.quantity) },
        { name: 'Price', numeric: true, cell: (item) => text(item.price) },
      ], items)),
    trace.length > 0 && card('Steps', h('span.quiet', {}, 'newest first'), h('ol.events', { tabindex: 0 }, trace.reverse().map(step))));
}
