// Elements for keys, values and versions, and the forms and headings of the pages that show them.

import { h } from '../dom.js';
import { bytes, capital, moment } from '../format.js';
import { address, badge } from '../parts.js';
import { plainText, timeOf, toHex, visible } from './bytes.js';
import { reload } from './loader.js';

// How long the browser gets to start a download.
const DOWNLOAD_MS = 60000;
const ANY_AGE = '18446744073709551615';

// Text from the cluster, which cannot reorder the text around it.
export const data = (text) => h('bdi.data', {}, visible(text));

// A key as text, or in hex. The badge tells it from a text that begins with `0x`.
export function keyText(key) {
  const text = plainText(key);
  return text === null ? [data(`0x${toHex(key)}`), ' ', badge('info', 'hex')] : data(text);
}

export function keyAddress(table, key, more = {}) {
  const text = plainText(key);
  return address('#key', { table, key: text ?? toHex(key), hex: text === null && 'on', ...more });
}

export const keyLink = (table, key) => h('a', { href: keyAddress(table, key) }, keyText(key));
export const tableLink = (table) => h('a', { href: address('#rows', { table }) }, table);

// The beginning of a value; see `excerptOf`.
export const excerpt = ({ size, line }) => (size === 0 ? h('span.quiet', {}, 'Empty') : h('bdi.data.excerpt', {}, line));

export const written = (version) => [h('time', {}, moment(timeOf(version))), h('small', {}, version)];

// A whole value; see `valueOf`.
export function valueBlock(value) {
  if (value.size === 0) return h('p.quiet', {}, 'The value is empty.');
  return [
    h('pre', { tabindex: 0 }, value.text),
    h('div.links', {},
      h('button.button.download', { type: 'button', onclick: () => download(value.bytes) }, 'Download'),
      h('span.quiet', {}, `${value.kind}, ${bytes(value.size)}`, value.cut && '. Only the beginning is shown.')),
  ];
}

function download(content) {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: 'value.bin' }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}

// What the cluster knows of the view with this name; undefined for a table.
export const viewOf = (cluster, name) => cluster.tables.find((table) => table.name === name)?.view ?? undefined;

// The newest data if the cluster can serve it, and otherwise any. A view that is not ready can serve no other.
export function levelFor(view) {
  return view && view.state !== 'ready' ? { any: true } : { orOlderMs: ANY_AGE };
}

// Warns if a read at `levelFor` may have missed writes.
export function outdatedNotice(view, degraded) {
  if (view && view.state !== 'ready') return h('p.notice.warn', {}, `The view is ${view.state}, so it may lack changes of its sources.`);
  return degraded && h('p.notice.warn', {}, 'The cluster cannot confirm that this is the newest data. It comes from one copy, and may be outdated.');
}

// The title of a page below `crumbs`, which are links to the pages above it.
export function heading(crumbs, name, ...buttons) {
  return h('div.tools.heading', {},
    h('div.title', {}, h('p.crumbs', {}, crumbs.map((crumb) => [crumb, ' / '])), h('h1', {}, name)),
    h('div.links', {}, buttons));
}

// The title and the tabs of a table or view.
export function tableHeading(page, table, view, ...buttons) {
  const tab = (hash, name) => h('a', { href: address(hash, { table }), 'aria-current': hash === page && 'page' }, name);
  const state = view && badge(view.state === 'ready' ? 'good' : 'warn', `${capital(view.state)} view`);
  return [
    heading([h('a', { href: '#tables' }, 'Tables')], [table, state], buttons),
    h('div.tabs', {}, tab('#rows', 'Rows'), tab('#definition', view ? 'Definition' : 'Settings')),
  ];
}

// A form that opens `page` with its fields and the `fixed` parameters.
export function searchForm(page, fixed, ...fields) {
  const onsubmit = (event) => {
    event.preventDefault();
    const hash = address(page, { ...fixed, ...Object.fromEntries(new FormData(event.target)) });
    if (hash === location.hash) reload();
    else location.hash = hash;
  };
  return h('form.search', { onsubmit }, fields);
}

// The fields of such a form show the parameter of the same name.
export function textField(params, name, label, more = {}) {
  const typing = { autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' };
  return h('label.field', {}, label, h('input', { name, value: params.get(name) ?? '', ...typing, ...more }));
}

export function selectField(params, name, label, options) {
  const option = ([value, text]) => h('option', { value, selected: value === params.get(name) }, text);
  return h('label.field.narrow', {}, label, h('select', { name }, options.map(option)));
}

export const checkField = (params, name, label) => h('label.check', {}, h('input', { type: 'checkbox', name, checked: params.has(name) }), label);
export const submit = (text) => h('button.button.primary', { type: 'submit' }, text);

// Links to the first and the next page of a list. The parameter `name` holds the position.
export function pager(page, params, name, next, [firstText, nextText] = ['First page', 'Next page']) {
  const at = (position) => address(page, { ...Object.fromEntries(params), [name]: position });
  return (params.has(name) || Boolean(next)) && h('div.links.pager', {},
    params.has(name) && h('a.button.first', { href: at(null) }, firstText),
    Boolean(next) && h('a.button.next', { href: at(next) }, nextText));
}
