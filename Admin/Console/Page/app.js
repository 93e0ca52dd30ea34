// The frame of the page: who is signed in, and which screen the address names.

import * as api from './api.js';
import { fill, h, visible } from './dom.js';
import { audit } from './audit.js';
import { cluster } from './cluster.js';
import { watchHealth } from './health.js';
import { history } from './history.js';
import { keys } from './keys.js';
import { overrides } from './overrides.js';
import { overview } from './overview.js';
import { failedWork } from './queue.js';
import { rule } from './rule.js';
import { rules } from './rules.js';
import { search, searchBox } from './search.js';
import { whatIf } from './whatif.js';

const screens = { '': overview, rules, rule, history, keys, search, failed: failedWork, overrides, cluster, 'what-if': whatIf, audit };
const tabs = [['', 'Overview'], ['rules', 'Rules'], ['keys', 'Keys'], ['overrides', 'Overrides'], ['cluster', 'Cluster'], ['what-if', 'What if'], ['audit', 'Audit']];
const parents = { rule: 'rules', history: 'rules', failed: 'rules', search: 'keys' };

let session = null;
let shown = new AbortController();

function show() {
  shown.abort();
  shown = new AbortController();
  if (!session) {
    return;
  }
  const [name, ...path] = location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  const screen = screens[name] ?? overview;
  const main = h('main', { id: 'main', tabindex: '-1' });
  const title = tabs.find(([tab]) => tab === (parents[name] ?? name))?.[1] ?? 'Overview';
  document.title = `${path[0] ? `${visible(path.at(-1))} · ` : ''}${title} · Throttle`;
  fill(document.body, header(parents[name] ?? name, name === 'search' ? path[0] ?? '' : ''), main);
  const { signal } = shown;
  const health = watchHealth(signal);
  fill(main, health.element, title === 'Rules' && session.rulesReadOnly &&
    h('p', { class: 'note effect' }, 'The rules are read-only here, because a file is their source. Change them in that file. Overrides still work.'));
  const report = error => {
    if (!signal.aborted) {
      main.append(h('p', { class: error.code === 'not-available' ? 'note effect' : 'note error', role: 'alert' }, error.message));
    }
  };
  const editsRules = may('edit') && !session.rulesReadOnly;
  Promise.resolve(screen(main, path, { signal, session, may, health, editsRules, report })).catch(report);
}

function header(current, wanted) {
  return h('header', null,
    h('a', { class: 'skip', href: '#main', onclick: event => { event.preventDefault(); document.getElementById('main').focus(); } }, 'Skip to the content'),
    h('a', { class: 'brand', href: '#/' }, h('img', { src: 'console/icon.svg', alt: '', width: '22', height: '22' }), 'Throttle'),
    h('nav', { 'aria-label': 'Screens' }, tabs.map(([tab, name]) => h('a', { href: `#/${tab}`, 'aria-current': tab === current ? 'page' : null }, name))),
    searchBox(wanted),
    h('div', { class: 'who' },
      h('span', { title: `Scopes: ${session.scopes}` }, session.name),
      session.hasToken && h('button', { type: 'button', class: 'quiet', onclick: leave }, 'Sign out')));
}

/** Whether the token of the operator has a scope. */
const may = scope => session.scopes.split(', ').some(own => own === scope || own === 'admin');

async function leave() {
  await api.send('DELETE', 'console/session');
  askForToken();
}

function askForToken(reason = '') {
  session = null;
  shown.abort();
  const token = h('input', { id: 'token', type: 'password', autocomplete: 'current-password', required: true, spellcheck: 'false' });
  const fault = h('p', { class: 'note error', role: 'alert', hidden: !reason }, reason);
  const enter = h('button', { class: 'primary' }, 'Sign in');
  const submit = async event => {
    event.preventDefault();
    enter.disabled = true;
    try {
      session = await api.signIn(token.value.trim());
      show();
    } catch (error) {
      fill(fault, error.message);
      fault.hidden = false;
      token.select();
    }
    enter.disabled = false;
  };
  document.title = 'Sign in · Throttle';
  fill(document.body, h('main', { class: 'sign-in' },
    h('form', { onsubmit: submit },
      h('h1', null, h('img', { src: 'console/icon.svg', alt: '', width: '28', height: '28' }), 'Throttle'),
      h('label', { for: 'token' }, 'Token'), token, fault, enter,
      h('p', { class: 'hint' }, 'Use the admin token, which the server prints at its start if you gave it none, or a token with the scope read from ', h('code', null, 'throttle tokens create'), '.'))));
  token.focus();
}

/** Loading the page again takes the operator through the application's login. */
function offerReload(problem) {
  session = null;
  shown.abort();
  const action = problem.status === 401 ? 'Sign in again' : 'Try again';
  document.title = `${action} · Throttle`;
  fill(document.body, h('main', { class: 'sign-in' },
    h('form', null,
      h('h1', null, h('img', { src: 'console/icon.svg', alt: '', width: '28', height: '28' }), 'Throttle'),
      h('p', { class: 'note error', role: 'alert' }, problem.message),
      h('button', { type: 'button', class: 'primary', onclick: () => location.reload() }, action))));
}

function endSession(problem) {
  if (api.inApplication) {
    offerReload(problem);
  } else {
    askForToken(!session && problem.status === 401 ? '' : problem.message);
  }
}

addEventListener('hashchange', show);
addEventListener('signed-out', event => session && endSession(event.detail));
try {
  session = await api.get('console/session');
  show();
} catch (error) {
  endSession(error);
}
