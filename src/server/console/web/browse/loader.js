// Reads the data of the current page with the user's rights, and keeps it until the user leaves the page.
//
// `page.load(params, cluster, call)` returns the data, and `page.draw(data, state, change)` draws it. The data is read
// once, so that rows do not move while the user reads them. Only a `live` page reads it again every few seconds.

import { call } from '../api.js';
import { h } from '../dom.js';
import { loading, refusal, sentence, title } from '../parts.js';

// The shortest pause between two loads of a live page. Counting the jobs of a queue takes many reads.
const LIVE_PAUSE_MS = 5000;

// The newest finished load: `page`, `hash`, its time `at`, and `data` or `failure`.
let loaded = null;
// The load in progress: `hash` and `live`.
let running = null;

// Drops the data, and ends the load in progress.
export function forget() {
  [loaded, running] = [null, null];
}

// Loads the page if its data is missing, `outdated`, or due.
export async function load(page, state, change, outdated = false) {
  if (!page.load || state.session?.data === false) return forget();
  const { hash } = location;
  const known = loaded?.hash === hash;
  // Each repeat of a denied call would add a record to the audit log.
  const due = !known || (page.live && loaded.failure?.status !== 403 && performance.now() - loaded.at >= LIVE_PAUSE_MS);
  if (!outdated && (running?.hash === hash || (!running && !due))) return;
  const mine = { hash, live: known && !outdated };
  running = mine;
  change({});
  // A load that makes many calls stops when the user has left.
  const callWhileCurrent = (method, message) => (running === mine ? call(method, message) : Promise.reject(new Error('replaced')));
  const result = await attempt(page.load(state.params, state.cluster, callWhileCurrent).then((data) => ({ data })));
  if (running !== mine) return;
  [loaded, running] = [{ page, hash, at: performance.now(), ...result }, null];
  change({});
  // Inputs keep what the user has typed, also after the browser's Back button.
  if (!known) document.querySelectorAll('main form').forEach((form) => form.reset());
}

// The result of a promise, or `{ failure }`.
export const attempt = (promise) => promise.catch((failure) => ({ failure }));

// The last data of the page stays while the next is loaded, so that the keyboard focus stays too.
export function drawLoaded(page, state, change) {
  if (state.session?.data === false) return [title(page.name, ''), dataIsOff()];
  if (loaded?.page !== page) return loading();
  const busy = loaded.hash !== location.hash || running?.live === false;
  return h('div.stack', { class: busy && 'loading', 'aria-busy': String(busy) },
    loaded.failure
      ? [h('div.tools', {}, title(page.name, ''), reloadButton('Try again')), refusal(loaded.failure)]
      : page.draw(loaded.data, state, change));
}

function dataIsOff() {
  return h('section.card.off', {},
    h('h2', {}, 'This node serves no data and no actions over HTTP'),
    h('p', {}, sentence('the setting `http_data` decides this. By default, a node serves them only over TLS with enforced authentication, or on a loopback address without a proxy')),
    h('p', {}, sentence('to turn them on, start the node with `--set http_data=on`. Without a login, everybody who reaches this port can then read and change all data')));
}

// Makes the page read its data again. `done` is a sentence about the action that has changed it.
export const reload = (done = null) => dispatchEvent(new CustomEvent('outdated', { detail: done }));

export const reloadButton = (text = 'Reload') => h('button.button.reload', { type: 'button', onclick: () => reload() }, text);
