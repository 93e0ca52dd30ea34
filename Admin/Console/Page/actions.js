// @ts-check
// What an operator can do to one key. Each dialog names everything that its action changes.

/** @import { Action, Explained, Limit, Rule, Values } from './types.js' */

import { send } from './api.js';
import { choice } from './charts.js';
import { ask, field, foresee } from './dialog.js';
import { exact, fill, h, instant, keyName } from './dom.js';
import { overrideText, patternOf, removeOverride, thenText } from './overrides.js';

/**
 * The actions that make sense for a key.
 * @param {Explained} found
 * @returns {Action[]}
 */
export function actionsFor(found) {
  const { rule, key, override } = found;
  const limits = [...plansOf(rule).values()];
  /** @type {[boolean, ...Action][]} */
  const all = [
    [limits.some(isCredits), 'Top up…', 'refund', () => topUp(found)],
    ['default' in rule.limit, 'Set plan…', 'edit', () => setPlan(found)],
    [true, 'Other limit…', 'edit', () => setLimit(found)],
    [override?.key === patternOf(key), 'Remove the other limit', 'edit', async () => override && removeOverride({ ...override, rule: rule.id })],
    [limits.length > 0, 'Reset', 'edit', () => reset(found)],
    [limits.some(limit => limit.algorithm !== 'concurrency') && typeof rule.cost !== 'string', 'Give back…', 'refund', () => giveBack(found)],
    [true, 'Block…', 'edit', () => block(found)],
  ];
  return all.filter(([isShown]) => isShown).map(([, ...action]) => action);
}

/** @param {Limit} limit */
const isCredits = limit => limit.algorithm === 'credits';

/** @param {Limit} limit */
const hasNumbers = limit => limit.algorithm !== 'block' && limit.algorithm !== 'unlimited';

/**
 * The limits of a rule that have numbers, by plan.
 * @param {Rule} rule
 */
function plansOf({ limit }) {
  const plans = /** @type {[string, Limit][]} */ (Object.entries(limit.default ? limit : { default: limit }).filter(([name]) => name !== 'by'));
  return new Map(plans.filter(([, own]) => hasNumbers(own)));
}

/** An id that lets a dialog be confirmed again after a lost answer. Browsers offer randomUUID only with HTTPS. */
const newId = () => `console-${[...crypto.getRandomValues(new Uint8Array(12))].map(byte => byte.toString(16).padStart(2, '0')).join('')}`;

/** @param {...unknown} content */
const warning = (...content) => h('p', { class: 'note warn' }, content);

/**
 * @param {string} label
 * @param {string[]} plans
 * @param {string | undefined} chosen
 * @param {(plan: string) => void} [onChange]
 */
function planField(label, plans, chosen, onChange) {
  const select = h('select', { name: 'plan', required: true, onchange: () => onChange?.(select.value) },
    chosen === undefined && h('option', { value: '' }, 'Choose…'), plans.map(plan => h('option', { value: plan, selected: plan === chosen }, plan)));
  return h('label', null, label, select);
}

/** @param {Explained} found */
function topUp({ rule, key, balance, plans }) {
  const prepaid = [...plansOf(rule)].filter(([, limit]) => isCredits(limit)).map(([plan]) => plan);
  const needsPlan = 'default' in rule.limit && !plans?.some(plan => prepaid.includes(plan));
  return ask(`Top up ${keyName(key)}`, 'Top up', [
    h('p', null, `The permits are added to its balance under ${rule.id}`, balance === undefined ? '.' : `, which is ${exact(balance)}.`),
    needsPlan && [planField('Plan', prepaid, prepaid.length === 1 ? prepaid[0] : undefined), h('p', null, 'The key has this plan until a request names another.')],
    field('permits', 'Permits', { type: 'number', min: '1', max: Number.MAX_SAFE_INTEGER }),
    field('id', 'Purchase id, which counts only once', { value: newId() }), field('reason', 'Reason'),
  ], async (/** @type {Values} */ { permits, ...values }) => {
    const answer = await send('POST', `v1/buckets/${encodeURIComponent(rule.id)}/credit`, { key }, { ...values, permits: Number(permits) });
    const outcome = answer.credited ? 'The permits are added.' : 'This purchase id was counted before, so nothing more was added.';
    return `${outcome} The balance is ${exact(answer.balance)}.${answer.warning ? ` ${answer.warning}` : ''}`;
  });
}

/** @param {Explained} found */
async function reset({ rule, key, balance, used, leases }) {
  const headers = { 'Idempotency-Key': newId() };
  return ask(`Reset ${keyName(key)}?`, 'Reset', [
    used && !!balance && warning(h('strong', null, balance > 0 ? `Its balance of ${exact(balance)} is lost.` : `Its debt of ${exact(-balance)} is forgiven.`), ' This cannot be undone.'),
    leases.length > 0 && warning('All its leases end, even if their holders still work.'),
    await foresee(rule.id, 'reset'), field('reason', 'Reason'),
  ], (/** @type {Values} */ { reason }) => send('DELETE', `v1/buckets/${encodeURIComponent(rule.id)}`, { key, reason }, undefined, headers));
}

/** @param {Explained} found */
function giveBack({ rule, key }) {
  const id = newId();
  const at = Date.now() / 1000;
  return ask(`Give permits back to ${keyName(key)}`, 'Give back', [
    rule.overflow !== undefined && warning(`The permits go to ${rule.id}. If its overflow ${rule.overflow} paid, give them back there.`),
    field('cost', (rule.cost ?? 1) === 1 ? 'Permits' : `Requests, of ${rule.cost} permits each`, { type: 'number', min: '1', value: '1' }), field('reason', 'Reason'),
  ], async (/** @type {Values} */ { cost, reason }) => {
    const refund = { rule: rule.id, key, cost: Number(cost), reason, id, paidBy: rule.id };
    // The operator means the present limit. The server needs an instant for that only if the key had another kind of limit.
    const answer = await send('POST', 'v1/return', null, refund)
      .catch(error => error.status === 400 ? send('POST', 'v1/return', null, { ...refund, at }) : Promise.reject(error));
    if (!answer.returned) {
      throw new Error('No permits came back: the key lacks none, or has no limit at the moment.');
    }
    return answer;
  });
}

/** @param {Explained} found */
function block(found) {
  const { rule, key } = found;
  return ask(`Block ${keyName(key)}?`, 'Block', [
    key === '' && !rule.key?.length
      ? warning(`All callers share this bucket: every request that matches ${rule.id} is refused.`)
      : h('p', null, `Requests of exactly this key are refused if they match ${rule.id}.`),
    ((rule.mode ?? 'enforce') !== 'enforce' || (rule.percent ?? 100) < 100) && warning('The block refuses nothing where the rule is not enforced.'),
    replaced(found), until(tonight()), field('reason', 'Reason'),
  ], (/** @type {Values} */ values) => put(found, { algorithm: 'block' }, values));
}

/**
 * Asks for other numbers, beginning with those that the key has. If its plan is unknown, the operator must name it.
 * @param {Explained} found
 */
function setLimit(found) {
  const { rule, key, override } = found;

  // The members of a fair share have one budget, so a key cannot have other numbers.
  const plans = new Map([...plansOf(rule)].filter(([, limit]) => limit.algorithm !== 'fair-share'));
  const own = override?.limit && hasNumbers(override.limit) ? override.limit : undefined;
  const known = override?.plan ? [override.plan] : found.plans;
  const plan = known?.find(name => plans.has(name)) ?? (plans.size === 1 ? [...plans.keys()][0] : undefined);
  const numbers = h('div', { class: 'numbers' });
  let start = own ?? plans.get(plan ?? '');
  const show = () => fill(numbers, Object.entries(start ?? {}).filter(([name]) => name !== 'algorithm').map(([name, value]) =>
    field(`limit.${name}`, name, { value: typeof value === 'string' ? value : JSON.stringify(value) })));
  show();
  const inputs = h('fieldset', { disabled: plans.size === 0 },
    !own && 'default' in rule.limit && planField('Start from the plan', [...plans.keys()], plan, name => { start = plans.get(name); show(); }), numbers);
  return ask(`Another limit for ${keyName(key)}`, 'Set', [
    plans.size === 0 ? h('p', null, `The key gets no limit under ${rule.id}.`)
      : choice('Kind of limit', [['own', 'Other numbers'], ['unlimited', 'No limit']], 'own', (/** @type {string} */ kind) => { inputs.disabled = inputs.hidden = kind !== 'own'; }),
    inputs, 'default' in rule.limit && h('p', null, 'This limit applies under every plan.'),
    [...plans.values()].some(isCredits) && h('p', null, 'With no limit, its requests cost nothing.'),
    replaced(found), until(own && override?.key === patternOf(key) ? override.until : tonight()), field('reason', 'Reason'),
  ], (/** @type {Values} */ values) => put(found, inputs.disabled ? { algorithm: 'unlimited' }
    : Object.fromEntries(Object.entries(start ?? {}).map(([name, value]) => [name, name === 'algorithm' ? value : valueOf(values[`limit.${name}`], value)])), values));
}

/**
 * A text as the type that the value had before. Any other text stays one, so that the server can name it in its fault.
 * @param {string} text
 * @param {unknown} before
 * @returns {unknown}
 */
function valueOf(text, before) {
  try {
    return typeof before === 'string' ? text : JSON.parse(text);
  } catch {
    return text;
  }
}

/** @param {Explained} found */
const replaced = ({ key, override }) => override?.key === patternOf(key) &&
  warning(`This replaces its override (${overrideText(override)}`,
    override.until && [', until ', instant(override.until)], thenText(override),
    override.plan || override.then ? '). A stored plan comes back after a limit, a block or a trial of another plan.'
      : '), which does not come back afterwards.');

/**
 * @param {Explained} found
 * @param {object} limit
 * @param {Values} values
 */
const put = (found, limit, values) => putOverride(found, { limit }, values);

/**
 * @param {Explained} found
 * @param {{ limit: object } | { plan: string }} fields
 * @param {Values} values
 */
const putOverride = ({ rule, key }, fields, values) => send('PUT', `v1/overrides/${encodeURIComponent(rule.id)}`, { key: patternOf(key) },
  { ...fields, reason: values.reason, until: values.until ? new Date(values.until).toISOString() : undefined });

/** @param {Explained} found */
const setPlan = found => ask(`A plan for ${keyName(found.key)}`, 'Set', [
  planField('Plan', planNames(found.rule), found.override?.plan),
  h('p', null, 'The key has this plan, whichever plan its requests name.'),
  found.override?.limit?.algorithm === 'block' ? warning('A block of this very key stays. The plan applies after it.') : replaced(found),
  until(undefined), field('reason', 'Reason'),
], (/** @type {Values} */ values) => putOverride(found, { plan: values.plan }, values));

/** @param {Rule} rule */
export const planNames = ({ limit }) => limit.default ? Object.keys(limit).filter(name => name !== 'by') : [];

/** The default end, because a forgotten exception is a limit nobody knows of. */
const tonight = () => new Date().setHours(24, 0, 0, 0);

/**
 * Asks when an override ends.
 * @param {string | number | undefined} first
 */
function until(first) {
  /** @param {typeof first} at */
  const local = at => at === undefined ? '' : new Date(new Date(at).getTime() - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
  const input = h('input', { name: 'until', type: 'datetime-local', value: local(first) });
  /** @type {(text: string, at: () => typeof first) => HTMLElement} */
  const set = (text, at) => h('button', { type: 'button', onclick: () => { input.value = local(at()); } }, text);
  return h('div', { class: 'until' }, h('label', null, 'Until', input),
    set('In an hour', () => Date.now() + 3_600_000), set('Tonight', tonight), set('No end', () => undefined));
}
