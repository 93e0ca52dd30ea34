// One rule: what it did, what it would have refused, whom it refuses, and its text to edit.

import { get, getYaml, repeat, send } from './api.js';
import { choice, decisions } from './charts.js';
import { ask, field, foresee, warningsOf } from './dialog.js';
import { count, counted, coverage, fill, h, instant, keyName, limitText, link, row, share, table, time } from './dom.js';
import { differenceOf } from './history.js';
import { last } from './live.js';
import { listedText, overrideLink } from './overrides.js';
import { howMany } from './overview.js';
import { mode } from './rules.js';

const template = `id: new-rule
match: { path: /api/** }
key: [user]
limit: { algorithm: token-bucket, capacity: 20, refill: 10/s }
mode: shadow
`;

export async function rule(main, [id], { signal, editsRules, session }) {
  if (!id && !editsRules) {
    location.replace('#/rules');
    return;
  }
  if (!id) {
    main.append(h('div', { class: 'title' }, h('h1', null, 'New rule')),
      h('p', null, 'A rule in the mode shadow refuses nobody. It shows what it would do before you enforce it.'));
    const text = h('section');
    main.append(text);
    editor(text, null, { text: template }, () => {});
    return;
  }
  const own = await get(`v1/rules/${encodeURIComponent(id)}`, null, signal);
  const { warnings } = await get(`v1/rules/${encodeURIComponent(id)}/effects`, null, signal).catch(() => ({}));
  const text = h('section');
  main.append(
    h('div', { class: 'title' }, h('h1', null, id), mode(own),
      h('a', { class: 'button', href: `#/keys/${encodeURIComponent(id)}${own.key?.length ? '' : '/'}` }, own.key?.length ? 'Its keys' : own.limit.algorithm === 'queue' ? 'Its queue' : 'Its bucket'),
      own.limit.algorithm === 'queue' && h('a', { class: 'button', href: `#/failed/${encodeURIComponent(id)}` }, 'Its failed work')),
    h('p', { class: 'lead' }, limitText(own.limit)), ...warningsOf(warnings));
  const lists = h('div', { class: 'two' });
  if (!session.noActivity) {
    series(main, own, signal);
    topKeys(lists, id, own.mode === 'shadow' ? ['shadowRefused', 'Would be refused most'] : ['refused', 'Refused most'], signal);
  }
  main.append(lists, text);
  await Promise.all([overrides(lists, id, signal), definition(text, id, editsRules)]);
}

function series(main, own, signal) {
  const isShadow = own.mode === 'shadow' || own.percent < 100;
  const chart = decisions(signal, `Decisions a second of ${own.id}`);
  const summary = h('p', { class: 'lead' });
  const note = h('div', { role: 'status' });
  let span = '10m';
  const load = async () => {
    const wanted = span;
    const { slot, from, nodes, rules, latency } = await get('v1/series', { rule: own.id, span: wanted }, signal);
    const data = rules[0];
    fill(note, coverage(nodes));
    if (!data || wanted !== span) {
      fill(summary, data ? '' : 'Nobody asked this rule in this time.');
      return;
    }
    const [allowed, refused, shadow, errors] = ['allowed', 'refused', 'shadowRefused', 'errors'].map(name => last(data[name], data[name].length));
    const all = allowed + refused + shadow + errors;
    fill(summary, `${counted(all, 'decision')}, `, h('strong', null, `${share(refused, all)} refused`),
      errors > 0 && `, ${count(errors)} by on-error`,
      latency?.allowed?.p99 ? `. 99 % took less than ${time(latency.allowed.p99)}.` : '.',
      isShadow && h('span', { class: 'shadow-report' }, ` If it were enforced, it would have refused ${count(shadow)} more (${share(shadow, all)}).`));
    chart.draw(from, slot, data, [['errors', 'Errors', '--error'], ['refused', 'Refused', '--refused'],
      ...(isShadow ? [['shadowRefused', 'Would refuse', '--shadow']] : []), ['allowed', 'Allowed', '--allowed']]);
  };
  const state = reason => reason && fill(note, h('p', { class: 'note error' }, `${reason} The numbers are old.`));
  main.append(h('section', null,
    h('div', { class: 'title' }, h('h2', null, 'Decisions a second'), choice('Time span', [['10m', '10 minutes'], ['24h', '24 hours']], span, value => { span = value; load().catch(error => state(error.message)); })),
    note, summary, chart.element));
  repeat(5_000, signal, load, state);
}

function topKeys(parent, id, [outcome, title], signal) {
  const list = h('div');
  parent.append(h('section', null, h('h2', null, title), list));
  repeat(5_000, signal, async () => {
    const { keys } = await get('v1/top', { rule: id, outcome, count: 10 }, signal);
    fill(list, table(title, [['Key'], ['Count', 'number']],
      keys.map(({ key, count: refused, error }) => row(link(keyName(key), 'keys', id, key), [howMany(refused, error), 'number'])), 'Nobody was refused lately.'));
  });
}

async function overrides(parent, id, signal) {
  const list = h('div');
  parent.append(h('section', null, h('h2', null, 'Other limits for single keys'), list));
  const { overrides: found, next } = await get('v1/overrides', { rule: id, limit: 50 }, signal);
  fill(list, table('Overrides', [['Key'], ['Limit'], ['Until']],
    found.map(own => row(overrideLink(own), h('span', { title: own.reason }, listedText(own)), own.until ? instant(own.until) : 'no end')),
    'No key has a limit of its own.'), next && h('p', { class: 'hint' }, link('All overrides of this rule', 'overrides', id)));
}

async function definition(element, id, editsRules) {
  const loaded = await getYaml(`v1/rules/${encodeURIComponent(id)}`);
  const remove = async () => {
    if (await ask(`Delete the rule ${id}?`, 'Delete', [h('p', null, 'Requests that only this rule limits are then allowed. The history keeps the rule.'), await foresee(id, 'remove'), field('reason', 'Reason')],
      values => send('DELETE', `v1/rules/${encodeURIComponent(id)}`, { comment: values.reason }, undefined, { 'If-Match': loaded.tag }))) {
      location.hash = '#/rules';
    }
  };
  const edit = () => {
    fill(element, h('h2', null, 'Edit the rule'));
    editor(element, id, loaded, () => definition(element, id, editsRules));
    element.querySelector('textarea').focus();
  };
  fill(element, h('div', { class: 'title' }, h('h2', null, 'Rule'),
    editsRules && [h('button', { type: 'button', onclick: edit }, 'Edit'), h('button', { type: 'button', class: 'danger', onclick: remove }, 'Delete')]),
  h('pre', { tabindex: '0' }, loaded.text));
}

/** An editor that shows the faults and the difference while its user types. */
function editor(parent, id, { text, tag }, onCancel) {
  const area = h('textarea', { id: 'rule-text', spellcheck: 'false', rows: Math.max(8, text.split('\n').length + 2), value: text, 'aria-describedby': 'rule-check' });
  const check = h('div', { id: 'rule-check', 'aria-live': 'polite' });
  const reason = h('input', { id: 'rule-reason', maxlength: '500', required: true, autocomplete: 'off' });
  const apply = h('button', { class: 'primary', disabled: true }, id ? 'Apply' : 'Add');
  const path = () => `v1/rules/${encodeURIComponent(id ?? /^id:\s*["']?([^\s"'#]+)/m.exec(area.value)?.[1] ?? 'new-rule')}`;
  let turn = 0;
  const preview = async () => {
    const mine = ++turn;
    apply.disabled = true;
    try {
      const difference = await send('POST', `${path()}/diff`, null, area.value);
      if (mine === turn && !id && difference.added.length === 0) {
        fill(check, h('p', { class: 'note error', role: 'alert' }, 'A rule with this id exists. Choose another id, or edit that rule.'));
      } else if (mine === turn) {
        const isSame = difference.added.length + difference.changed.length === 0;
        apply.disabled = isSame;
        fill(check, isSame ? h('p', { class: 'hint' }, 'No change so far.') : differenceOf(difference));
      }
    } catch (error) {
      if (mine === turn) {
        fill(check, faults(error));
      }
    }
  };
  let timer = 0;
  area.addEventListener('input', () => { clearTimeout(timer); turn++; apply.disabled = true; timer = setTimeout(preview, 300); });
  const submit = async event => {
    event.preventDefault();
    const target = path();
    apply.disabled = true;
    try {
      await send('PUT', target, { comment: reason.value }, area.value, tag ? { 'If-Match': tag } : { 'If-None-Match': '*' });
      const next = `#/rule/${target.slice('v1/rules/'.length)}`;
      location.hash === next ? dispatchEvent(new HashChangeEvent('hashchange')) : location.hash = next;
    } catch (error) {
      fill(check, faults(error));
      apply.disabled = false;
    }
  };
  parent.append(h('form', { class: 'editor', onsubmit: submit }, h('label', { for: 'rule-text' }, 'Rule'), area, check, h('label', { for: 'rule-reason' }, 'Reason'), reason,
    h('div', { class: 'buttons' }, apply, id && h('button', { type: 'button', onclick: onCancel }, 'Cancel'))));
  preview();
}

const faults = error => h('div', { class: 'note error', role: 'alert' }, error.faults.length
  ? h('ul', null, error.faults.map(fault => h('li', null, fault.line ? `Line ${fault.line}: ` : '', fault.message)))
  : error.message);
