// Numbers, sizes and times as text. An unknown value is a dash, never a zero.

const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const FRACTION = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const TIME = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
const MOMENT = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
// The latest time that a `Date` can hold.
const TIME_MAX_MS = 8.64e15;
const LIST = new Intl.ListFormat('en-GB');

const known = (format) => (value) => (Number.isFinite(value) ? format(value) : '–');

export const number = known((value) => (value < 10 ? FRACTION : WHOLE).format(value));
export const percent = known((share) => `${number(100 * share)} %`);
export const time = known((ms) => TIME.format(ms));
export const date = known((ms) => DATE.format(ms));
export const moment = known((ms) => (Math.abs(ms) > TIME_MAX_MS ? 'the far future' : MOMENT.format(ms)));

export const bytes = known((value) => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${number(value / 1024 ** power)} ${units[power]}`;
});

// The size of stored data. The newest writes are not measured, so zero does not mean empty.
export const size = (value) => bytes(value || null);

export const duration = known((ms) => {
  if (ms < 1000) return `${number(ms)} ms`;
  if (ms < 120e3) return `${number(ms / 1000)} s`;
  if (ms < 7200e3) return `${WHOLE.format(ms / 60e3)} min`;
  if (ms < 172800e3) return `${WHOLE.format(ms / 3600e3)} h`;
  return `${WHOLE.format(ms / 86400e3)} days`;
});

export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const nodeNames = (ids) => `${ids.length === 1 ? 'node' : 'nodes'} ${LIST.format(ids.map(String))}`;

// The sum of a field; unknown if no item knows it.
export function sum(items, field) {
  const values = items.map((item) => item[field]).filter(Number.isFinite);
  return items.length > 0 && values.length === 0 ? null : values.reduce((all, value) => all + value, 0);
}

// The items by the value of a field, in the order of first appearance.
export function grouped(items, field) {
  const groups = new Map();
  for (const item of items) {
    if (!groups.has(item[field])) groups.set(item[field], []);
    groups.get(item[field]).push(item);
  }
  return groups;
}
