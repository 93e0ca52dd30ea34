// Overview: is it enforcing, how much is refused, and by which rules and for whom?

import { get, repeat } from './api.js';
import { decisions, sparkline } from './charts.js';
import { count, counted, coverage, fill, h, keyName, link, rate, refresh, row, share, table, time } from './dom.js';
import { follow, last, total } from './live.js';

const listed = 8;

export async function overview(main, _, { signal, health, session }) {
  if (session.noActivity) {
    main.append(h('h1', null, 'Overview'), h('p', { class: 'note effect' }, session.noActivity), h('p', null, link('All rules', 'rules')));
    return;
  }
  const state = h('p', { class: 'state', role: 'status' }, h('strong', null, 'Checking…'));
  const broken = h('div', { role: 'status' });
  const tiles = h('dl', { class: 'tiles' });
  const chart = decisions(signal, 'Decisions a second in the last ten minutes');
  const changes = h('div');
  const top = h('div');
  const spans = {};
  main.append(
    h('h1', null, 'Overview'), state, broken, tiles,
    h('section', null, h('h2', null, 'Decisions a second'), chart.element),
    h('div', { class: 'two' },
      h('section', null, h('h2', null, 'Rules that changed most'), h('p', { class: 'hint' }, 'The last minute against the nine before.'), changes),
      h('section', null, h('h2', null, 'Refused most'), h('p', { class: 'hint' }, link('All keys', 'keys')), top)));

  const failures = {};
  let rules = null;
  const lost = source => failure => {
    failures[source] = failure;
    const reason = Object.values(failures).find(Boolean);
    main.classList.toggle('stale', !!reason);
    fill(broken, reason && h('p', { class: 'note error' }, `${reason} The numbers below are old. The page tries again by itself.`));
    if (reason) {
      fill(state, h('strong', { class: 'warn' }, 'State unknown'));
    }
  };
  repeat(10_000, signal, async () => {
    [{ rules }, spans.short, spans.long] = await Promise.all([get('v1/rules', null, signal), ...['5m', '1h'].map(span => get('v1/series', { span }, signal))]);
  }, lost('spans'));
  repeat(5_000, signal, async () => showTop(top, await get('v1/top', { outcome: 'refused', count: listed }, signal)), lost('top'));
  await follow(null, signal, recent => {
    const all = total(recent.rules);
    if (rules && health.trouble !== undefined && !Object.values(failures).some(Boolean)) {
      showState(state, rules, last(all.errors, 300), health.trouble);
    }
    showTiles(tiles, spans, all, recent);
    chart.draw(recent.from, 1, all);
    showChanges(changes, recent.rules);
  }, lost('live'));
}

function showState(state, rules, errors, trouble) {
  const counted = mode => rules.filter(rule => (rule.mode ?? 'enforce') === mode).length;
  const [enforced, shadow, off] = ['enforce', 'shadow', 'off'].map(counted);
  const [kind, word] = trouble ? ['warn', trouble] : enforced === 0 ? ['warn', 'Nothing is enforced'] : errors > 0 ? ['warn', 'Enforcing with errors'] : ['good', 'Enforcing'];
  const texts = [`${enforced} ${enforced === 1 ? 'rule refuses' : 'rules refuse'}`, shadow && `${shadow} only ${shadow === 1 ? 'counts' : 'count'}`, off && `${off} ${off === 1 ? 'is' : 'are'} off`];
  refresh(state, h('strong', { class: kind }, word), ` ${texts.filter(Boolean).join(', ')}.`,
    errors > 0 && ` In the last 5 minutes, on-error made ${counted(errors, 'decision')}, because a rule could not be asked.`);
}

const spanOf = (series, seconds) => series && {
  seconds, latency: series.latency, ...series.requests, errors: series.rules.reduce((all, rule) => all + last(rule.errors, rule.errors.length), 0),
};

function showTiles(tiles, { short, long }, all, recent) {
  const [allowed, refused] = ['allowed', 'refused'].map(field => last(recent.requests.map(second => second[field]), 5));
  const now = { seconds: recent.requests.length, latency: recent.latency, allowed, refused, errors: last(all.errors, 5) };
  const columns = [now, spanOf(short, 300), spanOf(long, 3600)];
  const sumOf = span => span.allowed + span.refused;
  const tile = (name, text, hint, alarm) => {
    const [first, five, hour] = columns.map(span => span ? text(span) : '–');
    return h('div', { class: alarm ? 'alarm' : null }, h('dt', { title: hint }, name), h('dd', { class: 'now' }, first),
      h('dd', null, h('span', null, '5 min '), five), h('dd', null, h('span', null, '1 hour '), hour));
  };
  const slowest = (span, part) => {
    const values = [span.latency?.allowed?.[part], span.latency?.refused?.[part]].filter(Number.isFinite);
    return values.length ? time(Math.max(...values)) : '–';
  };
  fill(tiles,
    coverageTile(recent.nodes),
    tile('Requests a second', span => rate(sumOf(span) / span.seconds), 'A request counts once, however many rules it matches.'),
    tile('Refused', span => share(span.refused, sumOf(span)), 'The share of requests that were refused.'),
    tile('On-error answers', span => count(span.errors), 'Decisions for which a rule could not be asked.', now.errors > 0),
    tile('p50 latency', span => slowest(span, 'p50'), 'The median time of a decision (p50).'),
    tile('p99 latency', span => slowest(span, 'p99'), 'The 99th percentile of the time of a decision (p99).'));
}

const coverageTile = nodes => {
  const note = coverage(nodes);
  return note && h('div', { class: 'wide' }, note);
};

function showChanges(element, rules) {
  const rows = [...rules].map(([id, lists]) => {
    const [allowed, refused] = [last(lists.allowed, 60) / 60, last(lists.refused, 60) / 60];
    return { id, lists, allowed, refused, change: refused - last(lists.refused, 540, 60) / 540 };
  }).filter(({ lists }) => last(lists.allowed, 600) + last(lists.refused, 600) > 0)
    .sort((a, b) => Math.abs(b.change) - Math.abs(a.change) || b.allowed - a.allowed).slice(0, listed);
  fill(element, table('Rules that changed most', [['Rule'], ['Allowed/s', 'number'], ['Refused/s', 'number'], ['Change', 'number'], ['10 min']],
    rows.map(({ id, lists, allowed, refused, change }) => row(
      link(id, 'rule', id), [rate(allowed), 'number'], [rate(refused), 'number'],
      [Math.abs(change) < 0.05 ? 'steady' : `${change > 0 ? '+' : '−'}${rate(Math.abs(change))}`, `number ${change > 0.05 ? 'up' : ''}`],
      sparkline(lists.allowed, lists.refused))), 'No rule was asked in the last ten minutes.'));
}

function showTop(element, { keys }) {
  fill(element, table('Keys that were refused most', [['Key'], ['Rule'], ['Refused', 'number']],
    keys.map(({ rule, key, count: refused, error }) => row(link(keyName(key), 'keys', rule, key), link(rule, 'rule', rule), [howMany(refused, error), 'number'])),
    'Nobody was refused lately.'));
}

/** A count of which a part may belong to other keys. */
export const howMany = (most, error) => error > 0 ? h('span', { title: `Between ${count(most - error)} and ${count(most)}.` }, `≤ ${count(most)}`) : count(most);
