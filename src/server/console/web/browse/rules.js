// The switches, plans and rules of the cluster.

import { switchButtons } from '../actions/switch.js';
import { h } from '../dom.js';
import { card, empty, sentence, table, title } from '../parts.js';
import { callsOf, effectOf, kindOf, parseRules, reasonOf, stateBadge } from './rule.js';

const ROWS_MAX = 200;

export async function loadRules(params, cluster, call) {
  return parseRules(await call('v1.Rule/List', {}));
}

export function rules(all, { cluster, ruleSearch = '' }, change) {
  const now = cluster.at_ms;
  const found = all.filter(({ name }) => name.toLowerCase().includes(ruleSearch.toLowerCase()));
  const list = (kind, name, none, ...columns) => {
    const some = found.filter((rule) => kindOf(rule) === kind);
    return card(name, some.length > ROWS_MAX && h('span.quiet', {}, `the first ${ROWS_MAX} of ${some.length}`),
      some.length === 0 ? empty(sentence(ruleSearch ? `no ${kind} has such a name` : none)) : h('div.rules', { 'data-kind': kind }, table([
        { name: 'Name', cell: (rule) => h('strong', {}, rule.name) },
        { name: 'State', cell: (rule) => stateBadge(rule, now) },
        ...columns,
        { name: 'Action', action: true, cell: (rule) => switchButtons(rule, now) },
      ], some.slice(0, ROWS_MAX))));
  };
  const members = (rule) => ['off', 'on'].map((side) => rule.plan[side]?.length > 0 && h('p', {}, `Turns ${side} ${rule.plan[side].join(', ')}`));
  return [
    h('div.tools', {},
      title('Rules and switches', 'A change reaches all nodes and all application servers.'),
      h('input', { type: 'search', name: 'search', value: ruleSearch, placeholder: 'Find a name', 'aria-label': 'Find a name',
        oninput: (event) => change({ ruleSearch: event.target.value }) })),
    list('switch', 'Switches', 'none yet: `trivet rule off NAME` creates one',
      { name: 'Notes', wide: true, cell: reasonOf }),
    list('plan', 'Plans', 'none yet: a plan turns several switches and rules together',
      { name: 'While it is on', wide: true, cell: members }),
    list('rule', 'Rules', 'none yet: `trivet rule apply` creates them',
      { name: 'Effect', wide: true, cell: (rule) => [effectOf(rule), h('small', {}, callsOf(rule)), h('small', {}, reasonOf(rule))] }),
  ];
}
