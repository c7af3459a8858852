// A line chart with a scale, a time axis, and a pointer that the mouse or the arrow keys move.
//
// Labels are placed in percent, and only the lines are stretched. So the text has the same size on every screen.

import { h } from './dom.js';
import { time } from './format.js';

// The lines are drawn in a square of this size.
const SIZE = 1000;
const VALUE_STEPS_MAX = 4;
const TIME_LABELS_MAX = 5;
const TIME_STEPS_MS = [1, 2, 5, 15, 30].map((minutes) => minutes * 60e3);
const KEY_MOVES = new Map(Object.entries({ ArrowLeft: -1, ArrowRight: 1, PageDown: -10, PageUp: 10, Home: -Infinity, End: Infinity }));

const inPercent = (share) => `${(100 * share).toFixed(2)}%`;

// The index of the time that is nearest to `ms`; the last one without `ms`.
export function nearest(times, ms) {
  if (!ms) return times.length - 1;
  return times.reduce((best, at, index) => (Math.abs(at - ms) < Math.abs(times[best] - ms) ? index : best), 0);
}

// `lines` have a `look` and `values`, one for each of `times`; null leaves a gap. `unit` has a `format`, the `least`
// distance of two labels, and is `binary` for bytes. `shaded` says for each time whether its values are incomplete.
// `marks` are times of failures. `point` receives the time that the user points at, or null.
export function plot({ name, reading, times, lines, unit, shaded, marks, pointed, point }) {
  const [first, last] = [times[0], times.at(-1)];
  const labels = scale(Math.max(0, ...lines.flatMap((line) => line.values)), unit);
  const x = (ms) => (ms - first) / (last - first);
  const y = (value) => 1 - value / labels.at(-1);
  const index = nearest(times, pointed);

  const corner = (values) => (at) => `${(SIZE * x(times[at])).toFixed(1)} ${(SIZE * y(values[at])).toFixed(1)}`;
  // `h0` makes a dot of a value without neighbours.
  const path = (values) => runs(values.map(Number.isFinite)).map((run) => `M${run.map(corner(values)).join('L')}h0`).join('');
  const upright = (look, ms) => h('line', { class: look, x1: inPercent(x(ms)), x2: inPercent(x(ms)), y1: 0, y2: '100%' });
  const band = (run) => {
    const [from, to] = [x(times[Math.max(0, run[0] - 1)]), x(times[run.at(-1)])];
    return h('rect.incomplete', { x: inPercent(from), width: inPercent(to - from), height: '100%' });
  };
  const level = (value) => [
    h('line.grid', { x1: 0, x2: '100%', y1: inPercent(y(value)), y2: inPercent(y(value)) }),
    h('text.value', { x: -8, y: inPercent(y(value)), dy: 4 }, value === 0 ? '0' : unit.format(value)),
  ];
  const minute = (ms) => [upright('grid', ms), h('text.time', { x: inPercent(x(ms)), y: '100%', dy: 16 }, time(ms).slice(0, 5))];
  const dot = ({ look, values }) => Number.isFinite(values[index]) &&
    h('circle', { class: look, cx: inPercent(x(times[index])), cy: inPercent(y(values[index])), r: 3.5 });

  const onpointermove = ({ clientX, currentTarget }) => {
    const { left, width } = currentTarget.firstChild.getBoundingClientRect();
    const ms = times[nearest(times, first + ((last - first) * (clientX - left)) / width)];
    if (ms !== pointed) point(ms);
  };
  const onkeydown = (event) => {
    if (!KEY_MOVES.has(event.key)) return;
    event.preventDefault();
    point(times[Math.min(times.length - 1, Math.max(0, index + KEY_MOVES.get(event.key)))]);
  };
  return h('div.plot', {
    tabindex: 0, role: 'slider', 'aria-label': `${name} over time`, 'aria-valuetext': reading,
    'aria-valuemin': 0, 'aria-valuemax': times.length - 1, 'aria-valuenow': index,
    onpointermove, onpointerdown: onpointermove, onkeydown, onblur: () => point(null),
    onfocus: () => pointed || point(last),
    // A finger leaves as soon as it is lifted, and must not take the value with it.
    onpointerleave: ({ pointerType }) => pointerType === 'touch' || point(null),
  }, h('svg', {},
    h('g', {}, runs(shaded).map(band)),
    h('g', {}, labels.map(level), minutes(first, last).map(minute)),
    h('g', {}, marks.filter((ms) => ms >= first && ms <= last).map((ms) => upright('failure', ms))),
    h('svg', { viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: 'none' }, lines.map(({ look, values }) => h('path', { class: look, d: path(values) }))),
    pointed && h('g', {}, upright('pointer', times[index]), lines.map(dot))));
}

// Round values from zero to at least `highest`.
function scale(highest, { least, binary }) {
  const rough = Math.max(least, highest / VALUE_STEPS_MAX);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = binary ? 2 ** Math.ceil(Math.log2(rough)) : power * [1, 2, 5, 10].find((factor) => power * factor >= rough);
  return Array.from({ length: 1 + Math.max(1, Math.ceil(highest / step)) }, (_, count) => count * step);
}

// Round times from `first` to `last`.
function minutes(first, last) {
  const step = TIME_STEPS_MS.find((ms) => (last - first) / ms <= TIME_LABELS_MAX);
  const start = Math.ceil(first / step);
  return Array.from({ length: Math.floor(last / step) - start + 1 }, (_, count) => (start + count) * step);
}

// The indexes of each stretch of true values.
function runs(flags) {
  const all = [];
  flags.forEach((flag, index) => {
    if (flag && flags[index - 1]) all.at(-1).push(index);
    else if (flag) all.push([index]);
  });
  return all;
}
