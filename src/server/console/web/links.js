// The links with their state, lag and last error.

import { h } from './dom.js';
import { duration, number } from './format.js';
import { address, badge, card, loading, sentence, table, title } from './parts.js';

// Tone and label.
const STATES = {
  starting: ['info', 'Starting'],
  sweeping: ['info', 'Sweeping'],
  following: ['good', 'Following'],
  paused: ['info', 'Paused'],
  stopped: ['bad', 'Stopped'],
  not_running: ['bad', 'Not running'],
};

const COLUMNS = [
  { name: 'Link', cell: ({ name }) => h('strong', {}, h('bdi', {}, name)) },
  { name: 'State', cell: stateBadge },
  { name: 'Table', cell: (link) => h('a', { href: address('#rows', { table: link.table }) }, link.table) },
  { name: 'Connection', cell: ({ connection }) => h('bdi', {}, connection) },
  { name: 'Runner', cell: ({ state, runner }) => h('bdi', {}, (state !== 'not_running' && runner) || '–') },
  { name: 'Lag', numeric: true, cell: ({ lag_ms, max_lag_ms }) => (lag_ms > max_lag_ms ? badge('warn', duration(lag_ms)) : duration(lag_ms)) },
  { name: 'Rows sent', numeric: true, cell: ({ rows }) => number(rows) },
  { name: 'Dead letters', numeric: true, cell: ({ bad_rows }) => (bad_rows > 0 ? badge('bad', number(bad_rows)) : '0') },
];

export function links({ links: list }) {
  if (!list) return loading();
  return [title('Links', 'A link copies the rows of a table to another system, and then follows their changes.'), content(list)];
}

function content({ links: all, failure }) {
  if (failure) return h('p.notice.bad', { role: 'alert' }, 'The links cannot be read. ', sentence(failure));
  if (all.length > 0) return h('section.card', {}, table(COLUMNS, all), all.map(notice));
  return card('No links yet', null,
    h('p', {}, sentence('list your webhooks, directories and buckets in a connections file, and name it in the setting `links.connections` of the nodes')),
    h('p', {}, sentence('then `trivet link create FILE` creates a link. `trivet link --help` lists all commands')));
}

function stateBadge({ state, error }) {
  return error && ['starting', 'sweeping', 'following'].includes(state) ? badge('warn', 'Retrying') : badge(...STATES[state]);
}

// The error of a link, and the next step.
function notice({ name, state, error, bad_rows }) {
  const texts = [
    state === 'not_running' ? 'no runner reports on it: start one that has its connection, or read the log of the runner' : error,
    bad_rows > 0 && `\`trivet link bad ${name}\` lists its dead letters`,
  ].filter(Boolean);
  return texts.length > 0 && h('p.notice', { class: STATES[state][0] === 'bad' ? 'bad' : 'warn' },
    h('strong', {}, `${name}:`), texts.map((text) => [' ', h('bdi', {}, sentence(text))]));
}
