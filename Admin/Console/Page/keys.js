// Keys: who is refused, why, and what to do about it.

import { actionsFor, planNames } from './actions.js';
import { get, listen, repeat } from './api.js';
import { actionButton } from './dialog.js';
import { count, coverage, exact, facts, fill, h, instant, keyName, limitText, link, refresh, row, table, time } from './dom.js';
import { thenText } from './overrides.js';
import { howMany } from './overview.js';
import { queue } from './queue.js';

const outcomes = { allowed: 'allowed', refused: 'refused', shadowRefused: 'would refuse', error: 'no answer' };
const planSources = { given: 'as chosen', override: 'stored', lastRequest: 'of the last request', default: 'assumed; not known' };

export async function keys(main, [rule, key], context) {
  const { rules } = await get('v1/rules', null, context.signal);
  if (key === undefined) {
    const select = h('select', { 'aria-label': 'Rule', onchange: () => { location.hash = select.value ? `#/keys/${encodeURIComponent(select.value)}` : '#/keys'; } },
      h('option', { value: '' }, 'All rules'), rules.map(own => h('option', { value: own.id, selected: own.id === rule }, own.id)));
    main.append(h('div', { class: 'title' }, h('h1', null, 'Keys'), select));
    await lists(main, rule, context);
    return;
  }
  main.append(h('div', { class: 'title' }, h('h1', null, h('bdi', null, keyName(key)), ' ', h('span', { class: 'hint' }, 'under ', link(rule, 'rule', rule))),
    key !== '' && link('This key under all rules', 'search', key)));
  await (rules.find(own => own.id === rule)?.limit.algorithm === 'queue' ? queue : explain)(main, rule, key, context);
}

async function lists(main, rule, { signal, session }) {
  if (session.noActivity) {
    main.append(h('p', { class: 'note effect' }, session.noActivity), h('p', null, 'Use the search box to find a key.'));
    return;
  }
  const parts = [['refused', 'Refused most'], ['allowed', 'Allowed most']].map(([outcome, title]) => ({ outcome, title, list: h('div') }));
  const note = h('div', { role: 'status' });
  main.append(note, h('div', { class: 'two' }, parts.map(({ title, list }) => h('section', null, h('h2', null, title), list))));
  tail(main, rule, signal);
  await repeat(5_000, signal, async () => {
    const answers = await Promise.all(parts.map(({ outcome }) => get('v1/top', { rule, outcome, count: 20 }, signal)));
    fill(note, coverage(answers[0].nodes));
    parts.forEach(({ title, list }, i) => list.contains(document.activeElement) || fill(list,
      table(title, [['Key'], rule ? null : ['Rule'], ['Count', 'number']].filter(Boolean), answers[i].keys.map(own => row(...[
        link(keyName(own.key), 'keys', own.rule, own.key), rule ? null : link(own.rule, 'rule', own.rule), [howMany(own.count, own.error), 'number']].filter(Boolean))), 'Nobody so far.'),
      h('p', { class: 'hint' }, 'Since ', instant(answers[i].since), '. A ≤ means that a part may belong to other keys.')));
  }, reason => reason && fill(note, h('p', { class: 'note error' }, `${reason} The lists are old.`)));
}

function tail(main, rule, signal) {
  const most = 50;
  const body = h('tbody');
  const state = h('p', { class: 'hint', role: 'status' }, 'Waiting for the next refusal.');
  let isPaused = false;
  const pause = h('button', { type: 'button', 'aria-pressed': 'false', onclick: () => { isPaused = !isPaused; pause.setAttribute('aria-pressed', String(isPaused)); } }, 'Pause');
  const list = h('div', { class: 'scroll tail', tabindex: '0', role: 'region', 'aria-label': 'Refusals as they happen', hidden: true },
    h('table', null, h('thead', null, h('tr', null, [['Time'], ['Key'], ['Rule'], ['Answer'], ['Retry after', 'number']].map(([title, kind]) => h('th', { scope: 'col', class: kind }, title)))), body));
  main.append(h('section', null, h('div', { class: 'title' }, h('h2', null, 'Refusals as they happen'), pause), state, list));
  listen('v1/tail', { rule }, signal, (event, data) => {
    if (event === 'dropped') {
      fill(state, `${count(data.count)} more were left out, because there are too many to show.`);
    } else if (!isPaused) {
      list.hidden = false;
      fill(state);
      body.prepend(row(instant(data.at), link(keyName(data.key), 'keys', data.rule, data.key), link(data.rule, 'rule', data.rule), outcomes[data.outcome] ?? data.outcome, [time(data.retryAfter), 'number']));
      while (body.rows.length > most) {
        body.deleteRow(-1);
      }
    }
  }, reason => reason && fill(state, `${reason} The page tries again by itself.`)).catch(error => fill(state, error.message));
}

async function explain(main, rule, key, context) {
  const answer = h('div', { 'aria-live': 'polite' });
  const buttons = h('div', { class: 'buttons' });
  const done = h('div', { role: 'status' });
  const past = h('section');
  const plan = h('select', { onchange: () => changed() });
  const planChoice = h('p', { hidden: true }, h('label', null, 'Explain under ', plan));
  main.append(h('section', null, answer, planChoice, buttons, done), past);
  let found = null;
  const changed = result => {
    fill(done, typeof result === 'string' && h('p', { class: 'note effect' }, result));

    // The next poll shows a failure.
    load().catch(() => {});
  };
  const load = async () => {
    const chosen = plan.value;
    const latest = await get('v1/explain', { rule, key, plan: chosen || null }, context.signal);
    if (chosen !== plan.value) {
      return;
    }
    found = latest;
    planChoice.hidden = !found.plan || found.planSource === 'override';
    const names = planNames(found.rule);
    refresh(plan, h('option', { value: '' }, 'the last known plan'), names.map(name => h('option', { value: name }, name)));
    refresh(answer, h('p', { class: `answer ${moodOf(found)}` }, found.explanation), factsOf(found));

    // A button outlasts the poll, and its dialog must show the newest numbers.
    refresh(buttons, actionsFor(found).map(([name, scope], i) => actionButton([name, scope, () => actionsFor(found)[i][2]()], context.may, changed)));
    fill(past, h('h2', null, 'Last decisions'),
      table('Last decisions', [['Time'], ['Answer'], ['Permits', 'number spare'], ['Left', 'number'], ['Retry after', 'number']],
        found.decisions.map(one => row(instant(one.at), h('span', { class: `outcome ${one.outcome}` }, outcomes[one.outcome] ?? one.outcome),
          [count(one.permits), 'number spare'], [count(one.remaining), 'number'], [one.outcome === 'allowed' ? '' : time(one.retryAfter), 'number'])),
        context.session.noActivity ?? 'None since this page began to watch the key.'),
      coverage(found.nodes, 'Its decisions are missing.'),
      found.watchedUntil && h('p', { class: 'hint' }, 'The server remembers the decisions of this key while this page is open, and then until ', instant(found.watchedUntil), '.'));
  };
  await repeat(2_000, context.signal, load, reason => {
    answer.classList.toggle('old', !!reason);
    if (reason) {
      fill(past, h('p', { class: 'note error', role: 'alert' }, reason));
    }
  });
}

function moodOf({ wouldAllow, used, planSource }) {
  if (!wouldAllow) {
    return 'bad';
  }
  return used && planSource !== 'default' ? 'good' : 'unknown';
}

function factsOf(found) {
  const { rule, override, plan, balance } = found;
  const limit = override?.limit ?? (plan ? rule.limit[plan] : rule.limit);
  return facts([
    found.key !== '' && rule.key?.length > 0 && [rule.key.join(', '), found.key],
    balance !== undefined && [balance < 0 ? 'Debt' : 'Balance', exact(Math.abs(balance))],
    found.limit !== null && (limit.algorithm !== 'credits' || balance === undefined) && ['Left', `${count(found.remaining)} of ${count(found.limit)}`],
    found.used === false && ['Bucket', 'unused, like that of any unknown key'],
    found.retryAfter === null ? ['Next permit', 'no wait helps'] : found.retryAfter > 0 && ['Next permit in', time(found.retryAfter)],
    found.used && found.fullAt && ['Full again', instant(found.fullAt)],
    found.pausedUntil && ['Paused until', instant(found.pausedUntil)],
    found.waiting > 0 && ['Waiting callers', count(found.waiting)],
    found.leases?.length > 0 && ['Leases', h('ul', { class: 'plain' }, found.leases.map(lease => h('li', null, count(lease.permits), ' until ', instant(lease.endsAt))))],
    rule.limit.default && ['Plan', plan ? `${plan} (${planSources[found.planSource]})` : 'overridden'],
    ['Limit', limitText(limit)],
    override && ['Set by', h('span', null, override.author, override.until ? [', until ', instant(override.until)] : ', without end',
      thenText(override), override.reason && `: ${override.reason}`)],
  ]);
}
