// Pauses the maintenance of a view, or resumes it.

import { call } from '../api.js';
import { h } from '../dom.js';
import { duration } from '../format.js';
import { sentence } from '../parts.js';
import { actionButton } from './dialog.js';

export function pauseButton(name, paused) {
  return actionButton('pause', {
    title: `${paused ? 'Resume' : 'Pause'} the view ${name}?`,
    verb: paused ? 'Resume' : 'Pause',
    prepare: () => shortestHistory(name),
    explain: ({ sources, source, history }) => (paused
      ? [
        h('p', {}, `The view applies the changes that it has missed in ${sources}, and then follows them again.`),
        h('p.notice.warn', {}, `If it was paused for more than ${history}, the history of ${source}, it is rebuilt first.`),
      ]
      : [
        h('p', {}, sentence(`the view stops following ${sources}, and keeps its rows. Once a source changes, reads that need newer data fail with \`VIEW_BEHIND\``)),
        h('p.notice.warn', {}, `Resume it within ${history}, the history of ${source}. After a longer pause, the view is rebuilt.`),
      ]),
    command: () => `trivet view ${paused ? 'resume' : 'pause'} ${name}`,
    run: () => call('v1.View/Pause', { name, paused: !paused }).then(() => `The view ${name} ${paused ? 'follows its sources again' : 'is paused'}.`),
  });
}

async function shortestHistory(name) {
  const { sources } = await call('v1.View/Describe', { name });
  const tables = await Promise.all(sources.map((source) => call('v1.Table/Describe', { name: source })));
  const [shortest] = tables.sort((a, b) => Number(a.historyMs) - Number(b.historyMs));
  return { sources: sources.join(', '), source: shortest.name, history: duration(Number(shortest.historyMs)) };
}
