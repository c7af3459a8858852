// The settings of a table, and the definition and the state of a view.

import { pauseButton } from '../actions/pause.js';
import { h } from '../dom.js';
import { capital, count, duration, number } from '../format.js';
import { card, facts, sentence } from '../parts.js';
import { fromBase64, indent, visible } from './bytes.js';
import { reloadButton } from './loader.js';
import { data, keyLink, tableHeading, tableLink } from './values.js';

export async function loadDefinition(params, cluster, call) {
  const name = params.get('table') ?? '';
  const info = await call('v1.Table/Describe', { name });
  if (!info.view) return { info };
  const view = await call('v1.View/Describe', { name });
  const state = view.state.replace('VIEW_STATE_', '').toLowerCase();
  return { info, view: { ...view, state, kind: JSON.parse(view.definition).kind, text: visible(indent(view.definition)) } };
}

const links = (names) => names.map((name, index) => [index > 0 && ', ', tableLink(name)]);

export function definition({ info, view }, { cluster }) {
  const derived = cluster.tables.filter((table) => table.view?.sources.includes(info.id)).map((table) => table.name);
  return [
    tableHeading('#definition', info.name, view, view && pauseButton(info.name, view.state === 'paused'), reloadButton()),
    view && card('State', null, facts([
      ['Kind', capital(view.kind)],
      ['Sources', links(view.sources)],
      ['Lag', lag(view)],
      ...(view.documents ? [['Documents in the view', documents(view.documents)]] : []),
    ]), findings(view).map((finding) => h('p.notice.warn', {}, finding))),
    view && card('Definition', h('span.quiet', {}, 'JSON'), h('pre', { tabindex: 0 }, view.text)),
    card('Settings', null, facts([
      ['Partitioning', info.partitioning === 'HASH' ? 'By hash' : 'By range'],
      ...(info.groupDelimiter === undefined ? [] : [['Group delimiter', data(info.groupDelimiter)]]),
      ['Shards', number(info.shards.length)],
      ['Voting copies', [number(info.replication), info.desiredReplication > info.replication && ` of ${info.desiredReplication} desired`]],
      ['Read replicas', [number(info.readReplicas), info.readReplicaZone && [' in ', h('bdi', {}, info.readReplicaZone)]]],
      ['History', duration(Number(info.historyMs))],
      ...(view ? [] : [
        ['Default time to live', info.defaultTtlMs ? duration(Number(info.defaultTtlMs)) : 'None'],
        ['Views', derived.length > 0 ? links(derived) : 'None'],
      ]),
    ])),
  ];
}

function lag({ lagsKnown, lags }) {
  if (!lagsKnown) return 'Unknown';
  return lags.length === 0 ? 'None' : `Behind ${lags.map((one) => one.table).join(', ')}`;
}

function documents({ documents: all, belonging, complete }) {
  return `${number(Number(belonging))} of ${complete ? '' : 'the first '}${number(Number(all))}`;
}

// What keeps documents or fields out of the view.
function findings({ lags, documents: found }) {
  const example = ({ table, key }) => keyLink(table, fromBase64(key));
  return [
    ...lags.flatMap((one) => one.stoppedAt).map((bad) => ['The view has stopped at ', example(bad), ` of ${bad.table}: `, visible(bad.why)]),
    ...omissions(found?.omissions),
    ...(found?.unfit ?? []).map((bad) => [`${count(Number(bad.documents), 'bad document')} in ${bad.table}, such as `, example(bad), ': ', visible(bad.why)]),
    ...(found?.lacking ?? []).map(({ table, field, nearest }) => [`No document of ${table} has the field `, data(field), '.', nearest && [' Did you mean ', data(nearest), '?']]),
    ...(found?.leftOut ?? []).map((table) => sentence(`the \`where\` of the definition excludes every document of ${table}`)),
    ...(found?.remarks ?? []).map((remark) => visible(remark)),
  ];
}

function omissions({ documents: leftOut = 0, values = 0 } = {}) {
  return [
    Number(leftOut) > 0 && sentence(`the view leaves out ${count(Number(leftOut), 'bad document')}; \`trivet view verify\` names the bad documents`),
    Number(values) > 0 && sentence(`the view uses ${count(Number(values), 'document')} only in part`),
  ].filter(Boolean);
}
