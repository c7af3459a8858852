// Charts of the whole cluster and of its nodes. They share one time axis and one pointer.

import { nearest, plot } from './chart.js';
import { h } from './dom.js';
import { bytes, duration, nodeNames, number, percent, time } from './format.js';
import { address, choice, events, loading, title } from './parts.js';

// The number of colours for nodes in monitoring.css.
const COLOURS = 8;
const SPANS = [['300', '5 minutes'], ['900', '15 minutes'], ['3600', '1 hour']];
const SPAN_DEFAULT = '900';

const RATE = { format: number, least: 0.5 };
const COUNT = { format: number, least: 1 };
const TIME = { format: duration, least: 0.1 };
const SHARE = { format: percent, least: 0.01 };
const BYTES = { format: bytes, least: 1024, binary: true };

// A chart with `extreme` has no total. Its figure is that of the node which these words name.
const CHARTS = [
  { field: 'calls_per_second', name: 'Calls', text: 'a second', unit: RATE, overview: true },
  { field: 'reads_per_second', name: 'Reads', text: 'a second', unit: RATE },
  { field: 'writes_per_second', name: 'Writes', text: 'a second', unit: RATE },
  { field: 'call_p50_ms', name: 'Time of a call', text: 'median', unit: TIME },
  { field: 'call_p99_ms', name: 'Time of a call', text: '99th percentile', unit: TIME, overview: true },
  { field: 'failures_per_second', name: 'Failed calls', text: 'a second', unit: RATE, overview: true },
  { field: 'sync_p99_ms', name: 'Time of a disk sync', text: '99th percentile', unit: TIME },
  { field: 'view_lag_ms', name: 'Lag of views', extreme: 'highest node', unit: TIME },
  { field: 'leaders', name: 'Shards led', extreme: 'highest node', unit: COUNT },
  { field: 'cores', name: 'Processor', text: 'of one core', extreme: 'highest node', unit: SHARE },
  { field: 'memory_bytes', name: 'Memory', extreme: 'highest node', unit: BYTES },
  { field: 'free_bytes', name: 'Free disk space', extreme: 'lowest node', unit: BYTES },
];

// The parameters of the hash, without values that the node would refuse.
function chosen(params) {
  const last = SPANS.find(([seconds]) => seconds === params.get('last'))?.[0] ?? SPAN_DEFAULT;
  return { last, node: /^\d{1,15}$/.test(params.get('node')) ? String(Number(params.get('node'))) : '' };
}

export const chartsRequest = (params) => address('charts', chosen(params));

export function history(state, change) {
  const { cluster, charts, params } = state;
  const { last, node } = chosen(params);
  const choose = (name) => (value) => { location.hash = address('#history', { last, node, [name]: value }); };
  const nodes = [['', 'All nodes'], ...cluster.nodes.map(({ id }) => [String(id), `Node ${id}`])];
  return [
    h('div.tools', {},
      title(node ? `History of node ${node}` : 'History of the cluster', 'Point at a chart, or use the arrow keys on it, to read the values of a moment.'),
      choice('Show', nodes, node, choose('node')),
      choice('Last', SPANS, last, choose('last'))),
    charts ? [legend(charts, node), h('div.charts', {}, CHARTS.map((kind) => chart(kind, view(charts, node), state, change)))] : loading(),
    events(cluster, Infinity),
  ];
}

// The most important charts, without the lines of the nodes.
export function overviewCharts(state, change) {
  const whole = state.charts && { ...view(state.charts, ''), nodes: [] };
  return whole && h('div.charts.few', {}, CHARTS.filter((kind) => kind.overview).map((kind) => chart(kind, whole, state, change)));
}

// The series to draw: `main` gives the figure of a chart, and `nodes` the thin lines.
function view({ times_ms: times, cluster, nodes, missing }, only) {
  const began = cluster.calls_per_second.findIndex(Number.isFinite);
  const lacking = missing.map((ids, index) => ids.filter((id) => began >= 0 && index > began && (!only || String(id) === only)));
  if (only) return { times, lacking, only, main: nodes[only], nodes: [] };
  return { times, lacking, main: cluster, nodes: Object.entries(nodes).map(([id, series], index) => ({ id, series, look: colour(index) })) };
}

const colour = (index) => `node${index % COLOURS}`;
const sample = (look) => h('span.sample', { class: look, 'aria-hidden': true });

function legend({ nodes, step_ms }, only) {
  return h('ul.lines', {},
    h('li', {}, sample(only || Object.keys(nodes).length === 0 ? 'alone' : 'total'), only ? `Node ${only}` : 'Cluster'),
    !only && Object.keys(nodes).map((id, index) => h('li', {}, sample(colour(index)), `Node ${id}`)),
    h('li', {}, sample('incomplete'), only ? 'No data' : 'No data from a node'),
    h('li', {}, sample('failure'), 'Failure'),
    h('li', {}, `One value for every ${duration(step_ms)}`));
}

function chart({ field, name, text, extreme, unit }, { times, lacking, only, main, nodes }, { cluster, pointed }, change) {
  const index = nearest(times, pointed);
  const values = main?.[field] ?? times.map(() => null);
  const lines = nodes.map(({ series, look }) => ({ look, values: series[field] }));
  if (!extreme || lines.length === 0) lines.unshift({ look: lines.length > 0 ? 'total' : 'alone', values });
  const figure = unit.format(values[index]);
  const without = !only && lacking[index].length > 0 && `without ${nodeNames(lacking[index])}`;
  const words = [text, !only && extreme, without].filter(Boolean).join(', ');
  const ofNode = ({ id, series, look }) => h('li', {}, sample(look), `Node ${id}`, h('span', {}, unit.format(series[field][index])));
  return h('section.card.chart', { 'data-chart': field },
    h('div.head', {}, h('h2', {}, name), h('time', { class: !pointed && 'quiet' }, time(times[index]))),
    h('p', {}, h('strong', {}, figure), h('span.quiet', {}, words)),
    plot({
      times, lines, unit, pointed,
      name: [name, text].filter(Boolean).join(', '),
      reading: `${time(times[index])}: ${figure} ${words}`,
      shaded: lacking.map((ids) => ids.length > 0),
      marks: cluster.events.filter(({ tone }) => tone === 'bad').map(({ at_ms }) => at_ms),
      point: (ms) => change({ pointed: ms }),
    }),
    nodes.length > 1 && h('ul.lines', {}, nodes.map(ofNode)));
}
