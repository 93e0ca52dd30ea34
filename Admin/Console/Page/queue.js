// @ts-check
// The queue of one key: its waiting work, and what failed for good. And the failed work of a whole rule.

/** @import { Context, Values } from './types.js' */

import { get, repeat, send } from './api.js';
import { actionButton, ask, field } from './dialog.js';
import { count, counted, facts, fill, h, instant, keyName, link, refresh, reload, row, table, time } from './dom.js';

/**
 * @typedef {{ length: number, bytes: number, nextDelivery: number | null, failed: number, head: Head | null,
 *   delivering?: number, retrying?: number, warning?: string }} Queue
 * @typedef {{ id: string, age: number, attempts: number, delivering: boolean, error?: string }} Head
 * @typedef {{ id: string, attempts: number, error: string | null, failedAt: number, key?: string }} FailedWork
 */

/**
 * @param {HTMLElement} main
 * @param {string} rule
 * @param {string} key
 * @param {Context} context
 */
export async function queue(main, rule, key, { signal, may }) {
  const [note, waiting, list] = [h('div', { role: 'status' }), h('div'), h('div')];
  const path = `v1/failed/${encodeURIComponent(rule)}`;
  const clearing = h('div');
  main.append(note,
    h('section', null, h('h2', null, 'Waiting work'), waiting, clearing), h('section', null, h('h2', null, 'Failed work'), list));
  /** @type {string | undefined} */
  let after;
  const showError = (reason = '') => fill(note, reason && h('p', { class: 'note error' }, reason));
  await repeat(5_000, signal, load, showError);

  async function load() {
    /** @type {Queue} */
    const state = await get(`v1/queues/${encodeURIComponent(rule)}`, { key }, signal);
    /** @type {{ failed: FailedWork[], next?: string }} */
    const { failed, next } = state.failed > 0 ? await get(path, { key, after }, signal) : { failed: [] };
    const rows = failed.map(work => row(...cellsOf(work, path, key, may)));
    fill(waiting, state.warning && h('p', { class: 'note warn' }, state.warning), summaryOf(state));
    const hasWork = state.length > 0 || state.retrying !== undefined;
    refresh(clearing, hasWork && buttons(actionButton(['Clear the queue…', 'edit', () => clear(rule, key)], may, reload)));
    refresh(list,
      state.failed > 0 && [h('p', null, failedText(state)), bulkButtons(rule, key, may)],
      table('Failed work', columns, rows, after ? 'There is no later item.' : 'Nothing has failed for good.'),
      (after ?? next) && buttons(after && pageButton('First page'), next && pageButton('Next page', next)));
  }

  /**
   * @param {string} name
   * @param {string} [cursor]
   */
  function pageButton(name, cursor) {
    const onclick = () => {
      after = cursor;
      load().catch(error => showError(error.message));
    };
    return h('button', { type: 'button', onclick }, name);
  }
}

/**
 * @param {HTMLElement} main
 * @param {string[]} address The rule, and the place after which the page begins.
 * @param {Context} context
 */
export async function failedWork(main, [rule, after], { signal, may }) {
  const path = `v1/failed/${encodeURIComponent(rule)}`;
  main.append(h('div', { class: 'title' }, h('h1', null, 'Failed work ', h('span', { class: 'hint' }, 'of ', link(rule, 'rule', rule))),
    after !== undefined && link('First page', 'failed', rule)));
  /** @type {{ failed: FailedWork[], next?: string }} */
  const { failed, next } = await get(path, { limit: 100, after }, signal);
  const rows = failed.map(({ key = '', ...work }) => row(link(keyName(key), 'keys', rule, key), ...cellsOf(work, path, key, may)));
  main.append(h('section', null, rows.length > 0 && bulkButtons(rule, null, may),
    table('Failed work', [['Key'], ...columns], rows, 'Nothing has failed for good.'),
    next !== undefined && h('p', null, link('Next page', 'failed', rule, next))));
}

/** @param {...unknown} content */
const buttons = (...content) => h('div', { class: 'buttons spaced' }, content);

/** @param {Queue} state */
const failedText = ({ failed, retrying }) =>
  retrying ? `${counted(failed, 'item')}, with ${count(retrying)} waiting for room in the queue.` : `${counted(failed, 'item')}.`;

/**
 * @param {string} rule
 * @param {string | null} key Null for all keys.
 * @param {Context['may']} may
 */
function bulkButtons(rule, key, may) {
  const owner = key === null ? `all keys of ${rule}` : keyName(key);
  const scope = key === null ? { allKeys: true } : { key };
  const retry = () => ask(`Retry all failed work of ${owner}?`, 'Retry all', [
    h('p', null, 'The items of all pages join their queue as it has room, and are delivered again.'), field('reason', 'Reason'),
  ], bulkCall(rule, 'retry-failed', scope));
  const remove = () => ask(`Delete all failed work of ${owner}?`, 'Delete all', [
    h('p', { class: 'note warn' }, 'The items of all pages are deleted. This cannot be undone.'), field('reason', 'Reason'),
  ], bulkCall(rule, 'remove-failed', scope));
  return buttons(actionButton(['Retry all…', 'edit', retry], may, reload), actionButton(['Delete all…', 'edit', remove], may, reload));
}

/**
 * @param {string} rule
 * @param {string} key
 */
const clear = (rule, key) => ask(`Clear the queue of ${keyName(key)}?`, 'Clear', [
  h('p', { class: 'note warn' }, 'All waiting items are deleted. This cannot be undone.'),
  h('p', null, 'Deliveries that are under way go on. Failed work stays, and a retry of it ends.'), field('reason', 'Reason'),
], bulkCall(rule, 'clear-queue', { key }));

/**
 * @param {string} rule
 * @param {string} action
 * @param {object} scope
 */
const bulkCall = (rule, action, scope) => (/** @type {Values} */ { reason }) =>
  send('POST', `v1/rules/${encodeURIComponent(rule)}/${action}`, null, { ...scope, reason });

const columns = [['Id'], ['Failed'], ['Attempts', 'number'], ['Last error', 'long'], ['Actions']];

/**
 * @param {FailedWork} work
 * @param {string} path
 * @param {string} key
 * @param {Context['may']} may
 */
function cellsOf({ id, failedAt, attempts, error }, path, key, may) {
  const retry = () => ask(`Retry ${id}?`, 'Retry', h('p', null, 'This item goes to the end of the queue, and is delivered again.'), () => send('POST', path, { key }, { id }));
  const remove = () => ask(`Delete ${id}?`, 'Delete', h('p', null, 'This item and its content are deleted. This cannot be undone.'), () => send('DELETE', path, { key, id }));
  return [id, instant(failedAt), [count(attempts), 'number'], [error ?? '', 'long'],
    h('div', { class: 'buttons' }, actionButton(['Retry…', 'edit', retry], may, reload), actionButton(['Delete…', 'edit', remove], may, reload))];
}

/** @param {Queue} state */
const summaryOf = ({ length, bytes, nextDelivery, head, delivering }) => head ? facts([
  ['Items', count(length)], ['Bytes', count(bytes)], ['First in line', head.id], ['Its age', time(head.age)], ['Attempts', count(head.attempts)],
  head.delivering ? ['Next delivery', 'under way'] : ['Next delivery in', time(nextDelivery)], head.error && ['Last error', head.error],
  delivering && ['Being delivered', count(delivering)],
]) : h('p', { class: 'empty' }, 'Nothing waits.');
