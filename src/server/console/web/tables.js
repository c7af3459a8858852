// Tables and views with their size and load, and the age of each view.

import { h } from './dom.js';
import { capital, duration, grouped, number, size } from './format.js';
import { SHARD_STATES, address, badge, bar, card, choice, empty, loading, missing, queueOf, sentence, table, title } from './parts.js';

const ROWS_MAX = 200;
const ORDERS = [['name', 'Name'], ['bytes', 'Size'], ['reads_per_second', 'Reads'], ['writes_per_second', 'Writes']];

export function tables({ cluster, tables: measured, order = 'name', search = '' }, change) {
  if (!measured) return loading();
  const [byId, loads, ages] = [cluster.tables, measured.tables, measured.views].map((items) => grouped(items, 'id'));
  const shards = grouped(cluster.shards, 'table');
  const rows = cluster.tables
    .filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()))
    .map((row) => ({ ...loads.get(row.id)?.[0], ...row, age: ages.get(row.id)?.[0] }))
    .sort((a, b) => (b[order] ?? 0) - (a[order] ?? 0) || a.name.localeCompare(b.name));
  const rate = (name, field) => {
    const highest = Math.max(1, ...rows.map((row) => row[field] ?? 0));
    return { name, numeric: true, cell: (row) => [number(row[field]), bar(row[field] / highest)] };
  };
  const columns = [
    { name: 'Name', cell: ({ name, view }) => [
      h('a', { href: queueOf(name) ? address('#queue', { name: queueOf(name) }) : address('#rows', { table: name }) }, name),
      queueOf(name) && h('small', {}, 'a queue; the cluster reads it to count its jobs'),
      view && h('small', {}, `from ${view.sources.map((id) => byId.get(id)?.[0].name).join(', ')}`),
    ] },
    { name: 'State', cell: (row) => state(row, shards.get(row.name)) },
    { name: 'Shards', numeric: true, cell: (row) => h('a', { href: '#map', title: 'Show on the map', onclick: () => change({ table: row.name }) }, number(row.shards)) },
    { name: 'Copies', numeric: true, cell: (row) => number(row.copies) },
    { name: 'Rows, about', numeric: true, cell: (row) => (row.rows === null && measured.missing.length === 0 ? h('span.quiet', {}, 'Counting…') : number(row.rows)) },
    { name: 'Size', numeric: true, cell: (row) => size(row.bytes) },
    rate('Reads/s', 'reads_per_second'),
  ];
  const list = (kind, last, some) => card(`${capital(kind)}s`,
    some.length > ROWS_MAX && h('span.quiet', {}, `the first ${ROWS_MAX} of ${number(some.length)}`),
    some.length > 0
      ? h('div.even', {}, table([...columns, last], some.slice(0, ROWS_MAX)))
      : empty(sentence(search ? `no ${kind} has such a name` : `none yet: \`trivet ${kind} create\` creates one`)));
  return [
    h('div.tools', {},
      title('Tables and views', 'A view is derived from tables. The view contains every write that is older than its age.'),
      h('div.links', {},
        h('input', { type: 'search', name: 'search', value: search, placeholder: 'Find a name', 'aria-label': 'Find a name',
          oninput: (event) => change({ search: event.target.value }) }),
        choice('Sort by', ORDERS, order, (order) => change({ order })))),
    missing(measured.missing),
    list('table', rate('Writes/s', 'writes_per_second'), rows.filter((row) => !row.view)),
    list('view', { name: 'Age', numeric: true, cell: age }, rows.filter((row) => row.view)),
  ];
}

// The state of the worst shard. If all shards serve, a view that is not ready shows its own state.
function state({ view }, shards) {
  const [, [tone, label]] = Object.entries(SHARD_STATES).find(([name]) => shards.some((shard) => shard.state === name));
  return tone !== 'bad' && view && view.state !== 'ready' ? badge('warn', capital(view.state)) : badge(tone, label);
}

function age({ age }) {
  if (!age) return h('span.quiet', {}, 'Unknown');
  return [
    age.behind ? badge('warn', 'Behind') : badge('good', 'Current'),
    age.age_ms !== null && h('small', {}, `at most ${duration(age.age_ms)}`),
  ];
}
