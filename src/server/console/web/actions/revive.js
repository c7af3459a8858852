// Revives a dead letter.

import { call } from '../api.js';
import { excerptOf, shorten, visible } from '../browse/bytes.js';
import { data, excerpt } from '../browse/values.js';
import { h } from '../dom.js';
import { count } from '../format.js';
import { facts } from '../parts.js';
import { actionButton, impossible } from './dialog.js';

const KEY_SHOWN_MAX = 80;

export function reviveButton(queue, key) {
  const name = visible(shorten(key, KEY_SHOWN_MAX));
  return actionButton('revive', {
    title: `Revive the job ${name}?`,
    verb: 'Revive',
    async prepare() {
      const job = await call('queue.v1.Queue/Get', { queue, key });
      if (job.state !== 'JOB_STATE_DEAD') throw impossible('the job is no longer a dead letter');
      return { ...job, body: excerptOf(job.body) };
    },
    explain: (job) => [
      h('p', {}, `The job becomes due at once in the queue ${queue}, with ${count(job.attemptsMax, 'new attempt')}. A worker runs it again from its beginning.`),
      facts([['Last error', job.error ? data(shorten(job.error)) : 'No error text']]),
      facts([['Body', excerpt(job.body)]]),
    ],
    run: () => call('queue.v1.Queue/Revive', { queue, key }).then(() => `The job ${name} is due again.`),
  });
}
