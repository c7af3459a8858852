// Keeps the state of the page, refreshes it from the node, and draws the frame around the current page.

import { closeDialog } from './actions/dialog.js';
import { request } from './api.js';
import { definition, loadDefinition } from './browse/definition.js';
import { find, loadFind } from './browse/find.js';
import { key, loadKey } from './browse/key.js';
import { drawLoaded, forget, load } from './browse/loader.js';
import { loadQueue, loadQueues, queue, queues } from './browse/queues.js';
import { loadRows, rows } from './browse/rows.js';
import { loadRules, rules } from './browse/rules.js';
import { h, update } from './dom.js';
import { time } from './format.js';
import { chartsRequest, history } from './history.js';
import { links } from './links.js';
import { login } from './login.js';
import { map } from './map.js';
import { loadOrders, orders } from './orders/list.js';
import { loadOrder, order } from './orders/order.js';
import { overview } from './overview.js';
import { ROLES, banner, consoleLink, identity, loading, sentence, verdict } from './parts.js';
import { slow, slowRequest } from './slow.js';
import { tables } from './tables.js';

const REFRESH_MS = 1000;
// The responses other than `cluster` change slowly, so only one of this many refreshes asks for them.
const REFRESHES_PER_FULL = 4;

// `needs` names the response that a page needs besides `cluster`; it may be a function of the hash's parameters.
// A page with `load` reads data with the user's rights (browse/loader.js). A page `under` another has no link in the header.
const PAGES = [
  { hash: '#overview', name: 'Overview', draw: overview, needs: 'charts?last=900' },
  { hash: '#map', name: 'Map', draw: map },
  { hash: '#tables', name: 'Tables', draw: tables, needs: 'tables' },
  { hash: '#rows', name: 'Rows', draw: rows, load: loadRows, under: '#tables' },
  { hash: '#definition', name: 'Definition', draw: definition, load: loadDefinition, under: '#tables' },
  { hash: '#orders', name: 'Orders', draw: orders, load: loadOrders },
  { hash: '#order', name: 'Order', draw: order, load: loadOrder, under: '#orders' },
  { hash: '#find', name: 'Find', draw: find, load: loadFind },
  { hash: '#key', name: 'Key', draw: key, load: loadKey, under: '#tables' },
  { hash: '#queues', name: 'Queues', draw: queues, load: loadQueues, live: true },
  { hash: '#queue', name: 'Queue', draw: queue, load: loadQueue, live: true, under: '#queues' },
  { hash: '#links', name: 'Links', draw: links, needs: 'links' },
  { hash: '#rules', name: 'Rules', draw: rules, load: loadRules, live: true },
  { hash: '#slow', name: 'Slow calls', draw: slow, needs: slowRequest },
  { hash: '#history', name: 'History', draw: history, needs: chartsRequest },
];
const NO_PAGES = { tables: null, links: null, slow: null, charts: null, pointed: null };
const LOGGED_OUT = { ...NO_PAGES, cluster: null, session: null, logoutFailure: null, done: null };

// The newest responses by name, the `failure` of the last refresh, and what the user has chosen.
const state = {
  // The parameters of the hash, as in `#rows?table=orders`.
  get params() {
    return new URLSearchParams(location.hash.replace(/^[^?]*/, ''));
  },
};
let timer;
let round = 0;

const currentPage = () => PAGES.find((page) => page.hash === location.hash.split('?')[0]) ?? PAGES[0];
// Without TLS, no login helps, and the page must not ask for a password.
const needsLogin = (failure) => location.protocol === 'https:' && [401, 403].includes(failure?.status);

function change(changes) {
  Object.assign(state, changes);
  const page = currentPage();
  const [tone, headline] = state.failure || !state.cluster ? ['bad', 'Not connected'] : verdict(state.cluster);
  const locked = needsLogin(state.failure);
  const role = state.cluster?.mirror ? ` · ${ROLES[state.cluster.mirror.role][1]}` : '';
  document.title = `${locked ? 'Log in' : tone === 'good' ? page.name : headline}${role} · Trivet`;
  const content = locked ? h('main', {}, login(state, change, refresh)) : body(page);
  update(document.getElementById('console'), [header(page, tone, headline), content]);
}

async function refresh(full = true) {
  clearTimeout(timer);
  const mine = ++round;
  const { needs } = currentPage();
  const names = ['cluster', ...(full ? ['session', needs?.call ? needs(state.params) : needs] : [])].filter(Boolean);
  let changes;
  try {
    const responses = await Promise.all(names.map(async (name) => [name.split('?')[0], await request(name)]));
    changes = { ...Object.fromEntries(responses), failure: null };
  } catch (failure) {
    changes = { ...(needsLogin(failure) && LOGGED_OUT), failure };
  }
  if (mine !== round) return;
  // A hidden page costs the node nothing, and a login form adds no refusals to its audit log.
  if (!document.hidden && !needsLogin(changes.failure)) {
    timer = setTimeout(() => refresh(changes.failure !== null || mine % REFRESHES_PER_FULL === 0), REFRESH_MS);
  }
  if (needsLogin(changes.failure)) {
    forget();
    closeDialog();
  }
  change(changes);
  if (full && !changes.failure) load(currentPage(), state, change);
}

function header(current, tone, headline) {
  const { cluster, session, failure } = state;
  const link = (page) => h('a', { href: page.hash, 'aria-current': page.hash === (current.under ?? current.hash) && 'page' }, page.name);
  const logOut = () => request('logout', {}).then(() => refresh(), (logoutFailure) => change({ logoutFailure }));
  const health = { good: 'Healthy', warn: 'Warning', bad: failure ? 'Not connected' : 'Outage' }[tone];
  return h('header', {},
    h('span.brand', {}, h('img', { src: 'icon.svg', alt: '' }), 'Trivet'),
    cluster && h('nav', {}, PAGES.filter((page) => !page.under).map(link)),
    h('div.session', {},
      cluster && h('a.badge', { class: tone, href: '#overview', title: headline }, health),
      session?.name && h('bdi', {}, session.name),
      session?.name && h('button.button', { onclick: logOut }, 'Log out')));
}

function body(page) {
  const { cluster, failure } = state;
  const content = () => (page.load ? drawLoaded(page, state, change) : page.draw(state, change));
  return h('main', { 'data-page': page.hash },
    state.logoutFailure && h('p.notice.bad', { role: 'alert' }, 'You are still logged in. ', sentence(state.logoutFailure.message)),
    failure && disconnected(cluster, failure),
    cluster?.nodes.length > 0 && h('div', { class: failure && 'stale' }, identity(cluster)),
    cluster ? h('div.stack', { key: page.hash, class: failure && 'stale' }, content()) : !failure && loading(),
    cluster && h('footer', {}, `Cluster ${cluster.cluster} as node ${cluster.node} saw it at ${time(cluster.at_ms)}`),
    h('div.done', { role: 'status' },
      state.done && h('p.notice.good', {}, h('bdi', {}, state.done), h('button.button', { onclick: () => change({ done: null }) }, 'Close'))));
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
  change({ ...(!state.failure && NO_PAGES), done: null });
  closeDialog();
  if (state.cluster) load(currentPage(), state, change);
  refresh();
});
// An action or a form has made the data of the page outdated. `detail` is the result of an action.
addEventListener('outdated', ({ detail }) => {
  change({ done: detail });
  load(currentPage(), state, change, true);
  refresh();
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
change({});
refresh();
