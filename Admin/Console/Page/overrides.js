// @ts-check
// Overrides: who has another limit, until when, and why.

/** @import { Context, Override, Values } from './types.js' */

import { get, send } from './api.js';
import { actionButton, ask, field } from './dialog.js';
import { fill, h, instant, keyName, limitText, link, moreButton, reload, row, table } from './dom.js';

/**
 * The name of the override for exactly one key. A bare star would stand for other keys, too.
 * @param {string} key
 */
export const patternOf = key => key.replaceAll('*', '\\*');

/** @param {string} pattern */
const isForMany = pattern => pattern.replaceAll('\\*', '').includes('*');

/** @param {string} pattern */
const keyOf = pattern => pattern.replaceAll('\\*', '*');

/** @param {{ rule: string, key: string }} override */
export const overrideLink = ({ rule, key }) => isForMany(key)
  ? h('span', null, key, ' ', h('span', { class: 'mode' }, 'pattern'))
  : link(keyName(keyOf(key)), 'keys', rule, keyOf(key));

/** @param {Pick<Override, 'limit' | 'plan'>} override */
export const overrideText = ({ limit, plan }) => plan === undefined ? limitText(limit) : `plan ${plan}`;

/** @param {Override} override */
export const thenText = ({ then = [] }) => then.map(({ plan }) => `, then plan ${plan}`).join('');

/** @param {Override} override */
export const listedText = override => (override.resting ? '(resting) ' : '') + overrideText(override) + thenText(override)
  + (override.warning ? `. ${override.warning}` : '');

/** @param {Override} override */
export const removeOverride = ({ rule, key, limit, plan, then }) => ask(
  `Remove the override of ${isForMany(key) ? `all keys that match ${key}` : keyName(keyOf(key))}?`, 'Remove',
  [h('p', null, `Its limit (${overrideText({ limit, plan })}) ends. `,
    then ? `Its stored plan ${then[0].plan} applies again.` : `The next matching override applies, or else the rule ${rule}.`),
    field('reason', 'Reason')],
  async (/** @type {Values} */ { reason }) => {
    const path = `v1/overrides/${encodeURIComponent(rule)}`;
    // If the shown override has ended, the removal would take the stored plan beneath it.
    /** @type {Override | null} */
    const present = await get(path, { key }).catch(error => error.status === 404 ? null : Promise.reject(error));
    if (present?.key === key && present.plan !== plan) {
      throw new Error(`Nothing was removed: this override has ended or changed. The key now has ${listedText(present)}. Reload the page.`);
    }
    return send('DELETE', path, { key, reason });
  });

/**
 * @param {Override[]} list
 * @param {Context} context
 */
export const overrideTable = (list, { may }) => table('Overrides', [['Key'], ['Rule'], ['Limit', 'long'], ['Until'], ['Set by'], ['Reason', 'long'], ['Action']],
  list.map(own => row(overrideLink(own), link(own.rule, 'rule', own.rule), [listedText(own), 'long'],
    [own.until ? instant(own.until) : 'no end', 'whole'],
    own.author, [own.reason ?? '', 'long'], actionButton(['Remove…', 'edit', () => removeOverride(own)], may, reload))), 'No key has a limit of its own.');

/**
 * @param {HTMLElement} main
 * @param {string[]} path The rule, or nothing for all rules.
 * @param {Context} context
 */
export async function overrides(main, [rule], context) {
  /** @type {Override[]} */
  const all = [];
  /** @type {string | null} */
  let after = null;
  const list = h('div');
  const more = moreButton('More overrides', load);
  main.append(h('h1', null, rule ? `Overrides of ${rule}` : 'Overrides'), list, more);
  await load();

  async function load() {
    try {
      const page = await get('v1/overrides', { rule: rule || null, limit: 200, after }, context.signal);
      all.push(...page.overrides);
      after = page.next;
      more.hidden = after === null;
      fill(list, overrideTable(all, context));
    } catch (error) {
      list.append(h('p', { class: 'note error', role: 'alert' }, /** @type {Error} */ (error).message));
    }
  }
}
