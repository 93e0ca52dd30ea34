// Audit: who changed what, when and why.

import { get } from './api.js';
import { h, instant, keyName, link, moreButton, row, table } from './dom.js';
import { overrideLink } from './overrides.js';

const actions = {
  'edit-rules': 'changed the rules', purge: 'purged all buckets', 'set-override': 'set another limit', 'remove-override': 'removed a limit', reset: 'reset',
  credit: 'added permits', debit: 'took permits', 'set-factor': 'set the factor', return: 'gave permits back',
  'retry-failed': 'retried all failed work', 'remove-failed': 'deleted all failed work', 'clear-queue': 'cleared the queue',
};

export async function audit(main, _, { signal, report }) {
  const search = h('input', { type: 'search', placeholder: 'Name, key or reason', 'aria-label': 'Find a change', oninput: () => show() });
  const list = h('div');
  const more = moreButton('Earlier changes', () => load().catch(report));
  main.append(h('div', { class: 'title' }, h('h1', null, 'Audit'), search), list, more);
  const entries = [];
  let next = null;
  const show = () => {
    const wanted = search.value.trim().toLowerCase();
    const found = entries.filter(entry => !wanted || JSON.stringify(Object.values(entry)).toLowerCase().includes(wanted));
    list.replaceChildren(table('Changes by administrators', [['Time'], ['Who'], ['What'], ['Rule'], ['Key'], ['Before → after', 'long'], ['Reason', 'long']], found.map(entry => row(
      instant(entry.at), entry.author, actions[entry.action] ?? entry.action,
      entry.action === 'edit-rules' ? link(entry.rule ?? 'history', 'history') : entry.rule ? link(entry.rule, 'rule', entry.rule) : '',
      entry.key === undefined ? '' : !entry.rule ? entry.key : entry.action.endsWith('-override') ? overrideLink(entry) : link(keyName(entry.key), 'keys', entry.rule, entry.key),
      [`${entry.action === 'edit-rules' ? 'version ' : ''}${entry.before ?? 'none'} → ${entry.after ?? 'none'}`, 'long'], [entry.comment ?? '', 'long'])), entries.length ? 'No change on this page contains this text.' : 'Nobody has changed anything.'));
  };
  const load = async () => {
    const page = await get('v1/audit', { limit: 200, before: next }, signal);
    entries.push(...page.entries);
    next = page.next;
    more.hidden = next === null;
    show();
  };
  await load();
}
