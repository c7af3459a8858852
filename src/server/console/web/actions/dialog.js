// The dialog of every action. It shows what will happen, and changes nothing until the user confirms that.

import { attempt, reload } from '../browse/loader.js';
import { h, update } from '../dom.js';
import { loading, refusal, sentence } from '../parts.js';

const dialog = document.body.appendChild(document.createElement('dialog'));
dialog.setAttribute('aria-labelledby', 'action');

// The open action, with its `preview`, its `failure`, what the user has `chosen`, and whether the
// preview is `pending` or the change is `sent`.
let open = null;

// A button that opens the dialog of an action:
// - `title` is the question, and `verb` the text of both buttons.
// - `prepare(chosen)` asks the node for the preview, and throws if the action is not possible.
// - `explain(preview, chosen, choose)` draws the preview and any choices.
// - `command(preview, chosen)`, if there is one, is the command that does the same.
// - `run(preview, chosen)` makes the change, and returns a sentence about it.
export function actionButton(name, action) {
  return h('button.button', { type: 'button', 'data-action': name, 'aria-label': action.title.replace(/\?$/, ''), onclick: () => begin(action) }, action.verb);
}

// An error for `prepare` to throw.
export const impossible = (message) => Object.assign(new Error(message), { status: 409 });

export const steps = (texts) => h('ul.steps', { tabindex: 0 }, texts.map((text) => h('li', {}, text)));

export function closeDialog() {
  open = null;
  dialog.close();
  update(dialog, []);
}

function begin(action) {
  const mine = { action };
  show(mine);
  prepare(mine, {});
}

async function prepare(mine, chosen) {
  change(mine, { chosen, pending: true, failure: null });
  const result = await attempt(mine.action.prepare(chosen).then((preview) => ({ preview })));
  // The user confirms only the preview of the newest choices.
  if (mine.chosen === chosen) change(mine, { preview: null, ...result, pending: false });
}

async function confirm(mine) {
  if (mine.sent || mine.pending) return;
  change(mine, { sent: true, failure: null });
  const { done, failure } = await attempt(mine.action.run(mine.preview, mine.chosen).then((text) => ({ done: text })));
  if (failure) {
    change(mine, { sent: false, failure: failure.status ? failure : impossible('the node did not answer, so the change may have been made: check that before you repeat it') });
    // The user must learn of a failure even after closing the dialog.
    if (open === null && document.querySelector('nav')) show(mine);
  } else if (open === mine) {
    closeDialog();
  }
  reload(done);
}

function show(mine) {
  open = mine;
  change(mine, {});
  dialog.showModal();
}

function change(mine, changes) {
  Object.assign(mine, changes);
  if (open !== mine) return;
  const { action, preview, chosen, failure, pending, sent } = mine;
  const choose = (choices) => sent || prepare(mine, { ...chosen, ...choices });
  update(dialog, [h('div.stack', {},
    h('h2', { id: 'action' }, action.title),
    h('div.stack.preview', { 'aria-live': 'polite' }, preview ? action.explain(preview, chosen, choose) : !failure && loading()),
    failure && refusal(failure),
    preview && action.command && h('small', {}, sentence(`on the command line: \`${action.command(preview, chosen)}\``)),
    h('div.links', {},
      // The focus starts here, so that a second Enter changes nothing.
      h('button.button.cancel', { type: 'button', autofocus: true, onclick: closeDialog }, sent || (failure && !preview) ? 'Close' : 'Cancel'),
      preview && h('button.button.primary', { type: 'button', 'aria-disabled': String(Boolean(sent || pending)), onclick: () => confirm(mine) }, action.verb)))]);
}

// The Escape key.
dialog.addEventListener('cancel', closeDialog);
