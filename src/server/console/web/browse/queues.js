// The queues with their lengths, and one queue with its dead letters.

import { reviveButton } from '../actions/revive.js';
import { h } from '../dom.js';
import { duration, moment, number } from '../format.js';
import { address, badge, card, empty, facts, refusal, sentence, table, title } from '../parts.js';
import { excerptOf, shorten, valueOf, visible } from './bytes.js';
import { attempt } from './loader.js';
import { data, excerpt, heading, pager, searchForm, submit, textField, valueBlock } from './values.js';

const QUEUES_PER_PAGE = 25;
const JOBS_PER_PAGE = 25;
// The pages count again every few seconds, so a count stops at about this many jobs of each state.
const COUNTED_MAX = 4096;

// Tone, label, and the meaning of `dueMs`.
const JOB_STATES = new Map([
  ['JOB_STATE_WAITING', ['info', 'Waiting', 'Due']],
  ['JOB_STATE_LEASED', ['info', 'In progress', 'Lease ends']],
  ['JOB_STATE_DEAD', ['bad', 'Dead letter', 'Failed']],
  ['JOB_STATE_DONE', ['good', 'Done', 'Done']],
  ['JOB_STATE_CANCELLED', ['warn', 'Cancelled', 'Cancelled']],
]);
// Field, label and explanation.
const COUNTS = [
  ['ready', 'Ready', 'wait for a worker'],
  ['leased', 'In progress', 'are held by workers'],
  ['delayed', 'Delayed', 'are due later'],
  ['dead', 'Dead letters', 'have used all attempts'],
];

const stateOf = (job) => JOB_STATES.get(job.state) ?? ['info', 'Unknown', 'Changed'];
export const jobBadge = (job) => badge(...stateOf(job));

// A count that has stopped at its limit is a lower bound.
const counted = (counts, field) => `${number(Number(counts[field]))}${counts.partial && Number(counts[field]) > 0 ? '+' : ''}`;
const oldest = (counts) => (Number(counts.ready) > 0 ? duration(Number(counts.oldestMs)) : '–');

export async function loadQueues(params, cluster, call) {
  return { params, ...await call('queue.v1.Queue/List', { after: params.get('after') ?? undefined, limit: QUEUES_PER_PAGE, countLimit: COUNTED_MAX }) };
}

export function queues({ params, queues: all, next }) {
  const column = ([field, name]) => ({ name, numeric: true, cell: ({ counts }) => {
    if (!counts) return '–';
    return field === 'dead' && Number(counts.dead) > 0 ? badge('bad', counted(counts, field)) : counted(counts, field);
  } });
  return [
    title('Queues', 'A job that has used all its attempts becomes a dead letter, and stays until it is revived or cancelled.'),
    h('section.card', {},
      all.length === 0 ? empty(sentence('no queue that you may read: `trivet queue put` creates one')) : table([
        { name: 'Queue', cell: ({ name, error }) => [h('a', { href: address('#queue', { name }) }, name), error && h('small', {}, sentence(error))] },
        ...COUNTS.map(column),
        { name: 'Longest wait', numeric: true, cell: ({ counts }) => (counts ? oldest(counts) : '–') },
      ], all),
      pager('#queues', params, 'after', next)),
  ];
}

export async function loadQueue(params, cluster, call) {
  const name = params.get('name') ?? '';
  const counts = await call('queue.v1.Queue/Count', { queue: name, limit: COUNTED_MAX });
  const [dead, job] = await Promise.all([
    call('queue.v1.Queue/ListDead', { queue: name, after: params.get('after') ?? undefined, limit: JOBS_PER_PAGE }),
    params.has('job') && attempt(call('queue.v1.Queue/Get', { queue: name, key: params.get('job') }).then((found) => ({ ...found, body: valueOf(found.body) }))),
  ]);
  return { params, name, counts, job, dead: dead.jobs.map((one) => ({ ...one, body: excerptOf(one.body) })), next: dead.next };
}

export function queue({ params, name, counts, job, dead, next }) {
  const figure = ([field, label, text]) => h('div.card.figure', { 'data-count': field }, label, h('strong', {}, counted(counts, field)),
    h('small', {}, field === 'ready' && Number(counts.ready) > 0 ? `the oldest for ${oldest(counts)}` : text));
  return [
    heading([h('a', { href: '#queues' }, 'Queues')], name),
    h('div.figures', {}, COUNTS.map(figure)),
    h('section.card', {}, searchForm('#queue', { name }, textField(params, 'job', 'Key of a job'), submit('Show'))),
    job && (job.failure ? refusal(job.failure) : jobCard(name, job)),
    card('Dead letters', null,
      dead.length === 0 ? empty('No dead letters.') : h('div.records.dead', {}, table([
        { name: 'Job', cell: (one) => [h('a', { href: address('#queue', { name, job: one.key }) }, data(one.key)), h('small', {}, moment(Number(one.dueMs)))] },
        { name: 'Last error and body', wide: true, cell: (one) => [h('bdi', {}, visible(shorten(one.error)) || 'No error text'), h('small', {}, excerpt(one.body))] },
        { name: 'Attempts', numeric: true, cell: (one) => number(one.attempts) },
        { name: 'Action', action: true, cell: (one) => reviveButton(name, one.key) },
      ], dead)),
      pager('#queue', params, 'after', next)),
  ];
}

function jobCard(name, job) {
  return h('div.job', {}, card(['Job ', data(job.key)], job.state === 'JOB_STATE_DEAD' && reviveButton(name, job.key),
    facts([
      ['State', jobBadge(job)],
      [stateOf(job)[2], moment(Number(job.dueMs))],
      ['Attempts', `${number(job.attempts)} of ${number(job.attemptsMax)}`],
      ['Priority', number(job.priority)],
    ]),
    job.error && h('p.notice.warn', {}, 'Last error: ', data(job.error)),
    job.body.size > 0 && valueBlock(job.body)));
}
