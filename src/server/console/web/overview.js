// The first page: whether the cluster works, and what to do if it does not.

import { drainButton } from './actions/drain.js';
import { h } from './dom.js';
import { bytes, count, date, duration, grouped, number, sum } from './format.js';
import { overviewCharts } from './history.js';
import { badge, banner, card, dataShards, events, facts, nodeBadge, preferredBadge, sentence, table, verdict } from './parts.js';

// Sentences shown for one code. Without a quorum, every shard has the same problem.
const SENTENCES_MAX = 3;
const EVENTS_MAX = 50;
const CERTIFICATE_WARNING_MS = 21 * 86400e3;

export function overview(state, change) {
  const { cluster, session } = state;
  if (cluster.nodes.length === 0) return [banner(verdict(cluster)), problems(cluster)];
  return [
    banner(verdict(cluster)),
    figures(cluster),
    h('div.columns', {},
      h('div.stack', {}, problems(cluster), overviewCharts(state, change), nodes(cluster), notes(cluster), protection(cluster, session)),
      events(cluster, EVENTS_MAX)),
  ];
}

function figures(cluster) {
  const [{ nodes, tables }, shards] = [cluster, dataShards(cluster)];
  const figure = (href, name, value, text) => h('a.card.figure', { href }, h('span', {}, name), h('strong', {}, value), h('small', {}, text));
  const part = (some, all) => `${number(some.length)} of ${number(all.length)}`;
  const views = tables.filter((table) => table.view).length;
  const stored = sum(shards, 'bytes');
  const reduced = shards.filter((shard) => shard.state === 'reduced').length;
  return h('div.figures', {},
    figure('#map', 'Nodes', part(nodes.filter((node) => node.alive), nodes), 'respond'),
    figure('#map', 'Shards', part(shards.filter((shard) => shard.leader), shards), reduced ? `serve, ${number(reduced)} with a copy missing` : 'serve; the catalog is not counted'),
    figure('#tables', 'Requests to shards', number(sum(shards, 'requests_per_second')), 'a second; one call can cause several'),
    figure('#tables', 'Tables', number(tables.length), [`including ${count(views, 'view')}`, stored > 0 && `, ${bytes(stored)} together`]));
}

function problems(cluster) {
  const problem = ([code, all]) => h('li', {},
    h('span.badge.code', { class: all[0].severity === 'error' ? 'bad' : 'warn' }, code),
    all.slice(0, SENTENCES_MAX).map((one) => h('p', {}, sentence(one.sentence))),
    all.length > SENTENCES_MAX && h('p.quiet', {}, sentence(`and ${number(all.length - SENTENCES_MAX)} more: \`trivet cluster status\` lists them`)),
    h('p.remedy', {}, h('strong', {}, 'What to do: '), sentence(all[0].remedy)));
  return cluster.problems.length > 0 && card('Problems', null, h('ul.list.problems', {}, [...grouped(cluster.problems, 'code')].map(problem)));
}

function notes({ notes }) {
  return notes.length > 0 && card('Notes', null, h('ul.list', {}, notes.map((note) => h('li', {}, sentence(note)))));
}

function nodes(cluster) {
  return card('Nodes', h('a', { href: '#map' }, 'Open the map'), table([
    { name: 'Node', cell: (node) => [h('strong', {}, `Node ${node.id}`), h('small', {}, node.address)] },
    { name: 'State', cell: nodeBadge },
    { name: 'Zone', cell: (node) => [preferredBadge(node, cluster), h('bdi', {}, node.zone || '–')] },
    { name: 'Version', cell: (node) => node.version },
    { name: 'Copies', numeric: true, cell: (node) => number(node.replicas) },
    { name: 'Leads', numeric: true, cell: (node) => number(node.leaders) },
    { name: 'Action', action: true, cell: drainButton },
  ], cluster.nodes));
}

function protection({ at_ms, backups, node }, session) {
  const pairs = [];
  if (session) {
    pairs.push(['Encryption', session.tls ? badge('good', 'TLS') : badge('warn', 'Off')]);
    pairs.push(['Login', session.enforced ? badge('good', 'Required') : badge('warn', 'Not required')]);
  }
  if (session?.certificate_expires_ms) {
    const left = session.certificate_expires_ms - at_ms;
    const tone = left < CERTIFICATE_WARNING_MS ? 'warn' : 'good';
    pairs.push([`Certificate of node ${node}`, left > 0 ? badge(tone, `Valid for ${duration(left)}`) : badge('bad', 'Expired')]);
  }
  for (const { place, due_ms } of backups) {
    pairs.push(['Next backup is due by', [badge(due_ms > at_ms ? 'good' : 'warn', date(due_ms)), h('small', {}, place)]]);
  }
  if (backups.length === 0) pairs.push(['Regular backups', h('span.quiet', {}, 'None known')]);
  return card('Security and backups', null, facts(pairs));
}
