// The slow calls of all nodes: a filter, the groups of the matching calls, and the newest of these calls.

import { h } from './dom.js';
import { count, duration, number, time } from './format.js';
import { address, bar, card, empty, loading, missing, sentence, table, title } from './parts.js';

const GROUPS_MAX = 20;
// The numbers of calls that the list shows at first, and after "Show more".
const [CALLS_FEW, CALLS_MANY] = [15, 200];
const FILTERS = ['table', 'method', 'cause', 'caller', 'user', 'key'];
const WAITS = new Map(Object.entries({
  queue: 'A turn on the processor',
  forward: 'Another node or call',
  leader: 'A leader',
  quorum: 'A proof of freshness',
  replication: 'A majority of copies',
  disk: 'The disk',
  view: 'A view to catch up',
  other: 'Something else',
}));

const cause = (name) => WAITS.get(name) ?? name;
const took = (us) => duration(us / 1000);
const problem = (code) => code && h('a.badge.code.warn', { href: '#overview' }, code);
const subject = ({ method, table }) => h('bdi', {}, h('strong', {}, method), ' ', table);

// The filter in the hash, without values that the node would refuse.
function filterOf(params) {
  const filter = Object.fromEntries(FILTERS.map((name) => [name, params.get(name) ?? '']));
  return { ...filter, cause: WAITS.has(filter.cause) ? filter.cause : '' };
}

export const slowRequest = (params) => address('slow', { ...filterOf(params), limit: CALLS_MANY, details: true });

export function slow({ slow, cluster, params, moreSlowCalls, failure }, change) {
  const filter = filterOf(params);
  const isFiltered = Object.values(filter).some(Boolean);
  const found = () => (slow.calls.length > 0
    ? [groups(slow, filter), list(slow, filter, moreSlowCalls, change)]
    : h('section.card', {}, empty(isFiltered ? 'No slow call matches the filter.' : 'No slow calls.')));
  return [
    title('Slow calls', sentence('calls of the last hour that took longer than the setting `log.slow_ms`. Each node records at most ten a second')),
    form(filter, isFiltered, cluster),
    slow ? [missing(slow.missing), found()] : !failure && loading(),
  ];
}

function form(filter, isFiltered, cluster) {
  const onsubmit = (event) => {
    event.preventDefault();
    location.hash = address('#slow', Object.fromEntries(new FormData(event.target)));
  };
  const input = (name, label) => h('label.field', {}, label, h('input', { name, value: filter[name], autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' }));
  const select = (name, label, options) => h('label.field', {}, label,
    h('select', { name, onchange: (event) => event.target.form.requestSubmit() },
      [['', 'Any'], ...options].map(([value, text]) => h('option', { key: value, value, selected: value === filter[name] }, text))));
  // The table of a call may have been dropped.
  const tables = new Set([...cluster.tables.map(({ name }) => name), filter.table].filter(Boolean).sort());
  return h('form.card.filter', { key: JSON.stringify(filter), onsubmit },
    select('table', 'Table', [...tables].map((name) => [name, name])),
    select('cause', 'Waited longest for', WAITS),
    input('method', 'Method'),
    input('caller', 'Caller or address'),
    input('user', 'End user'),
    input('key', 'Key begins with'),
    h('div.links', {}, h('button.button.primary', { type: 'submit' }, 'Filter'), isFiltered && h('a.button', { href: '#slow' }, 'Clear')));
}

function groups({ groups }, filter) {
  const only = ({ method, table, cause }) => address('#slow', { ...filter, method, table, cause });
  const order = groups.length > GROUPS_MAX ? `the ${GROUPS_MAX} with the most time` : 'most time first';
  return h('div.groups', {}, card(count(groups.length, 'group'), h('span.quiet', {}, order), table([
    { name: 'Call', cell: (group) => h('a', { href: only(group), title: 'Show only these calls' }, subject(group)) },
    { name: 'Waited longest for', cell: (group) => [cause(group.cause), ' ', problem(group.problem)] },
    { name: 'Last', cell: (group) => h('time', {}, time(group.last_ms)) },
    { name: 'Calls', numeric: true, cell: (group) => number(group.count) },
    { name: 'Failed', numeric: true, cell: (group) => number(group.failed) },
    { name: 'Worst', numeric: true, cell: (group) => took(group.worst_us) },
    { name: 'Together', numeric: true, cell: (group) => [took(group.total_us), bar(group.total_us / groups[0].total_us)] },
  ], groups.slice(0, GROUPS_MAX))));
}

function list({ calls, matching }, filter, more, change) {
  const shown = calls.slice(0, more ? CALLS_MANY : CALLS_FEW);
  const only = (name, value) => value && h('a', { href: address('#slow', { ...filter, [name]: value }), title: 'Show only these calls' }, h('bdi', { class: name === 'key' && 'data' }, value));
  const detail = (cell) => (call) => (call.hidden ? h('span.quiet', {}, 'Hidden') : cell(call) || '–');
  const details = [
    { name: 'Key', cell: detail((call) => call.key && [only('key', call.key.replace(/…$/, '')), call.key.endsWith('…') && '…', call.keys > 1 && h('small', {}, `and ${number(call.keys - 1)} more`)]) },
    { name: 'Caller', cell: detail((call) => (call.caller ? [only('caller', call.caller), h('small', {}, call.address)] : only('caller', call.address))) },
    { name: 'End user', cell: detail((call) => only('user', call.user)) },
  ];
  return h('div.calls', {}, card(count(matching, 'call'), h('span.quiet', {}, shown.length < matching ? `the newest ${shown.length}` : 'newest first'),
    shown.some((call) => call.hidden) && h('p.notice.info', {},
      sentence('to see keys, callers and end users, you need the right to read the whole table, and a node with the setting `http_data` on')),
    table([
      { name: 'Call', cell: (call) => [
        subject(call),
        h('small', {}, `${time(call.time_ms)}, node ${call.node}`, call.shard !== null && `, shard ${call.shard}`, call.forwarded && ', forwarded'),
        call.trace && h('small', {}, `trace ${call.trace}`),
      ] },
      ...(shown.every((call) => call.hidden) ? [] : details),
      { name: 'Waited longest for', cell: (call) => [call.waits.slice(0, 1).map(([name, us]) => `${cause(name)}, ${took(us)} `), problem(call.problem)] },
      { name: 'Took', numeric: true, cell: (call) => [took(call.took_us), call.failure && h('div', {}, h('span.badge.code.bad', {}, call.failure))] },
    ], shown),
    calls.length > CALLS_FEW && h('p.links', {}, h('button.button', { onclick: () => change({ moreSlowCalls: !more }) }, more ? 'Show fewer' : 'Show more'))));
}
