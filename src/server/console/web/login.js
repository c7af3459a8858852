// The login form. The node answers with a cookie that scripts cannot read; the page keeps no password or token.

import { request } from './api.js';
import { h } from './dom.js';
import { sentence } from './parts.js';

export function login({ withToken, refusal, sending, failure }, change, refresh) {
  async function onsubmit(event) {
    event.preventDefault();
    const credentials = Object.fromEntries(new FormData(event.target));
    if (withToken) credentials.token = credentials.token.trim();
    change({ sending: true, refusal: null });
    try {
      await request('login', credentials);
      await refresh();
    } catch (error) {
      change({ refusal: error.status ? error.message : 'the node does not respond' });
    }
    change({ sending: false });
  }
  const field = (label, name, type, autocomplete) =>
    h('label', {}, label, h('input', { name, type, autocomplete, required: true, autocapitalize: 'none' }));
  const message = refusal ?? (failure.status === 403 && failure.message);
  return h('form.card.login', { onsubmit, method: 'post' },
    h('h1', {}, 'Log in to Trivet'),
    h('p.quiet', {}, sentence('an administrator creates your account with `trivet user create NAME --role viewer`')),
    !withToken && field('User', 'user', 'text', 'username'),
    !withToken && field('Password', 'password', 'password', 'current-password'),
    withToken && field('Token', 'token', 'password', 'off'),
    message && h('p.notice.bad', { role: 'alert' }, sentence(message)),
    h('button.button.primary', { type: 'submit', disabled: sending }, 'Log in'),
    h('button.button', { type: 'button', onclick: () => change({ withToken: !withToken, refusal: null }) },
      withToken ? 'Use a password' : 'Use a token'));
}
