// What if: the rules in force and edited ones, over the traffic of an access log.

import { getYaml, upload } from './api.js';
import { count, fill, h, instant, keyName, link, row, share, table } from './dom.js';

export async function whatIf(main, _, { signal }) {
  const loaded = await getYaml('v1/rules', signal);
  const file = h('input', { id: 'log', type: 'file', required: true });
  const area = h('textarea', { id: 'rules', rows: '18', spellcheck: 'false', value: loaded.text });
  const button = h('button', { class: 'primary' }, 'Compare');
  const bar = h('progress', { max: '1', value: '0', 'aria-label': 'Progress', hidden: true });
  const result = h('div', { 'aria-live': 'polite' });
  const submit = async event => {
    event.preventDefault();
    const form = new FormData();
    form.set('log', file.files[0]);
    form.set('rules', new Blob([area.value]), 'rules.yaml');
    button.disabled = true;
    bar.hidden = false;
    fill(result);
    try {
      await upload('v1/what-if', form, signal, (_, step) => {
        bar.value = step.progress;
        fill(result, step.report ? reportOf(step.report) : step.fault && h('p', { class: 'note error', role: 'alert' }, step.fault));
      });
    } catch (error) {
      fill(result, h('div', { class: 'note error', role: 'alert' }, error.faults?.length
        ? h('ul', null, error.faults.map(fault => h('li', null, fault.line ? `Line ${fault.line}: ` : '', fault.message))) : error.message));
    }
    button.disabled = false;
    bar.hidden = true;
  };
  const drop = event => {
    event.preventDefault();
    if (event.type === 'drop' && event.dataTransfer.files.length) {
      file.files = event.dataTransfer.files;
    }
  };
  main.append(h('h1', null, 'What if'),
    h('p', { class: 'lead' }, 'Who would win and who would lose if these rules had been in force? Nothing changes on the server, but the comparison keeps one of its processors busy.'),
    h('section', { ondragover: drop, ondrop: drop }, h('form', { class: 'editor', onsubmit: submit },
      h('label', { for: 'log' }, 'Access log, also compressed with gzip. You can drop it here.'), file,
      h('label', { for: 'rules' }, 'Rules to try'), area, h('div', { class: 'buttons' }, button, bar))), result);
}

const refusedOf = counts => counts ? `${count(counts.refused)} (${share(counts.refused, counts.allowed + counts.refused)})` : 'no such rule';

function reportOf(report) {
  const total = report.before.allowed + report.before.refused;
  const keys = (title, list, none) => h('section', null, h('h2', null, title), table(title, [['Key'], ['Rule'], ['Refused now', 'number'], ['Then', 'number']],
    list.map(own => row(keyName(own.key), own.rule, [count(own.before), 'number'], [count(own.after), 'number'])), none));
  return [
    ...report.warnings.map(text => h('p', { class: 'note warn', role: 'status' }, text)),
    h('section', null, h('h2', null, 'Result'),
      h('p', { class: 'answer' }, `Of ${count(total)} requests, ${count(report.after.refused)} would be refused instead of ${count(report.before.refused)}.`),
      h('p', { class: 'hint' }, instant(report.first), ' to ', instant(report.last), report.unread > 0 && `. ${count(report.unread)} of ${count(report.lines)} lines could not be read. ${report.firstUnread}`),
      table('Rules', [['Rule'], ['Refused now', 'number'], ['Then', 'number']], report.rules.map(own => row(link(own.rule, 'rule', own.rule), [refusedOf(own.before), 'number'], [refusedOf(own.after), 'number'])))),
    h('div', { class: 'two' }, keys('Refused less often', report.winners, 'Nobody.'), keys('Refused more often', report.losers, 'Nobody.')),
  ];
}
