// Drains a node, or puts it back into service.

import { call } from '../api.js';
import { h } from '../dom.js';
import { sentence } from '../parts.js';
import { actionButton, steps } from './dialog.js';

export function drainButton({ id, standing }) {
  const draining = standing === 'draining';
  const setStanding = (dryRun) => call('v1.Cluster/SetStanding', { node: id, standing: draining ? 'serving' : 'draining', dryRun });
  return actionButton(`node-${id}`, {
    title: draining ? `Put node ${id} back into service?` : `Drain node ${id}?`,
    verb: draining ? 'Undo drain' : 'Drain',
    prepare: () => setStanding(true),
    explain: (balance) => [
      h('p', {}, draining
        ? `Node ${id} gets its share of copies and leaderships again. All shards keep serving.`
        : `The leaderships of node ${id} move to the other nodes, and then its copies. All shards keep serving, and the node keeps running.`),
      balance.paused && h('p.notice.warn', {}, sentence('balancing is paused, so nothing moves until `trivet cluster resume`')),
      balance.stuck.map((obstacle) => h('p.notice.warn', {}, sentence(obstacle))),
      balance.steps.length > 0 ? [h('strong', {}, 'First steps'), steps(balance.steps.map(sentence))] : h('p.quiet', {}, 'Nothing would move now.'),
    ],
    command: () => `trivet node ${draining ? 'serve' : 'drain'} ${id}`,
    run: () => setStanding(false).then(() => `Node ${id} ${draining ? 'is back in service' : 'is draining'}.`),
  });
}
