// Keeps the state of the page, refreshes it from the node, and draws the frame around the current page.

import { request } from './api.js';
import { h, update } from './dom.js';
import { time } from './format.js';
import { history } from './history.js';
import { login } from './login.js';
import { map } from './map.js';
import { overview } from './overview.js';
import { banner, consoleLink, loading, sentence, verdict } from './parts.js';
import { slow } from './slow.js';
import { tables } from './tables.js';

const REFRESH_MS = 1000;
// The responses other than `cluster` change slowly, so only one of this many refreshes asks for them.
const REFRESHES_PER_FULL = 4;

// `needs` names the response that a page needs besides `cluster`.
const PAGES = [
  { hash: '#overview', name: 'Overview', draw: overview },
  { hash: '#map', name: 'Map', draw: map },
  { hash: '#tables', name: 'Tables', draw: tables, needs: 'tables' },
  { hash: '#slow', name: 'Slow calls', draw: slow, needs: 'slow' },
  { hash: '#history', name: 'History', draw: history, needs: 'history' },
];
const NO_PAGES = { tables: null, slow: null, history: null };
const LOGGED_OUT = { ...NO_PAGES, cluster: null, session: null, logoutFailure: null };

// The newest responses by name, the `failure` of the last refresh, and what the user has chosen.
const state = {};
let timer;
let round = 0;

const currentPage = () => PAGES.find((page) => page.hash === location.hash) ?? PAGES[0];
// Without TLS, no login helps, and the page must not ask for a password.
const needsLogin = (failure) => location.protocol === 'https:' && [401, 403].includes(failure?.status);

function change(changes) {
  Object.assign(state, changes);
  const page = currentPage();
  const [tone, headline] = state.failure || !state.cluster ? ['bad', 'Not connected'] : verdict(state.cluster);
  const locked = needsLogin(state.failure);
  document.title = `${locked ? 'Log in' : tone === 'good' ? page.name : headline} · Trivet`;
  const content = locked ? h('main', {}, login(state, change, refresh)) : body(page);
  update(document.getElementById('console'), [header(page, tone, headline), content]);
}

async function refresh(full = true) {
  clearTimeout(timer);
  const mine = ++round;
  const names = ['cluster', ...(full ? ['session', currentPage().needs] : [])].filter(Boolean);
  let changes;
  try {
    const responses = await Promise.all(names.map(async (name) => [name, await request(name)]));
    changes = { ...Object.fromEntries(responses), failure: null };
  } catch (failure) {
    changes = { ...(needsLogin(failure) && LOGGED_OUT), failure };
  }
  if (mine !== round) return;
  // A hidden page costs the node nothing, and a login form adds no refusals to its audit log.
  if (!document.hidden && !needsLogin(changes.failure)) {
    timer = setTimeout(() => refresh(changes.failure !== null || mine % REFRESHES_PER_FULL === 0), REFRESH_MS);
  }
  change(changes);
}

function header(current, tone, headline) {
  const { cluster, session, failure } = state;
  const link = (page) => h('a', { href: page.hash, 'aria-current': page === current && 'page' }, page.name);
  const logOut = () => request('logout', {}).then(() => refresh(), (logoutFailure) => change({ logoutFailure }));
  const health = { good: 'Healthy', warn: 'Warning', bad: failure ? 'Not connected' : 'Outage' }[tone];
  return h('header', {},
    h('span.brand', {}, h('img', { src: 'icon.svg', alt: '' }), 'Trivet'),
    cluster && h('nav', {}, PAGES.map(link)),
    h('div.session', {},
      cluster && h('a.badge', { class: tone, href: '#overview', title: headline }, health),
      session?.name && h('bdi', {}, session.name),
      session?.name && h('button.button', { onclick: logOut }, 'Log out')));
}

function body(page) {
  const { cluster, failure } = state;
  return h('main', { 'data-page': page.hash },
    state.logoutFailure && h('p.notice.bad', { role: 'alert' }, 'You are still logged in. ', sentence(state.logoutFailure.message)),
    failure && disconnected(cluster, failure),
    cluster ? h('div.stack', { key: page.hash, class: failure && 'stale' }, page.draw(state, change)) : !failure && loading(),
    cluster && h('footer', {}, `Cluster ${cluster.cluster} as node ${cluster.node} saw it at ${time(cluster.at_ms)}`));
}

function disconnected(cluster, failure) {
  const node = cluster ? `Node ${cluster.node}, which serves this page,` : 'The node that serves this page';
  const others = cluster?.nodes.filter(({ id }) => id !== cluster.node) ?? [];
  return banner(['bad', `${node} ${failure.status ? 'cannot answer' : 'does not respond'}`, [
    failure.status && [sentence(failure.message), ' '],
    cluster && `Everything below is from ${time(cluster.at_ms)}. `,
    'The page keeps trying. ',
    others.length > 0 && 'The cluster may still work, and every node has a console:',
  ]], h('p.links', {}, others.map(consoleLink)));
}

addEventListener('hashchange', () => {
  scrollTo(0, 0);
  // The response from the last visit of a page may be hours old.
  change(state.failure ? {} : NO_PAGES);
  refresh();
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
change({});
refresh();
