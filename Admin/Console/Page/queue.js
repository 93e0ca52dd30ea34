// @ts-check
// The queue of one key: its waiting work, and what failed for good. And the failed work of a whole rule.

/** @import { Context } from './types.js' */

import { get, repeat, send } from './api.js';
import { actionButton, ask } from './dialog.js';
import { count, facts, fill, h, instant, keyName, link, refresh, reload, row, table, time } from './dom.js';

/**
 * @typedef {{ length: number, bytes: number, nextDelivery: number | null, failed: number, head: Head | null }} Queue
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
  main.append(note, h('section', null, h('h2', null, 'Waiting work'), waiting), h('section', null, h('h2', null, 'Failed work'), list));
  await repeat(5_000, signal, load, (reason = '') => fill(note, reason && h('p', { class: 'note error' }, reason)));

  async function load() {
    /** @type {Queue} */
    const state = await get(`v1/queues/${encodeURIComponent(rule)}`, { key }, signal);
    /** @type {FailedWork[]} */
    const failed = state.failed > 0 ? (await get(path, { key }, signal)).failed : [];
    fill(waiting, summaryOf(state));
    refresh(list, table('Failed work', columns, failed.map(work => row(...cellsOf(work, path, key, may))), 'Nothing has failed for good.'));
  }
}

/**
 * @param {HTMLElement} main
 * @param {string[]} address The rule, and the key after which the page begins.
 * @param {Context} context
 */
export async function failedWork(main, [rule, after], { signal, may }) {
  const path = `v1/failed/${encodeURIComponent(rule)}`;
  main.append(h('div', { class: 'title' }, h('h1', null, 'Failed work ', h('span', { class: 'hint' }, 'of ', link(rule, 'rule', rule))),
    after !== undefined && link('First page', 'failed', rule)));
  /** @type {{ failed: FailedWork[], next?: string }} */
  const { failed, next } = await get(path, { limit: 100, after }, signal);
  const rows = failed.map(({ key = '', ...work }) => row(link(keyName(key), 'keys', rule, key), ...cellsOf(work, path, key, may)));
  main.append(h('section', null, table('Failed work', [['Key'], ...columns], rows, 'Nothing has failed for good.'),
    next !== undefined && h('p', null, link('Next page', 'failed', rule, next))));
}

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
const summaryOf = ({ length, bytes, nextDelivery, head }) => head ? facts([
  ['Items', count(length)], ['Bytes', count(bytes)], ['First in line', head.id], ['Its age', time(head.age)], ['Attempts', count(head.attempts)],
  head.delivering ? ['Next delivery', 'under way'] : ['Next delivery in', time(nextDelivery)], head.error && ['Last error', head.error],
]) : h('p', { class: 'empty' }, 'Nothing waits.');
