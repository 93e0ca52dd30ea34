// Small helpers to build the page and to write numbers. Text always becomes a text node, never HTML.

/** Creates an element. Properties that start with "on" are listeners, and null leaves an attribute out. */
export function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (name === 'value' || name === 'disabled' || name === 'checked') {
      element[name] = value;
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...present(children));
  return element;
}

const present = children => children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false)
  .map(child => typeof child === 'string' ? visible(child) : child);

/** Names the characters that are invisible or move the text around them. Some scripts and emoji need the two joiners. */
export const visible = text => text.replace(/(?![\n\t\u200C\u200D])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, hidden => `<U+${hidden.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}>`);

/**
 * Returns a hidden button that loads the next page of a list. A click during a load would add the same page twice.
 * @param {string} label
 * @param {() => Promise<unknown>} load
 */
export function moreButton(label, load) {
  const button = h('button', { type: 'button', hidden: true }, label);
  button.addEventListener('click', async () => {
    button.disabled = true;
    await load();
    button.disabled = false;
  });
  return button;
}

/** Replaces the children of an element. */
export const fill = (element, ...children) => element.replaceChildren(...present(children));

/** Replaces the children only if they look different, so that focus and selection outlast a poll. */
export function refresh(element, ...children) {
  const next = h('div', null, children);
  if (next.innerHTML !== element.innerHTML) {
    element.replaceChildren(...next.childNodes);
  }
}

/** Loads the present screen again. */
export const reload = () => dispatchEvent(new HashChangeEvent('hashchange'));

/** Pairs of a name and a value. */
export const facts = pairs => h('dl', { class: 'facts' }, pairs.filter(Boolean).map(([name, value]) => h('div', null, h('dt', null, name), h('dd', null, value))));

const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

/** A count, such as 12,345 or 1.2M. */
export const count = number => number === null || number === undefined ? '–' : Math.abs(number) < 1e6 ? whole.format(Math.round(number)) : short.format(number);

/** A number with its noun, such as "1 item" or "2 items". */
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

/** A count with all its digits, as a balance needs. */
export const exact = number => whole.format(number);

/** A number per second. */
export const rate = number => !Number.isFinite(number) ? '–' : number === 0 ? '0' : number < 0.1 ? '< 0.1' : number < 10 ? number.toFixed(1) : count(number);

/** A part of a whole, in percent. */
export function share(part, total) {
  if (!(total > 0)) {
    return '–';
  }
  const percent = 100 * part / total;
  return percent === 0 ? '0 %' : percent < 0.1 ? '< 0.1 %' : percent > 99.9 && percent < 100 ? '> 99.9 %' : `${percent < 10 ? percent.toFixed(1) : Math.round(percent)} %`;
}

/** A duration in seconds, such as 80 µs, 1.2 ms, 4.5 s or 3 h 20 min. */
export function time(seconds) {
  if (seconds === null || seconds === undefined || !Number.isFinite(seconds)) {
    return '–';
  }
  if (seconds < 60) {
    const [value, unit] = seconds === 0 ? [0, 's'] : seconds < 1e-3 ? [seconds * 1e6, 'µs'] : seconds < 1 ? [seconds * 1e3, 'ms'] : [seconds, 's'];
    return `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)} ${unit}`;
  }
  const minutes = Math.round(seconds / 60);
  const [big, rest, names] = minutes < 60 ? [minutes, 0, ['min']] : minutes < 1440
    ? [Math.floor(minutes / 60), minutes % 60, ['h', 'min']] : [Math.floor(minutes / 1440), Math.round(minutes % 1440 / 60), ['d', 'h']];
  return `${big} ${names[0]}${rest ? ` ${rest} ${names[1]}` : ''}`;
}

const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const year = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', year: 'numeric' });

/** An instant in seconds since 1970 or as ISO 8601, in the time of the browser. The tooltip has UTC. */
export function instant(at) {
  if (at === null || at === undefined) {
    return '–';
  }
  const date = new Date(typeof at === 'number' ? at * 1000 : at);
  const now = new Date();
  const shownDay = date.toDateString() === now.toDateString() ? '' : `${(date.getFullYear() === now.getFullYear() ? day : year).format(date)}, `;
  return h('time', { datetime: date.toISOString(), title: `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC` }, `${shownDay}${clock.format(date)}`);
}

/** A limit as in a rule file, in words that fit into a table. */
export function limitText(limit) {
  if (!limit) {
    return '';
  }
  if (limit.default) {
    return `by ${limit.by}: ${Object.entries(limit).filter(([name]) => name !== 'by').map(([name, own]) => `${name} ${limitText(own)}`).join('; ')}`;
  }
  const { algorithm, ...numbers } = limit;
  const texts = Object.entries(numbers).map(([name, value]) => `${name} ${typeof value === 'object' ? JSON.stringify(value) : value}`);
  return texts.length ? `${algorithm}: ${texts.join(', ')}` : algorithm;
}

/** A table that scrolls by itself where the page is narrow. Columns are [title, class]. */
export function table(label, columns, rows, empty) {
  const body = h('tbody', null, rows);
  const head = h('thead', null, h('tr', null, columns.map(([title, kind]) => h('th', { scope: 'col', class: kind }, title))));
  return rows.length || !empty
    ? h('div', { class: 'scroll', tabindex: '0', role: 'region', 'aria-label': label }, h('table', null, head, body))
    : h('p', { class: 'empty' }, empty);
}

/** A row of a table. Cells are texts, elements, or [content, class]. */
export const row = (...cells) => h('tr', null, cells.map(cell => Array.isArray(cell) ? h('td', { class: cell[1] }, cell[0]) : h('td', null, cell)));

/** Says which nodes did not answer, so that nobody takes a part for the whole. */
export function coverage(nodes, what = 'The numbers lack its part.') {
  const silent = nodes?.silent ?? [];
  return silent.length === 0 ? null : h('p', { class: 'note warn', role: 'status' },
    `${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer. ${silent.length === 1 ? what : what.replace('its part', 'their part')}`);
}

/** Whether a name in the counts is the id of a rule, unlike inline/redis or (others). */
export const isRule = name => !/[/(]/.test(name);

/** A link to a screen. What is counted without a rule has no screen. */
export const link = (text, ...path) => ['rule', 'keys'].includes(path[0]) && !isRule(path[1] ?? '')
  ? h('span', { title: path[1].startsWith('inline/') ? 'This limit comes with each call, so it has no rule.' : null }, text)
  : h('a', { href: `#/${path.map(encodeURIComponent).join('/')}` }, text);

/** The name of a key; a rule without key attributes has one bucket for everybody. */
export const keyName = key => key === '' ? 'everybody' : key;
