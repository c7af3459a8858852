// The values of a page of rows as the columns of a table. Each frequent field of the JSON documents gets its own.

import { h } from '../dom.js';
import { fieldText, shorten, visible } from './bytes.js';
import { data, excerpt } from './values.js';

// Further fields share one column.
const COLUMNS_MAX = 12;
// The characters that a list shows of a field's name, and of its value.
const NAME_MAX = 32;
const CELL_MAX = 120;
// A column whose values are at most this long keeps each on one line.
const UNBROKEN_MAX = 28;

const cellText = (json) => shorten(fieldText(json), CELL_MAX);

// A row has an excerpt of its `value`. A document also has `fields`: see `fieldsOf`.
export function valueColumns(rows) {
  const names = frequentNames(rows);
  if (names.length === 0) return [{ name: 'Value', wide: true, cell: (row) => excerpt(row.value) }];

  const others = (row) => [...row.fields].filter(([name]) => !names.includes(name));
  const rest = (row) => {
    if (!row.fields) return excerpt(row.value);
    const line = others(row).slice(0, CELL_MAX).map(([name, json]) => `${shorten(name, NAME_MAX)}: ${cellText(json)}`).join(', ');
    return line && h('bdi.data.excerpt', {}, visible(shorten(line)));
  };

  const hasRest = rows.some((row) => !row.fields || others(row).length > 0);
  return [...names.map((name) => fieldColumn(name, rows)), ...(hasRest ? [{ name: 'Other content', wide: true, cell: rest }] : [])];
}

// The names that most documents have, in the order of their first appearance.
function frequentNames(rows) {
  const counts = new Map();
  for (const name of rows.flatMap((row) => [...row.fields?.keys() ?? []])) counts.set(name, (counts.get(name) ?? 0) + 1);

  const frequent = new Set([...counts.keys()].sort((one, other) => counts.get(other) - counts.get(one)).slice(0, COLUMNS_MAX));
  return [...counts.keys()].filter((name) => frequent.has(name));
}

function fieldColumn(name, rows) {
  const values = rows.map((row) => row.fields?.get(name)).filter((json) => json !== undefined);
  const wide = values.some((json) => json.length > UNBROKEN_MAX);
  const label = visible(shorten(name, NAME_MAX));

  return {
    name: label,
    heading: data(label),
    numeric: !wide && values.every((json) => /^(-|\d|null$)/.test(json)),
    wide,
    cell: ({ fields }) => fields?.has(name) && h('bdi.data', { class: wide && 'excerpt' }, visible(cellText(fields.get(name)))),
  };
}
