// @ts-check
// What is wrong with the server. Every screen shows it.

import { get, repeat } from './api.js';
import { h, refresh } from './dom.js';

/**
 * @typedef {{ status: string, detail?: string, reason?: string | null, warning?: string | null, ruleFileError?: string | null }} Ready
 * @typedef {{ status: string, storage: { problem: string | null } | null }} ClusterNode
 * @typedef {{ element: HTMLElement, trouble?: string | null }} Health The trouble is undefined before the first answer, and null if there is none.
 */

/**
 * Follows the health of the server until the signal aborts.
 * @param {AbortSignal} signal
 */
export function watchHealth(signal) {
  /** @type {Health} */
  const health = { element: h('div', { class: 'health', role: 'status' }) };
  repeat(3_000, signal, async () => {
    /** @type {[Ready, { nodes: ClusterNode[] }]} */
    const [ready, { nodes }] = await Promise.all([
      get('health/ready', null, signal).catch(error => error.status === 503 ? error.body : Promise.reject(error)),
      get('v1/cluster', null, signal).catch(error => error.code === 'not-available' ? { nodes: [] } : Promise.reject(error))]);
    const problems = [...new Set(nodes.flatMap(node => node.storage?.problem ?? []))];
    const notes = [
      ['error', ready.status !== 'ready' && `This server is not ready. ${ready.reason ?? ready.detail ?? 'It is stopping.'}`],
      // The warning has the same cause without the name of the store.
      ...problems.filter(problem => !ready.warning?.includes(problem.replace(/^.*? cannot be used/, ''))).map(problem => ['error', problem]),
      [problems.length > 0 ? 'error' : 'warn', ready.warning],
      ['warn', ready.ruleFileError && `The rule file is not in force: ${ready.ruleFileError}`],
    ];
    refresh(health.element, notes.filter(([, text]) => text).map(([kind, text]) => h('p', { class: `note ${kind}` }, text)));
    health.trouble = problems.length > 0 ? 'Storage fails' : ready.status !== 'ready' ? 'Not ready' : nodes.some(node => node.status === 'silent') ? 'A node is silent' : null;
  }, (reason = '') => { health.trouble = reason ? 'Health unknown' : health.trouble; });
  return health;
}
