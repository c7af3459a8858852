// Elements that several pages share.

import { h } from './dom.js';
import { capital, count, duration, nodeNames, time } from './format.js';

const CATALOG = 'the catalog';

// The states of a shard, worst first: tone, label and explanation.
export const SHARD_STATES = {
  stopped: ['bad', 'No majority', 'Too few of its copies respond. It accepts no writes until a majority is back.'],
  electing: ['bad', 'No leader', 'Its copies are electing a leader. Calls wait meanwhile.'],
  reduced: ['warn', 'Copy missing', 'It serves, because a majority of its copies responds.'],
  changing: ['info', 'Changing', 'It serves while it moves, splits or merges.'],
  healthy: ['good', 'Healthy', 'It has a leader, and all its copies respond.'],
};

// The roles of a cluster in a pair: tone, label, explanation, and the name of the other cluster.
export const ROLES = {
  primary: ['good', 'Primary', 'Accepts writes.', 'Its mirror'],
  mirror: ['info', 'Mirror', 'Answers only reads.', 'Its primary'],
  promoting: ['warn', 'Being promoted', 'Accepts no writes yet.', 'The old primary'],
  handing_over: ['warn', 'Handing over', 'Accepts no more writes.', 'Its mirror'],
  fenced: ['bad', 'Fenced', 'Refuses clients.', 'The other cluster'],
};

// The name of the queue that a table stores, if it stores one.
export const queueOf = (table) => /^queue\.(.+)/.exec(table)?.[1];

export const badge = (tone, text) => h('span.badge', { class: tone }, text);
export const empty = (text) => h('p.empty', {}, text);
export const loading = () => h('p.empty.loading', {}, 'Asking the nodes…');
export const missing = (nodes) => nodes.length > 0 && h('p.notice.warn', {}, `The calls of ${nodeNames(nodes)} are missing here: no report has arrived.`);
export const title = (name, text) => h('div.title', {}, h('h1', {}, name), h('p.quiet', {}, text));

// The hash of a page with these parameters. Absent and empty ones are left out.
export function address(page, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)).toString();
  return query ? `${page}?${query}` : page;
}

// A call that has failed. The node's message names the cause and the next step.
export function refusal(failure) {
  return h('p.notice.bad', { role: 'alert' }, sentence(failure.status ? failure.message : 'the node does not respond'));
}

export function card(name, aside, ...content) {
  return h('section.card', {}, h('div.head', {}, h('h2', {}, name), aside), content);
}

// A message of the node as a sentence. Commands stand between backticks.
export function sentence(text) {
  const whole = text.endsWith('.') ? text : `${text}.`;
  // A name such as `orders_by_user` keeps its case.
  const parts = (/^\w*[_.:]\w/.test(whole) ? whole : capital(whole)).split('`');
  return parts.map((part, index) => (index % 2 ? h('code', {}, part) : part));
}

export function facts(pairs) {
  return h('dl.facts', {}, pairs.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));
}

export function bar(share) {
  const width = `${Math.round(100 * (share || 0))}%`;
  return h('svg.bar', { 'aria-hidden': true }, h('rect', { width, height: '100%' }));
}

// A table whose rows become cards on a narrow screen. A column has a `name` and a function `cell`.
// It may be `numeric`, hold the button of an `action`, or be `wide` and take the remaining space. An element as its
// `heading` replaces the name in the first row.
export function table(columns, rows) {
  const side = (column) => [column.numeric && 'numeric', column.action && 'action', column.wide && 'wide'];
  const cell = (row) => (column) => h('td', { class: side(column), 'data-name': column.name }, column.cell(row));
  return h('table', {},
    h('thead', {}, h('tr', {}, columns.map((column) => h('th', { class: side(column), scope: 'col' }, column.heading ?? column.name)))),
    h('tbody', {}, rows.map((row) => h('tr', {}, columns.map(cell(row))))));
}

// A list to choose from. `options` are pairs of value and label.
export function choice(label, options, chosen, choose) {
  const option = ([value, text]) => h('option', { value, selected: value === chosen }, text);
  return h('label.choice', {}, label, h('select', { onchange: (event) => choose(event.target.value) }, options.map(option)));
}

// A link to the same page on another node, if its address is a plain host and port.
export function consoleLink(node) {
  const plain = /^([\w.-]+|\[[\da-f:.]+\]):\d+$/i.test(node.http_address);
  return h('a.button', { href: plain && `//${node.http_address}/console/${location.hash}` }, `Node ${node.id}`);
}

export function nodeBadge(node) {
  if (!node.alive) return badge('bad', 'Not responding');
  if (node.evacuated) return badge('warn', node.standing === 'serving' ? 'Evacuated' : `Evacuated, ${node.standing}`);
  return node.standing === 'serving' ? badge('good', 'Up') : badge('info', capital(node.standing));
}

export const preferredBadge = (node, cluster) => node.zone === cluster.preferred_zone && [badge('info', 'Preferred zone'), ' '];

// Says which cluster this is, because the two clusters of a pair have the same tables.
export function identity({ cluster, mirror }) {
  const name = h('strong', {}, `Cluster ${cluster}`);
  if (!mirror) return h('p.identity', {}, name);
  const [tone, label, text, other] = ROLES[mirror.role];
  const lag = mirror.lag_ms === null ? 'The lag of the mirror is unknown' : `The mirror is ${duration(mirror.lag_ms)} behind`;
  return h('p.identity', {}, name, badge(tone, label),
    h('span.quiet', {}, text, mirror.peer && ` ${other} is ${mirror.peer}.`),
    !['promoting', 'fenced'].includes(mirror.role) && h('strong.lag', {}, lag));
}

export function events(cluster, most) {
  const event = ({ at_ms, tone, text }) => h('li', { class: tone }, h('time', {}, time(at_ms)), h('p', {}, sentence(text)));
  return card('What happened', h('span.quiet', {}, 'newest first'),
    cluster.events.length === 0
      ? empty(`Node ${cluster.node} has noticed no change lately.`)
      : h('ol.events', { tabindex: 0 }, cluster.events.slice(0, most).map(event)));
}

// The shards of tables and views. As in `trivet cluster status`, the catalog does not count.
export const dataShards = (cluster) => cluster.shards.filter((shard) => shard.table !== CATALOG);

function stopped(cluster) {
  const [all, data] = [cluster.shards, dataShards(cluster)].map((shards) => shards.filter((shard) => shard.state === 'stopped').length);
  if (data === 0) return capital(CATALOG);
  return `${data} of ${count(dataShards(cluster).length, 'shard')}${all > data ? ` and ${CATALOG}` : ''}`;
}

// The state of the cluster for a person who does not know Trivet: tone, headline and explanation.
export function verdict(cluster) {
  const shards = (state) => cluster.shards.filter((shard) => shard.state === state).length;
  const down = cluster.nodes.filter((node) => !node.alive).map((node) => node.id);
  const silent = down.length > 0 ? `${capital(nodeNames(down))} ${down.length === 1 ? 'does' : 'do'} not respond. ` : '';
  if (cluster.nodes.length === 0) {
    return ['warn', 'Waiting for the other nodes', `Node ${cluster.node} is not a member of a cluster yet.`];
  }
  if (shards('stopped') > 0) {
    return ['bad', `${stopped(cluster)} cannot serve`,
      `${silent}A shard is a part of a table, and needs a majority of its copies. It continues by itself when the nodes ` +
      `are back. If only node ${cluster.node} is cut off, the others may still serve.`];
  }
  if (cluster.mirror?.role === 'fenced') {
    return ['bad', 'This cluster is fenced, and refuses clients', [silent, sentence('`trivet mirror status` names the next step')]];
  }
  if (shards('electing') > 0) {
    return ['warn', `Electing leaders for ${count(shards('electing'), 'shard')}`,
      `${silent}A shard is a part of a table. Its copies are choosing the one that takes the writes, which usually ` +
      'needs a few seconds at most. Calls to these shards wait meanwhile.'];
  }
  // A full disk or a failed replica can stop a shard that has a leader and a majority of responding nodes.
  const errors = cluster.problems.filter(({ severity }) => severity === 'error');
  const other = errors.find(({ code }) => code !== 'NODE_DOWN');
  if (other) {
    return ['warn', `${count(errors.length, 'problem needs', 'problems need')} attention`, [silent, sentence(other.sentence)]];
  }
  if (down.length > 0) {
    return ['warn', `${silent}All data is still served.`,
      'Every part of the data (shard) has a majority of its copies on the other nodes, and one of these leads it. ' +
      'No acknowledged write is lost. A node that returns catches up by itself.'];
  }
  if (cluster.problems.length > 0) {
    return ['warn', `The cluster is healthy, with ${count(cluster.problems.length, 'warning')}`, sentence(cluster.problems[0].sentence)];
  }
  return ['good', 'The cluster is healthy', 'Every node responds, and every part of the data (shard) has a leader.'];
}

export function banner([tone, headline, text], ...more) {
  return h('section.banner', { class: tone, role: 'status' },
    h('span.sign', { 'aria-hidden': true }, tone === 'good' ? '✓' : '!'),
    h('div', {}, h('h1', {}, headline), h('p', {}, text), more));
}
