// The map: a card for each node, with a tile for each copy of a shard that the node holds.

import { h } from './dom.js';
import { capital, grouped, nodeNames, number, size, sum } from './format.js';
import { SHARD_STATES, badge, banner, bar, choice, empty, events, facts, nodeBadge, preferredBadge, verdict } from './parts.js';

// With more shards, tiles are small and carry no number.
const NUMBERED_MAX = 120;
// With more tables on a node, its tiles form one block.
const TABLE_NAMES_MAX = 60;
const EVENTS_MAX = 50;
// The strongest colour means at least this many requests a second, so that an idle cluster does not look busy.
const BUSY_MIN = 30;

const holders = (shard) => [...shard.voters, ...shard.read_replicas].sort((a, b) => a - b);

export function map(state, change) {
  const { cluster } = state;
  const tables = grouped(cluster.shards, 'table');
  const shards = tables.get(state.table) ?? cluster.shards;
  const chosen = shards.find((shard) => shard.id === state.shard);
  const busiest = shards.reduce((most, shard) => Math.max(most, shard.requests_per_second ?? 0), BUSY_MIN);
  const onclick = ({ target }) => change({ shard: Number(target.dataset.shard) });
  const names = [['', 'All tables'], ...[...tables.keys()].map((name) => [name, name])];
  return [
    banner(verdict(cluster)),
    h('div.columns.story', {},
      h('div.stack', {},
        h('div.tools', {},
          h('p.quiet', {}, 'Each tile is one copy of a shard. The catalog lists the tables and nodes. Choose a tile to see the other copies.'),
          choice('Show', names, state.table, (table) => change({ table }))),
        zoneRules(cluster) || sharedLog(cluster.shards),
        h('div.nodes', { class: [shards.length > NUMBERED_MAX && 'dense', chosen && 'choosing'], onclick },
          cluster.nodes.map((node) => nodeCard(cluster, node, shards, chosen, busiest))),
        chosen && details(chosen, change),
        legend()),
      events(cluster, EVENTS_MAX)),
  ];
}

// Explains where an operator has sent the leaders.
function zoneRules({ nodes, preferred_zone }) {
  const out = nodes.filter((node) => node.evacuated).map((node) => node.id);
  return (preferred_zone || out.length > 0) && h('p.notice.info', {},
    preferred_zone && ['Zone ', h('bdi', {}, preferred_zone), ' is preferred: its nodes lead every shard that they can, however busy they get. '],
    out.length > 0 && `${capital(nodeNames(out))} ${out.length === 1 ? 'is' : 'are'} evacuated: the copies there lead only if no other can.`);
}

// Explains why one node leads most shards, which looks like a fault.
function sharedLog(shards) {
  const sharing = shards.filter((shard) => shard.shares_log && shard.leader);
  const most = [...grouped(sharing, 'leader')].find(([, led]) => led.length > 1 && 2 * led.length > shards.length);
  return most && h('p.notice.info', {}, `Node ${most[0]} leads most shards on purpose: ${number(most[1].length)} of them share a log, ` +
    'which makes writes cheaper. If the node gets too busy, the cluster spreads them.');
}

function nodeCard(cluster, node, shards, chosen, busiest) {
  const held = shards.filter((shard) => holders(shard).includes(node.id));
  const led = held.filter((shard) => shard.leader === node.id);
  const load = sum(led, 'requests_per_second');
  const tables = [...grouped(held, 'table')];
  const blocks = tables.length > TABLE_NAMES_MAX ? [['All tables', held]] : tables;
  const block = ([name, some]) => h('div', {}, h('h3', { title: name }, name), h('div.tiles', {}, some.map((shard) => tile(node, shard, chosen, busiest))));
  return h('section.card.node', { class: node.alive ? node.evacuated && 'evacuated' : 'down', 'data-node': node.id },
    h('div.head', {}, h('h2', {}, `Node ${node.id}`), nodeBadge(node)),
    h('small.place', { title: node.zone }, preferredBadge(node, cluster), node.zone || node.address),
    h('p.load', {}, h('span', {}, `Leads ${number(led.length)} of ${number(held.length)}`), h('span', {}, node.alive && `${number(load)} requests/s`)),
    bar(load / sum(shards, 'requests_per_second')),
    held.length === 0 ? empty('No copies') : h('div.blocks', {}, blocks.map(block)));
}

function tile(node, shard, chosen, busiest) {
  let [look, role] = ['follower', 'follower'];
  if (!node.alive) [look, role] = ['gone', 'unreachable'];
  else if (!shard.leader) [look, role] = ['unled', 'no leader'];
  else if (shard.leader === node.id) [look, role] = [`leader heat${Math.round((2 * shard.requests_per_second) / busiest)}`, 'leader'];
  else if (shard.read_replicas.includes(node.id)) [look, role] = ['reader', 'read replica'];
  return h('button.tile', {
    class: [look, role === 'leader' && shard.former_leader && 'new'],
    title: `Shard ${shard.id} of ${shard.table}: ${role}`,
    'aria-pressed': String(shard === chosen),
    'data-shard': shard.id,
  }, shard.id);
}

function details(shard, change) {
  const [tone, label, text] = SHARD_STATES[shard.state];
  const former = shard.former_leader && h('small', {}, `took over from node ${shard.former_leader}`);
  return h('section.card.details', {},
    h('div.head', {},
      h('h2', {}, `Shard ${shard.id} of ${shard.table}`),
      h('button.button', { onclick: () => change({ shard: null }) }, 'Close')),
    h('p', {}, badge(tone, label), ' ', text),
    facts([
      ['Leader', shard.leader ? [`Node ${shard.leader}`, former] : 'None'],
      ['Copies', capital(nodeNames(holders(shard)))],
      ['Requests/s', number(shard.requests_per_second)],
      ['Size', size(shard.bytes)],
    ]));
}

function legend() {
  const entry = (looks, name, text) => h('li', {},
    h('div', {}, looks.map((look) => h('span.tile', { class: look })), h('strong', {}, name)), h('small', {}, text));
  return h('ul.card.legend', { 'aria-label': 'Legend' },
    entry(['leader heat0', 'leader heat1', 'leader heat2'], 'Leader', 'Takes the writes of its shard. A stronger colour means more requests.'),
    entry(['follower'], 'Follower', 'Stores every write, and can take over if the leader fails.'),
    entry(['leader heat0 new'], 'New leader', 'Took over in the last 30 seconds.'),
    entry(['gone'], 'Unreachable', 'Its node does not respond.'),
    entry(['unled'], 'No leader', 'Waits for an election, or for a majority.'),
    entry(['reader'], 'Read replica', 'Serves reads, and cannot take over.'));
}
