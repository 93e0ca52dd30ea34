// Rules: all of them with what they did in the last ten minutes.

import { get } from './api.js';
import { sparkline } from './charts.js';
import { warningsOf } from './dialog.js';
import { coverage, fill, h, limitText, link, rate, row, share, table } from './dom.js';
import { follow, last } from './live.js';

export async function rules(main, _, { signal, editsRules }) {
  const search = h('input', { type: 'search', placeholder: 'Name or condition', 'aria-label': 'Find a rule', oninput: () => show() });
  const list = h('div');
  const state = h('div', { role: 'status' });
  main.append(
    h('div', { class: 'title' }, h('h1', null, 'Rules'), search,
      h('a', { class: 'button', href: '#/history' }, 'History'),
      editsRules && h('a', { class: 'button', href: '#/rule/' }, 'New rule')),
    state, list);
  const set = await get('v1/rules', null, signal);
  state.before(...warningsOf(set.warnings));
  let recent = null;

  function show() {
    const wanted = search.value.trim().toLowerCase();
    const found = set.rules.filter(rule => !wanted || JSON.stringify(rule).toLowerCase().includes(wanted));
    const before = list.firstElementChild?.scrollLeft ?? 0;
    fill(list, table('Rules', [['Rule'], ['Mode', 'spare'], ['Match', 'spare'], ['Key', 'spare'], ['Limit', 'long spare'], ['Allowed/s', 'number'], ['Refused/s', 'number'], ['Refused', 'number'], ['10 min']], found.map(rowOf),
      set.rules.length ? 'No rule contains this text.' : 'There are no rules, so everything is allowed.'));
    list.firstElementChild.scrollLeft = before;
  }

  function rowOf(rule) {
    const lists = recent?.rules.get(rule.id);
    const isShadow = rule.mode === 'shadow';
    const refused = lists && lists[isShadow ? 'shadowRefused' : 'refused'];
    const [yes, no] = lists ? [last(lists.allowed, 60), last(refused, 60)] : [0, 0];
    return row(link(rule.id, 'rule', rule.id), [mode(rule), 'spare'], [rule['only-by-name'] ? 'only by name' : matchText(rule.match), 'spare'], [rule.key?.join(', ') || 'one bucket', 'spare'], [limitText(rule.limit), 'long spare'],
      [recent ? rate(yes / 60) : '–', 'number'], [recent ? rate(isShadow ? 0 : no / 60) : '–', 'number'],
      [`${isShadow && no > 0 ? 'would refuse ' : ''}${share(no, yes + no)}`, isShadow ? 'number would' : 'number'],
      [lists ? sparkline(lists.allowed, refused) : '', isShadow ? 'would' : null]);
  }

  show();
  await follow(null, signal, now => {
    recent = now;
    fill(state, coverage(now.nodes));
    if (!list.contains(document.activeElement)) {
      show();
    }
  }, reason => fill(state, reason && h('p', { class: 'note error' }, `${reason} The numbers are old.`)));
}

function matchText(match = {}) {
  const any = patterns => [patterns].flat().join(' or ');
  const lines = Object.entries(match).map(([name, wanted]) =>
    h('div', null, `${name} ${wanted.present ? 'present' : wanted.absent ? 'absent' : wanted.not === undefined ? any(wanted) : `not ${any(wanted.not)}`}`));
  return lines.length ? lines : 'every request';
}

/** The mode of a rule, with what it means for a caller. */
export function mode(rule) {
  const name = rule.mode ?? 'enforce';
  const [text, hint] = { enforce: ['enforce', 'The rule refuses.'], shadow: ['shadow', 'The rule only counts what it would have refused.'], off: ['off', 'The rule does nothing.'] }[name];
  return h('span', { class: `mode ${name}`, title: hint }, rule.percent < 100 && name === 'enforce' ? `${rule.percent} %` : text);
}
