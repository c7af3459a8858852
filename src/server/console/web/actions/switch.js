// Turns a switch, a plan or a rule on or off. The node computes the preview, so it includes the members of a plan.

import { call } from '../api.js';
import { ALL_USERS, callsOf, effectOf, isOn, kindOf, parseRules, share, stateBadge } from '../browse/rule.js';
import { h } from '../dom.js';
import { table } from '../parts.js';
import { actionButton, impossible } from './dialog.js';

const MINUTE_MS = 60000;
const MINUTES = [['', 'No time limit'], ['15', '15 minutes'], ['60', '1 hour'], ['240', '4 hours'], ['1440', '1 day']];
const SHARES = [10, 100, 250, 500, ALL_USERS];

export function switchButtons(rule, now) {
  const on = isOn(rule, now);
  return [
    on && rule.share_per_mille < ALL_USERS && button(rule, true, `share-${rule.name}`, 'Change share', `Change the share of ${rule.name}?`),
    button(rule, !on, `turn-${rule.name}`, on ? 'Turn off' : 'Turn on', `Turn ${on ? 'off' : 'on'} the ${kindOf(rule)} ${rule.name}?`),
  ];
}

function button(rule, on, name, verb, title) {
  const kind = kindOf(rule);
  const apply = ({ minutes, perMille }, dryRun) => call('v1.Rule/Apply', {
    switches: [{ name: rule.name, on, lastsMs: minutes ? minutes * MINUTE_MS : undefined, sharePerMille: perMille || undefined }],
    dryRun,
  });
  const shares = [['', `As now: ${share(rule.share_per_mille)}`], ...SHARES.filter((one) => one !== rule.share_per_mille).map((one) => [String(one), share(one)])];
  return actionButton(name, {
    title,
    verb,
    async prepare(chosen) {
      const { rules, preview } = await apply(chosen, true);
      const before = new Map(parseRules(rules).map((one) => [one.name, one]));
      // Otherwise the change would create a switch of this name.
      if (!before.has(rule.name)) throw impossible(`the ${kind} was dropped meanwhile`);
      const changed = parseRules(preview).filter((one) => before.has(one.name) && one.definition !== before.get(one.name).definition);
      return { changes: changed.map((after) => ({ before: before.get(after.name), after })), now: Date.now() };
    },
    explain: ({ changes, now }, chosen, choose) => [
      h('p', {}, consequence(rule, on)),
      // The end of a plan restores its members, and the end of "off" turns a switch on again.
      (kind === 'plan') === on && select('For how long', 'minutes', MINUTES, chosen, choose),
      kind !== 'plan' && on && select('For whom', 'perMille', shares, chosen, choose),
      changes.length === 0 ? h('p.quiet', {}, 'Nothing would change.') : table([
        { name: 'Name', cell: ({ after }) => h('strong', {}, after.name) },
        { name: 'Now', cell: ({ before }) => stateBadge(before, now) },
        { name: 'Afterwards', cell: ({ after }) => stateBadge(after, now) },
      ], changes),
    ],
    command: (preview, { minutes, perMille }) => `trivet rule ${on ? 'on' : 'off'} ${rule.name}${minutes ? ` --for ${minutes}m` : ''}${perMille ? ` --share ${perMille / 10}%` : ''}`,
    run: (preview, chosen) => apply(chosen, false).then(() => `The ${kind} ${rule.name} is ${on ? 'on' : 'off'}${chosen.perMille ? ` for ${share(chosen.perMille)}` : ''}.`),
  });
}

function consequence(rule, on) {
  switch (kindOf(rule)) {
    case 'plan':
      return on ? 'The plan turns all its members at once.' : 'The members return to the state that they had before the plan, unless another plan sets them.';
    case 'rule':
      return [`All nodes ${on ? 'apply' : 'stop applying'} this rule at once: `, h('strong', {}, effectOf(rule)), h('small', {}, callsOf(rule))];
    default:
      return `Every application server that follows this switch turns the feature ${on ? 'on for the chosen users' : 'off'}.`;
  }
}

function select(label, name, options, chosen, choose) {
  const option = ([value, text]) => h('option', { value, selected: value === (chosen[name] ?? '') }, text);
  return h('label.field', {}, label, h('select', { name, onchange: (event) => choose({ [name]: event.target.value }) }, options.map(option)));
}
