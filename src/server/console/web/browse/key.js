// One key: its value, and the versions that the table's history still has.

import { h } from '../dom.js';
import { bytes, moment } from '../format.js';
import { orderButton } from '../orders/parts.js';
import { badge, card, empty, facts, refusal } from '../parts.js';
import { fromInput, shorten, timeOf, toBase64, valueOf, visible } from './bytes.js';
import { attempt, reloadButton } from './loader.js';
import { data, excerpt, heading, keyText, levelFor, outdatedNotice, pager, tableLink, valueBlock, viewOf } from './values.js';

const VERSIONS_PER_PAGE = 20;
// A changed field shows its old and its new value if both are at most this long.
const FIELD_MAX = 40;

export async function loadKey(params, cluster, call) {
  const [table, name] = [params.get('table') ?? '', fromInput(params.get('key') ?? '', params.has('hex'))];
  const [view, asked] = [viewOf(cluster, table), { table, key: toBase64(name) }];
  const [{ header, found }, past] = await Promise.all([
    call('v1.Kv/Get', { ...asked, level: levelFor(view) }),
    // One more version shows what the last one on the page has changed, and that there is another page.
    attempt(call('v1.Kv/History', { ...asked, limit: VERSIONS_PER_PAGE + 1, partial: true, before: params.get('before') ?? undefined })),
  ]);
  const rows = (past.rows ?? []).map((row) => ({ ...row, value: row.value === undefined ? null : valueOf(row.value) }));
  const versions = rows.slice(0, VERSIONS_PER_PAGE).map((row, index) => ({ ...row, changes: changes(rows[index + 1]?.value?.json, row.value?.json) }));
  const older = (rows.length > VERSIONS_PER_PAGE || past.cursor !== undefined) && versions.at(-1)?.version;
  return { params, table, name, view, header, found: found && { ...found, value: valueOf(found.value) }, versions, older, failure: past.failure };
}

// The fields in which two JSON objects differ, as one line. Empty for other values.
function changes(before, after) {
  if (![before, after].every((json) => json && typeof json === 'object' && !Array.isArray(json))) return '';
  const [old, current] = [before, after].map((json) => new Map(Object.entries(json)));
  const describe = (field) => {
    if (!old.has(field) || !current.has(field)) return `${field} ${old.has(field) ? 'removed' : 'added'}`;
    const values = [old.get(field), current.get(field)];
    return values.every((value) => typeof value !== 'object' && String(value).length <= FIELD_MAX) ? `${field}: ${values.join(' → ')}` : `${field} changed`;
  };
  const fields = [...new Set([...current.keys(), ...old.keys()])];
  try {
    return visible(shorten(fields.filter((field) => JSON.stringify(old.get(field)) !== JSON.stringify(current.get(field))).map(describe).join(', ')));
  } catch {
    // The value is nested too deeply for `stringify`.
    return '';
  }
}

export function key({ params, table, name, view, header, found, versions, older, failure }, { cluster }) {
  return [
    heading([h('a', { href: '#tables' }, 'Tables'), tableLink(table)], keyText(name), orderButton(cluster, table, found?.value.json), reloadButton()),
    outdatedNotice(view, header.degraded),
    h('div.columns.halves', {},
      card('Value', null, found ? current(found, header) : empty('The key has no value.')),
      card('History', h('span.quiet', {}, 'newest first'),
        failure && refusal(failure),
        !failure && versions.length === 0 && empty(`The history of the table has no ${params.has('before') ? 'older ' : ''}version of this key.`),
        h('ol.list.versions', {}, versions.map(version)),
        pager('#key', params, 'before', older, ['Newest versions', 'Older versions']))),
  ];
}

function current({ version, value, expiresMs }, header) {
  return [
    facts([
      ['Written', moment(timeOf(version))],
      ['Version', data(version)],
      ['Expires', expiresMs ? moment(Number(expiresMs)) : 'Never'],
      ['Read from', `Shard ${header.shard} on node ${header.node}`],
    ]),
    valueBlock(value),
  ];
}

function version({ version, value, expiresMs, changes }) {
  const line = [h('time', {}, moment(timeOf(version))), ' ', data(version)];
  if (!value) return h('li', { key: version }, h('p.deletion', {}, line, ' ', badge('warn', 'Deleted')));
  return h('li', { key: version }, h('details', {},
    h('summary', {}, line, h('span.quiet', {}, ` · ${bytes(value.size)}`),
      expiresMs && h('small', {}, `expires ${moment(Number(expiresMs))}`),
      changes ? h('bdi.data.changes', {}, changes) : value.size > 0 && excerpt(value)),
    valueBlock(value)));
}
