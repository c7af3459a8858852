// The slow calls of all nodes, and what they waited for.

import { h } from './dom.js';
import { count, duration, grouped, percent, sum, time } from './format.js';
import { bar, card, empty, loading, missing, sentence, table, title } from './parts.js';

const CAUSES_MAX = 4;
const SHARE_MIN = 0.005;
const WAITS = new Map(Object.entries({
  queue: 'A turn on the processor',
  forward: 'Another node',
  leader: 'A leader',
  quorum: 'A proof of freshness',
  replication: 'A majority of copies',
  disk: 'The disk',
  view: 'A view to catch up',
  other: 'Something else',
}));

const cause = (name) => WAITS.get(name) ?? name;

export function slow({ slow }) {
  if (!slow) return loading();
  return [
    title('Slow calls', sentence('calls of the last hour, on all nodes, that took longer than the setting `log.slow_ms`')),
    missing(slow.missing),
    slow.calls.length > 0 ? [causes(slow.calls), list(slow.calls)] : h('section.card', {}, empty('No slow calls.')),
  ];
}

function causes(calls) {
  const waits = calls.flatMap((call) => call.waits.map(([name, us]) => ({ name, us })));
  const shares = [...grouped(waits, 'name')].map(([name, some]) => [name, sum(some, 'us') / sum(waits, 'us')]);
  const largest = shares.filter(([, share]) => share >= SHARE_MIN).sort((a, b) => b[1] - a[1]).slice(0, CAUSES_MAX);
  return card('What they waited for', null, h('div.figures', {},
    largest.map(([name, share]) => h('div.figure', {}, cause(name), h('strong', {}, percent(share)), bar(share)))));
}

function list(calls) {
  const longest = Math.max(...calls.map((call) => call.took_us));
  return card(count(calls.length, 'call'), h('span.quiet', {}, 'newest first'), table([
    { name: 'Call', cell: (call) => [
      h('bdi', {}, h('strong', {}, call.method), ' ', call.table),
      call.trace && h('small', {}, `trace ${call.trace}`),
    ] },
    { name: 'Time', cell: (call) => h('time', {}, time(call.time_ms)) },
    { name: 'Where', cell: (call) => [`Node ${call.node}`, call.shard !== null && `, shard ${call.shard}`, call.forwarded && ', forwarded'] },
    { name: 'Waited longest for', cell: (call) => [
      call.waits.slice(0, 1).map(([name, us]) => `${cause(name)}, ${duration(us / 1000)} `),
      call.problem && h('a.badge.code.warn', { href: '#overview' }, call.problem),
    ] },
    { name: 'Result', cell: (call) => (call.failure ? h('span.badge.code.bad', {}, call.failure) : 'Answered') },
    { name: 'Took', numeric: true, cell: (call) => [duration(call.took_us / 1000), bar(call.took_us / longest)] },
  ], calls));
}
