// @ts-check
// Search: one customer under all rules.

/** @import { Context, Override, Rule } from './types.js' */

import { get } from './api.js';
import { count, coverage, exact, fill, h, isRule, keyName, link, reload, row, table } from './dom.js';
import { overrideTable } from './overrides.js';

/**
 * @typedef {object} FoundKey
 * @property {string} rule
 * @property {string} key
 * @property {{ allowed: number, refused: number, shadowRefused: number, errors: number } | null} recent
 * @property {{ mode: string, algorithm: string, limit: number, remaining: number, balance?: number, error?: string } | null} bucket
 * @property {string[] | null} plans
 * @property {Override | null} override
 * @property {number | null} queued
 * @property {number | null} failed
 */

/** @param {string} value */
export function searchBox(value) {
  const input = h('input', { type: 'search', value, required: true, 'aria-label': 'Find a customer', placeholder: 'Customer, address or key', autocomplete: 'off', spellcheck: 'false' });
  /** @param {Event} event */
  const submit = event => {
    event.preventDefault();
    if (input.value === value) {
      reload();
    } else {
      location.hash = `#/search/${encodeURIComponent(input.value)}`;
    }
  };
  return h('form', { class: 'finder', role: 'search', onsubmit: submit }, input, h('button', null, 'Find'));
}

/**
 * @param {HTMLElement} main
 * @param {string[]} path
 * @param {Context} context
 */
export async function search(main, [key = ''], context) {
  const result = h('div', { 'aria-live': 'polite' }, h('p', { class: 'hint' }, 'Searching all rules…'));
  main.append(h('h1', null, `“${key}”`), result);
  /** @type {[{ known: boolean, keys: FoundKey[], overrides: Override[], incomplete: string[], nodes: { silent: string[] } | null }, { rules: Rule[] }]} */
  const [found, { rules }] = await Promise.all([get('v1/search', { key }, context.signal), get('v1/rules', null, context.signal)]).finally(() => fill(result));
  const others = rules.filter(rule => rule.key?.length && (rule.key.length === 1 || key.includes('|')) && !found.keys.some(own => own.rule === rule.id));
  fill(result,
    verdict(found.known, found.keys, found.incomplete.length === 0 && !found.nodes?.silent.length),
    found.incomplete.length > 0 && h('p', { class: 'note warn' }, `Not searched to the end: ${found.incomplete.join(', ')}. Try again, or enter a whole key, with | between its parts.`),
    coverage(found.nodes, 'The search lacks its part.'),
    found.keys.length > 0 && h('section', null, h('h2', null, 'Buckets'),
      table('Buckets', [['Key'], ['Rule'], ['State'], ['Plan', 'spare'], ['Left'], ['Allowed', 'number'], ['Refused', 'number']], found.keys.map(rowOf)),
      h('p', { class: 'hint' }, found.nodes ? 'Allowed and refused in the last 5 to 10 minutes.' : 'This server remembers no decisions.')),
    found.overrides.length > 0 && h('section', null, h('h2', null, 'Overrides'), overrideTable(found.overrides, context)),
    others.length > 0 && h('section', null, h('h2', null, 'Open this key under another rule'),
      h('div', { class: 'links' }, others.map(rule => link(rule.id, 'keys', rule.id, key)))));
}

/**
 * @param {boolean} isKnown
 * @param {FoundKey[]} keys
 * @param {boolean} isComplete
 */
function verdict(isKnown, keys, isComplete) {
  const limiting = [...new Set(keys.filter(found => stateOf(found)[0] === 'refused').map(found => found.rule))];
  const isSure = isComplete && !keys.some(found => stateOf(found)[0] === 'error');
  const [kind, text] = isKnown && limiting.length > 0 ? ['bad', `Needs attention under ${limiting.join(', ')}.`]
    : !isSure ? ['unknown', 'Not certain: some rules gave no full answer.']
      : isKnown ? ['good', 'Known, and within its limits.']
        : ['unknown', 'No trace of this key: no used bucket, override or recent decision. It is idle or misspelt.'];
  return h('p', { class: `answer ${kind}` }, text);
}

/**
 * @param {FoundKey} found
 * @returns {[outcome: string, text: string]}
 */
function stateOf({ bucket, recent, failed }) {
  if (bucket?.error) {
    return ['error', 'no answer'];
  }
  if (bucket?.mode === 'off') {
    return ['', 'rule is off'];
  }
  const obstacle = bucket?.algorithm === 'block' ? 'blocked' : bucket?.algorithm !== 'unlimited' && bucket?.remaining === 0 && 'used up';
  if (bucket?.mode === 'shadow' && (obstacle || recent?.shadowRefused)) {
    return ['shadowRefused', 'would refuse'];
  }
  const trouble = obstacle || (failed && 'failed work') || (recent?.refused && 'refused lately');
  return trouble ? ['refused', trouble] : recent?.errors ? ['error', 'errors lately'] : ['allowed', 'allowed'];
}

/** @param {FoundKey} found */
function amountOf({ rule, bucket, queued, failed }) {
  if (!bucket) {
    return isRule(rule) ? 'The rule was removed.' : 'The limit comes with each call.';
  }
  const { error, algorithm, balance, remaining, limit } = bucket;
  const level = algorithm === 'unlimited' ? 'no limit' : algorithm !== 'block' && (balance === undefined || Math.max(0, balance) !== remaining) && `${exact(remaining)} of ${exact(limit)}`;
  return error ?? (queued === null
    ? [level, balance !== undefined && (balance < 0 ? `debt ${exact(-balance)}` : `balance ${exact(balance)}`)].filter(Boolean).join(', ')
    : `${count(queued)} waiting, ${count(failed)} failed`);
}

/** @param {FoundKey} found */
function rowOf(found) {
  const { rule, key, bucket, plans, recent } = found;
  const [outcome, text] = stateOf(found);
  return row(bucket ? link(keyName(key), 'keys', rule, key) : key, bucket ? link(rule, 'rule', rule) : rule, h('span', { class: `outcome ${outcome}` }, text),
    [found.override?.plan ?? plans?.join(' or ') ?? (found.override ? 'override' : '–'), 'spare'],
    amountOf(found), [count(recent?.allowed), 'number'], [count(recent?.refused), 'number']);
}
