// The rows of a table or view, page by page. A table is searched by tag or prefix, and a view by value. Both take a filter.

import { h } from '../dom.js';
import { bytes, count } from '../format.js';
import { card, empty, refusal, sentence, table } from '../parts.js';
import { excerptOf, fieldsOfValue, fromBase64, fromInput, parseExactly, toBase64 } from './bytes.js';
import { valueColumns } from './columns.js';
import { attempt, reloadButton } from './loader.js';
import {
  checkField, excerpt, keyAddress, keyLink, levelFor, outdatedNotice, pager, searchForm, selectField, submit, tableHeading, textField, viewOf, written,
} from './values.js';

const ROWS_PER_PAGE = 25;
// A response ends with its shard, so it can be short or empty. A page is filled with at most this many.
const CALLS_PER_PAGE = 32;
// A page with this many bytes of values is complete.
const PAGE_BYTES_MAX = 4 << 20;
const TESTS = { '=': 'equal', '!=': 'notEqual', '<': 'less', '<=': 'lessOrEqual', '>': 'greater', '>=': 'greaterOrEqual' };
const CONDITION = /\s*([^\s<>=!,]+)\s*(!=|<=|>=|<|>|=)\s*("(?:[^"\\]|\\.)*"|[^\s,"]+)\s*(?:,|$)/gy;

export async function loadRows(params, cluster, call) {
  const name = params.get('table') ?? '';
  const known = cluster.tables.find((one) => one.name === name);
  // The description needs a quorum of the catalog, but the rows do not.
  const info = await call('v1.Table/Describe', { name }).catch((failure) => known ?? Promise.reject(failure));
  // Unlike `Describe`, the list does not examine the sources.
  const listed = info.view && (await call('v1.View/List', { partial: true, after: info.id - 1 })).views[0];
  const [view, definition] = [viewOf(cluster, name), listed && JSON.parse(listed.definition)];
  return { params, info, view, definition, page: await attempt(readPage(params, definition, levelFor(view), call)) };
}

// The names of the values that select a partition of a view.
function partitionNames({ sources }) {
  return [sources[0].partition_by].flat().map((part) => (typeof part === 'string' ? part : Object.keys(part)[0]));
}

// The fields that order the rows of a partition. The values of groups decide ties.
function orderNames({ order_by: ofGroups, sources: [first] }) {
  const declared = (ofGroups ?? first.order_by ?? []).map((field) => field.replace(/^-/, ''));
  return [...new Set([...declared, ...(first.group_by ?? []).map((path) => path.split('.').at(-1))])];
}

// Parses `status = paid, amount > 5`. As on the command line, an operand is JSON if it can be, and a text otherwise.
function conditions(text) {
  const found = [...text.matchAll(CONDITION)];
  if (found.map(([whole]) => whole).join('') !== text) {
    throw Object.assign(new Error('the conditions cannot be read: write them as `status = paid, amount >= 5`'), { status: 400 });
  }
  return found.map(([, path, test, operand]) => ({ path, [TESTS[test]]: parseExactly(operand) === undefined ? JSON.stringify(operand) : operand }));
}

// The method and the fields that select the rows.
function selection(params, definition) {
  const partition = definition ? partitionNames(definition).map((_, index) => params.get(`value${index}`) ?? '') : [];
  const where = params.get('where')?.trim() ?? '';
  if (partition.some(Boolean) || where || (definition && partition.length === 0)) {
    if (!partition.every(Boolean)) throw Object.assign(new Error('give a value for each field that partitions the view'), { status: 400 });
    return ['v1.Kv/Lookup', { partition, conditions: conditions(where) }];
  }
  const bound = params.get('by') === 'tag' ? 'tag' : 'prefix';
  return ['v1.Kv/ScanPage', params.has('text') ? { [bound]: toBase64(fromInput(params.get('text'), params.has('hex'))) } : {}];
}

// A filter needs another method, whose request contains the ordinary one.
function filtered(method, request, filter) {
  if (filter.length === 0) return [method, request];
  return method === 'v1.Kv/Lookup' ? ['v1.Kv/FilteredLookup', { lookup: request, filter }] : ['v1.Kv/FilteredScan', { scan: request, filter }];
}

async function readPage(params, definition, level, call) {
  const [method, fields] = selection(params, definition);
  const filter = conditions(params.get('filter')?.trim() ?? '');
  const asked = { table: params.get('table'), ...fields, reverse: params.has('reverse'), level };
  const page = { rows: [], cursor: params.get('cursor') ?? undefined, degraded: false };
  for (let calls = 0, size = 0; calls < CALLS_PER_PAGE && page.rows.length < ROWS_PER_PAGE && size < PAGE_BYTES_MAX; calls += 1) {
    const request = { ...asked, cursor: page.cursor, limit: ROWS_PER_PAGE - page.rows.length };
    const { header, rows, cursor } = await call(...filtered(method, request, filter));
    for (const row of rows) {
      page.rows.push({
        key: fromBase64(row.key),
        version: row.version,
        value: excerptOf(row.value),
        fields: params.has('raw') ? null : fieldsOfValue(row.value),
        // The row of a group comes from many documents.
        source: definition?.kind === 'rekeyed' && row.sourceKey && { table: definition.sources[row.source].table, key: fromBase64(row.sourceKey) },
        order: row.orderBy && excerptOf(row.orderBy),
      });
      size += page.rows.at(-1).value.size;
    }
    Object.assign(page, { cursor, degraded: header?.degraded });
    // Each further call would wait for the same outage.
    if (cursor === undefined || page.degraded) break;
  }
  return page;
}

export function rows({ params, info, view, definition, page }) {
  return [
    tableHeading('#rows', info.name, view, reloadButton()),
    h('section.card', { key: info.name }, definition ? byValue(params, definition) : byKey(params, info)),
    outdatedNotice(view, page.degraded),
    page.failure ? refusal(page.failure) : list(params, info, page),
  ];
}

function filterField(params) {
  return textField(params, 'filter', 'Filter', { placeholder: 'total > 100' });
}

function byKey(params, { name, partitioning, groupDelimiter }) {
  const tag = partitioning === 'HASH' ? 'Tag' : groupDelimiter !== undefined && 'Group';
  return searchForm('#rows', { table: name },
    tag && selectField(params, 'by', 'Search by', [['', 'Prefix'], ['tag', tag]]),
    textField(params, 'text', tag ? `Prefix or ${tag.toLowerCase()}` : 'Prefix', { placeholder: 'All rows' }),
    filterField(params),
    checkField(params, 'hex', 'Hex'),
    checkField(params, 'reverse', 'Reverse'),
    checkField(params, 'raw', 'Raw values'),
    submit('Show'),
    partitioning === 'HASH' && h('small', {}, sentence('the tag of `{42}:cart` is `42`. A hash table sorts only the keys of one tag')));
}

function byValue(params, definition) {
  const order = orderNames(definition);
  return searchForm('#rows', { table: params.get('table') },
    partitionNames(definition).map((name, index) => textField(params, `value${index}`, name, { placeholder: 'All rows' })),
    order.length > 0 && textField(params, 'where', 'Conditions', { placeholder: `${order[0]} >= 100` }),
    filterField(params),
    checkField(params, 'reverse', 'Reverse'),
    checkField(params, 'raw', 'Raw values'),
    submit('Show'),
    order.length > 0 && h('small', {}, `Conditions are separated by commas. They can test the fields that order the view: ${order.join(', ')}.`));
}

function list(params, { name }, { rows, cursor }) {
  const decoded = rows.some((row) => row.source);
  const order = (row) => h('a', { href: keyAddress(name, row.key) }, row.order.line === '{}' ? 'Open the row' : excerpt(row.order));
  const columns = [
    decoded
      ? { name: 'Source key', cell: (row) => [keyLink(row.source.table, row.source.key), h('small', {}, order(row))] }
      : { name: 'Key', cell: (row) => keyLink(name, row.key) },
    ...valueColumns(rows),
    { name: 'Size', numeric: true, cell: (row) => bytes(row.value.size) },
    { name: 'Written', cell: (row) => written(row.version) },
  ];
  const none = cursor ? 'No row has matched so far. The next page continues the search.' : 'No rows.';
  // The keyboard can scroll an element only if it takes the focus. With the key, each page begins at its top.
  const layout = rows.some((row) => row.fields?.size > 0) ? { class: 'documents', tabindex: 0, key: String(params) } : {};
  return card(count(rows.length, 'row'), h('span.quiet', {}, cursor ? 'more may follow' : params.has('cursor') && 'last page'),
    rows.length > 0 ? h('div.records', layout, table(columns, rows)) : empty(none),
    pager('#rows', params, 'cursor', cursor));
}
