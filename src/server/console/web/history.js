// The last hour of this node as small charts. They share one time axis and one pointer.

import { h } from './dom.js';
import { bytes, duration, number, percent, time } from './format.js';
import { consoleLink, empty, events, loading, title } from './parts.js';

const [WIDTH, HEIGHT] = [300, 100];
// Room above the highest value.
const HEADROOM = 1.12;

const CHARTS = [
  ['calls_per_second', 'Calls', 'a second', number],
  ['call_p99_ms', 'Time of a call', '99 % are faster', duration],
  ['failures_per_second', 'Failed calls', 'a second', number],
  ['leaders', 'Shards led', 'rises when another node fails', number],
  ['sync_p99_ms', 'Time of a disk sync', '99 % are faster', duration],
  ['view_lag_ms', 'Lag of views', 'behind the shards led here', duration],
  ['cores', 'Processor', 'of one core', percent],
  ['memory_bytes', 'Memory', 'resident', bytes],
  ['free_bytes', 'Disk space', 'free', bytes],
];

export function history({ cluster, history, pointed }, change) {
  if (!history) return loading();
  const { points } = history;
  const others = cluster.nodes.filter((node) => node.id !== cluster.node && node.alive);
  return [
    h('div.tools', {},
      title(`History of node ${cluster.node}`, 'The last hour, or the time since its start. Dashed lines mark failures.'),
      h('p.links', {}, others.map(consoleLink))),
    points.length < 2
      ? h('section.card', {}, empty('The charts begin ten seconds after the start of the node.'))
      : h('div.charts', {}, CHARTS.map((kind) => chart(kind, points, history.events, pointed, change))),
    events(cluster, Infinity),
  ];
}

function chart([field, name, unit, format], points, events, pointed, change) {
  const [first, last] = [points[0], points.at(-1)];
  const span = last.at_ms - first.at_ms || 1;
  const highest = Math.max(...points.map((point) => point[field] ?? -Infinity));
  const x = ({ at_ms }) => ((WIDTH * (at_ms - first.at_ms)) / span).toFixed(1);
  const y = (point) => (HEIGHT - (HEIGHT * point[field]) / (HEADROOM * highest || 1)).toFixed(1);
  const line = (run) => `M${run.map((point) => `${x(point)} ${y(point)}`).join('L')}h0`;
  const area = (run) => `${line(run)}V${HEIGHT}H${x(run[0])}Z`;
  const mark = (look, at) => h('line', { class: look, x1: x(at), x2: x(at), y1: 0, y2: HEIGHT });
  const distance = (point) => Math.abs(point.at_ms - pointed);
  const shown = pointed ? points.reduce((best, point) => (distance(point) < distance(best) ? point : best)) : last;
  const onpointermove = ({ clientX, currentTarget }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    change({ pointed: first.at_ms + (span * (clientX - left)) / width });
  };
  const parts = runs(points, field);
  const failures = events.filter(({ tone, at_ms }) => tone === 'bad' && at_ms >= first.at_ms && at_ms <= last.at_ms);
  return h('section.card.chart', { 'data-chart': field },
    h('h2', {}, name),
    h('p', {}, h('strong', {}, format(shown[field])), h('span.quiet', {}, pointed ? `at ${time(shown.at_ms)}` : unit)),
    h('svg', {
      viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${name} over time`,
      onpointermove, onpointerleave: () => change({ pointed: null }),
    },
      h('path.area', { d: parts.map(area).join('') }),
      h('path.line', { d: parts.map(line).join('') }),
      pointed && mark('pointer', shown),
      failures.map((event) => mark('failure', event))),
    h('div.axis', {}, [time(first.at_ms), `highest ${format(highest)}`, time(last.at_ms)].map((text) => h('small', {}, text))));
}

// The stretches of points that have a value. A time without calls has no percentile, and shows as a gap.
function runs(points, field) {
  const all = [[]];
  for (const point of points) {
    if (point[field] === null) all.push([]);
    else all.at(-1).push(point);
  }
  return all.filter((run) => run.length > 0);
}
