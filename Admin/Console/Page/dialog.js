// Questions before a change. Each one names its reason, which goes to the audit log.

import { get } from './api.js';
import { fill, h } from './dom.js';

/** A text that the dialog asks for. */
export const field = (name, label, attributes = {}) => h('label', null, label, h('input', { name, required: true, autocomplete: 'off', maxlength: '500', ...attributes }));

/** A button for an action that needs a scope. The last function gets the result of a change. */
export const actionButton = ([name, scope, run], may, onChange) => h('button', {
  type: 'button', disabled: !may(scope), title: may(scope) ? null : `This needs a token with the scope ${scope}.`, onclick: () => run().then(result => result && onChange(result)),
}, name);

/** Shows what a change does to balances, quotas and queued work. */
export const effectsOf = (effects = []) => effects.map(({ rule, warning, message }) => h('p', { class: warning ? 'note effect warn' : 'note effect' }, h('strong', null, rule), `: ${message}`));

/**
 * Shows the likely mistakes of rules.
 * @param {{ rule: string, message: string }[]} [warnings]
 */
export const warningsOf = (warnings = []) => effectsOf(warnings.map(one => ({ ...one, warning: true })));

/** Says that the effects of a change could not be read. The change stays possible. */
export const unknownEffects = error => h('p', { class: 'note error' }, `The effect on stored state is not known. ${error.message}`);

/** Reads and shows what an operation on a rule would do: remove, reset or purge. */
export const foresee = (rule, operation) => get(`v1/rules/${encodeURIComponent(rule)}/effects`).then(all => effectsOf(all[operation]), unknownEffects);

/** Shows a dialog, and runs the action with the values of its fields. Returns what the action returned, or null if nothing was changed. */
export function ask(title, confirm, content, action) {
  return new Promise(resolve => {
    const fault = h('p', { class: 'note error', role: 'alert', hidden: true });
    const button = h('button', { class: 'primary' }, confirm);
    // A change that is under way cannot be called back, so the dialog does not offer it.
    const cancel = h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel');
    let result = null;
    const submit = async event => {
      event.preventDefault();
      button.disabled = cancel.disabled = true;
      try {
        result = await action(Object.fromEntries(new FormData(event.target))) ?? true;
        dialog.close();
      } catch (error) {
        fill(fault, error.faults?.length ? error.faults.map(one => one.message).join(' ') : error.message);
        fault.hidden = false;
        button.disabled = cancel.disabled = false;
      }
    };
    const dialog = h('dialog', { 'aria-labelledby': 'dialog-title', oncancel: event => cancel.disabled && event.preventDefault(), onclose: () => { dialog.remove(); resolve(result); } },
      h('form', { onsubmit: submit }, h('h2', { id: 'dialog-title' }, title), content, fault,
        h('div', { class: 'buttons' }, button, cancel)));
    document.body.append(dialog);
    dialog.showModal();
  });
}
