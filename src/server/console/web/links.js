// The links with their state, lag and last error.

import { h } from './dom.js';
import { bytes, count, duration, number } from './format.js';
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
  { name: 'From', cell: ({ from, is_source }) => end(from, !is_source) },
  { name: 'To', cell: ({ to, is_source }) => end(to, is_source) },
  { name: 'Runner', cell: ({ state, runner }) => h('bdi', {}, (state !== 'not_running' && runner) || '–') },
  { name: 'Lag', numeric: true, cell: ({ lag_ms, max_lag_ms }) => (lag_ms > max_lag_ms ? badge('warn', duration(lag_ms)) : duration(lag_ms)) },
  { name: 'Rows copied', numeric: true, cell: ({ rows }) => number(rows) },
  { name: 'Dead letters', numeric: true, cell: ({ bad_rows }) => (bad_rows > 0 ? badge('bad', number(bad_rows)) : '0') },
];

export function links({ links: list }) {
  if (!list) return loading();
  return [title('Links', 'A link copies rows between a table and another system, and then follows their changes.'), content(list)];
}

function content({ links: all, failure }) {
  if (failure) return h('p.notice.bad', { role: 'alert' }, 'The links cannot be read. ', sentence(failure));
  if (all.length > 0) return h('section.card', {}, table(COLUMNS, all), all.map(notice));
  return card('No links yet', null,
    h('p', {}, sentence('list your databases, Kafka clusters, webhooks, directories and buckets in a connections file, and name it in the setting `links.connections` of the nodes')),
    h('p', {}, sentence('then `trivet link create FILE` creates a link. `trivet link --help` lists all commands')));
}

function end(name, isOwnTable) {
  return isOwnTable ? h('a', { href: address('#rows', { table: name }) }, name) : h('bdi', {}, name);
}

function stateBadge({ state, error }) {
  return error && ['starting', 'sweeping', 'following'].includes(state) ? badge('warn', 'Retrying') : badge(...STATES[state]);
}

// The findings about a link, and the next step. Further lines of an error can be statements to copy.
function notice({ name, state, error, bad_rows, mismatches, differences, high_log }) {
  const cause = state === 'not_running' ? 'no runner reports on it: start one that has its connections, or read the log of the runner' : error;
  const [first, ...lines] = (cause ?? '').split('\n');
  const warnings = [
    first.replace(/:$/, ''),
    bad_rows > 0 && `\`trivet link bad ${name}\` lists its dead letters`,
    differences > 0 && `the last verification found ${count(differences, 'difference')}: run \`trivet link verify ${name} --repair\``,
    high_log && `its database keeps ${bytes(high_log.bytes)} of log for it, and discards that at ${bytes(high_log.bytes_max)}`,
  ].filter(Boolean);
  const texts = mismatches > 0 ? [...warnings, `sweeps have repaired ${count(mismatches, 'row')}`] : warnings;
  const tone = warnings.length > 0 ? 'warn' : 'info';
  return texts.length > 0 && [
    h('p.notice', { class: STATES[state][0] === 'bad' ? 'bad' : tone },
      h('strong', {}, `${name}:`), texts.map((text) => [' ', h('bdi', {}, sentence(text))])),
    lines.length > 0 && h('pre', {}, lines.join('\n')),
  ];
}
