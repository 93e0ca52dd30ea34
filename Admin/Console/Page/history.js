// History: who changed the rules, when, why and how, and the way back.

import { get, send } from './api.js';
import { ask, effectsOf, field, unknownEffects } from './dialog.js';
import { fill, h, instant, limitText, link, moreButton } from './dom.js';

export async function history(main, _, { signal, editsRules, report }) {
  const list = h('ol', { class: 'versions' });
  const more = moreButton('Earlier versions', () => load().catch(report));
  main.append(h('h1', null, 'History of the rules'), list, more);
  let next = null;
  let newest = null;
  const load = async () => {
    const page = await get('v1/history', { limit: 30, before: next }, signal);
    newest ??= page.versions[0]?.version;
    list.append(...page.versions.map(version => entry(version, newest, editsRules)));
    next = page.next;
    more.hidden = next === null;
  };
  await load();
}

function entry(own, newest, editsRules) {
  const changes = [[own.added, 'added'], [own.changed, 'changed'], [own.removed, 'removed']].filter(([number]) => number > 0).map(([number, word]) => `${number} ${word}`);
  const difference = h('div', { class: 'difference' });
  const open = async event => {
    if (event.target.open && !difference.childElementCount) {
      fill(difference, await get(`v1/history/${own.version}/diff`).then(differenceOf, error => h('p', { class: 'note error' }, error.message)));
    }
  };
  const back = async () => {
    const preview = await get(`v1/history/${own.version}/diff`, { from: newest }).then(differenceOf, unknownEffects);
    if (await ask(`Go back to version ${own.version}?`, 'Roll back',
      [h('p', null, 'All rules become what they were in this version. This makes a new version. It does not undo resets or purges.'), preview, field('reason', 'Reason')],
      values => send('POST', 'v1/rollback', { comment: values.reason }, { version: own.version }, { 'If-Match': `"${newest}"` }))) {
      dispatchEvent(new HashChangeEvent('hashchange'));
    }
  };
  return h('li', null,
    h('details', { ontoggle: open },
      h('summary', null, h('strong', null, `Version ${own.version}`), ' ', instant(own.at), h('span', { class: 'by' }, ` by ${own.author}`),
        h('span', { class: 'what' }, own.comment ?? ''), h('span', { class: 'hint' }, changes.join(', ') || 'no change of a rule')),
      difference),
    own.version === newest ? h('span', { class: 'mode enforce' }, 'in force') : editsRules && h('button', { type: 'button', onclick: back }, 'Roll back'));
}

/** Shows the difference between two versions, field by field. */
export function differenceOf({ added, removed, changed, reordered, effects }) {
  const whole = (sign, kind, word) => rule => h('li', { class: kind }, h('span', { class: 'sign', 'aria-hidden': 'true' }, sign), h('span', null, `${word} `, h('strong', null, rule.id), ` ${limitText(rule.limit)}`));
  const value = text => text === null ? h('em', null, 'none') : h('code', null, text);
  return h('div', null, h('ul', { class: 'diff' },
    added.map(whole('+', 'plus', 'New:')), removed.map(whole('−', 'minus', 'Removed:')),
    changed.flatMap(({ id, fields }) => fields.map(({ name, old, new: after }) =>
      h('li', { class: 'change' }, h('span', { class: 'sign', 'aria-hidden': 'true' }, '~'), h('span', null, link(id, 'rule', id), ` ${name}: `, value(old), ' → ', value(after))))),
    reordered && h('li', { class: 'change' }, 'The rules have another order.')), effectsOf(effects));
}
