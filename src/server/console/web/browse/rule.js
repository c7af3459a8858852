// The JSON of a rule in words, for the page and for the preview of a change.

import { h } from '../dom.js';
import { bytes, capital, date, duration, number } from '../format.js';
import { badge } from '../parts.js';
import { shorten, visible } from './bytes.js';

// The values that are shown of one list.
const VALUES_MAX = 5;
const VALUE_CHARACTERS_MAX = 60;
export const ALL_USERS = 1000;

// The rules of a `RuleSet`. The JSON omits fields that have their default.
export const parseRules = ({ rules }) => rules.map(({ name, definition }) => ({ on: true, share_per_mille: ALL_USERS, ...JSON.parse(definition), name, definition }));

export function kindOf(rule) {
  if (rule.plan) return 'plan';
  return rule.refuse || rule.limit || rule.class || rule.fallback || rule.quota_bytes ? 'rule' : 'switch';
}

const hasEnded = (rule, now) => rule.until_ms <= now;
export const isOn = (rule, now) => rule.on && !hasEnded(rule, now) && !(rule.off_until_ms > now);
export const share = (perMille) => `${perMille / 10} % of the users`;
// A `Date` ends long before the largest end.
const until = (ms) => (ms < 8e15 ? date(ms) : 'the far future');

export function stateBadge(rule, now) {
  if (hasEnded(rule, now)) return [badge('idle', 'Ended'), h('small', {}, until(rule.until_ms))];
  const on = isOn(rule, now);
  const end = rule.off_until_ms > now ? rule.off_until_ms : on && rule.until_ms;
  // A plan that is off is the normal state; a feature that is off is not.
  const tone = { switch: on ? 'good' : 'warn', plan: on ? 'warn' : 'idle', rule: on ? 'good' : 'idle' }[kindOf(rule)];
  return [
    badge(rule.tripped && !on ? 'bad' : tone, on ? 'On' : 'Off'),
    on && rule.share_per_mille < ALL_USERS && h('small', {}, `for ${share(rule.share_per_mille)}`),
    end && h('small', {}, `until ${until(end)}`),
  ];
}

// Why a rule has its state, and when it turns itself off.
export function reasonOf({ planned, tripped, overruled, auto_off: auto }) {
  const signs = auto && [
    auto.errors_per_mille && `more than ${auto.errors_per_mille / 10} % of its calls fail`,
    auto.latency_ms && `its calls take over ${duration(auto.latency_ms)} on average`,
  ].filter(Boolean).join(' or ');
  return [
    planned?.plans?.length > 0 && `Set by the plan ${planned.plans.at(-1)}.`,
    tripped && `Turned itself off: ${tripped.reason}.`,
    auto && overruled && `An operator has turned it on. It can turn itself off again once ${auto.table} has been healthy for ${duration(auto.pause_ms)}.`,
    auto && !tripped && !overruled && `Watches the table ${auto.table}, and turns itself off while ${signs}.`,
  ].filter(Boolean).join(' ');
}

export function effectOf(rule) {
  const effects = [
    rule.refuse && 'refuse',
    rule.limit && `limit to ${rule.limit}`,
    rule.quota_bytes && `${rule.match?.verb ? 'keep a history of' : 'store'} up to ${bytes(rule.quota_bytes)} (${bytes(rule.used_bytes ?? 0)} used)`,
    rule.wait_ms && `delay by up to ${duration(rule.wait_ms)}`,
    rule.class && `give the class ${rule.class}`,
    rule.fallback && 'serve older answers',
  ].filter(Boolean).join(', ');
  return capital(rule.observe ? `${effects} (only counted)` : effects);
}

function lists(matches) {
  const list = ([field, values]) => {
    const shown = values.slice(0, VALUES_MAX).map((value) => visible(shorten(value, VALUE_CHARACTERS_MAX)));
    return `${field} ${shown.join(' or ')}${values.length > VALUES_MAX ? ` or ${number(values.length - VALUES_MAX)} more` : ''}`;
  };
  // An action implies its verb.
  return Object.entries(matches).filter(([field]) => field !== 'verb' || !matches.action).map(list).join(', ');
}

export const callsOf = ({ match, except }) => `${match ? `Calls with ${lists(match)}` : 'All calls'}${except ? `, except ${lists(except)}` : ''}`;
