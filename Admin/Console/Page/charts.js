// Charts over uPlot, and small pictures for tables. The colours come from console.css.

import { count, h, rate } from './dom.js';

/* global uPlot */

const kinds = [['errors', 'Errors', '--error'], ['refused', 'Refused', '--refused'], ['allowed', 'Allowed', '--allowed']];
const dark = matchMedia('(prefers-color-scheme: dark)');

/** Adds up lists of numbers of the same length. */
export const sum = lists => lists.reduce((total, list) => total.map((value, i) => value + (list[i] ?? 0)), new Array(lists[0]?.length ?? 0).fill(0));

/**
 * A chart of decisions a second, one kind on top of the other, with refusals at the bottom where their height can be read.
 * @returns The element, and a function that shows other data: the end of the first slot, the length of a slot, and a list for each kind.
 */
export function decisions(signal, label) {
  const element = h('div', { class: 'chart', role: 'img', 'aria-label': label });
  let chart = null;
  let last = null;

  function draw(from, slot, data, shown = kinds) {
    last = [from, slot, data, shown];
    const times = data.allowed.map((_, i) => from + i * slot);
    const raw = shown.map(([name]) => data[name].map(value => value / slot));
    const stacked = raw.map((_, i) => sum(raw.slice(0, i + 1))).reverse();
    element.setAttribute('aria-label', `${label}. ${shown.map(([name, title], i) => `${title}: ${rate(Math.max(0, ...raw[i]))} a second at most`).join('. ')}.`);
    chart ??= new uPlot(options(element.clientWidth || 600, shown), null, element);
    chart.raw = raw;
    chart.setData([times, ...stacked]);
  }

  const again = () => {
    chart?.destroy();
    chart = null;
    if (last) {
      draw(...last);
    }
  };
  const sizes = new ResizeObserver(() => chart?.setSize({ width: element.clientWidth, height: 220 }));
  sizes.observe(element);
  dark.addEventListener('change', again, { signal });
  signal.addEventListener('abort', () => { sizes.disconnect(); chart?.destroy(); });
  return { element, draw };
}

function options(width, shown) {
  const style = getComputedStyle(document.documentElement);
  const colour = name => style.getPropertyValue(name).trim();
  const axis = { stroke: colour('--soft'), grid: { stroke: colour('--line'), width: 1 }, ticks: { show: false }, font: '12px system-ui, sans-serif' };
  return {
    width,
    height: 220,
    padding: [8, 4, 0, 0],
    cursor: { points: { show: false }, drag: { x: false, y: false } },
    scales: { y: { range: (_, __, most) => [0, most > 0 ? most * 1.08 : 1] } },
    axes: [
      { ...axis, grid: { show: false }, size: 30, space: 100, values: [[3600, '{HH}:{mm}'], [60, '{HH}:{mm}'], [1, '{HH}:{mm}:{ss}']].map(([step, text]) => [step, text, null, null, null, null, null, null, 1]) },
      { ...axis, size: 52, values: (_, ticks) => ticks.map(tick => tick === 0 || tick >= 1 ? count(tick) : tick.toFixed(1)) },
    ],
    series: [
      { label: 'Time', value: (_, at) => at === null ? 'now' : new Date(at * 1000).toLocaleTimeString('en-GB') },
      ...shown.map(([, title, name], i) => ({
        label: title,
        fill: colour(name),
        width: 0,
        points: { show: false },
        value: (chart, _, __, at) => chart.raw ? `${rate(at === null ? chart.raw[i].at(-1) : chart.raw[i][at])}/s` : '',
      })).reverse(),
    ],
  };
}

/** A picture of the last minutes for a table: what was refused, on the ground of everything. */
export function sparkline(allowed, refused, slots = 48) {
  const [width, height] = [96, 22];
  const merge = list => Array.from({ length: slots }, (_, i) => {
    const part = list.slice(Math.floor(i * list.length / slots), Math.floor((i + 1) * list.length / slots));
    return part.reduce((total, value) => total + value, 0) / Math.max(1, part.length);
  });
  const [below, all] = [merge(refused), merge(sum([allowed, refused]))];
  const most = Math.max(...all);
  const shape = list => `M0 ${height} ${list.map((value, i) => `L${(i * width / (slots - 1)).toFixed(1)} ${(height - (most && value / most * (height - 2))).toFixed(1)}`).join(' ')} L${width} ${height}Z`;
  const draw = (name, attributes, ...children) => {
    const element = document.createElementNS('http://www.w3.org/2000/svg', name);
    Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
    element.append(...children);
    return element;
  };
  return draw('svg', { class: 'spark', width, height, viewBox: `0 0 ${width} ${height}`, 'aria-hidden': 'true' },
    draw('path', { class: 'all', d: shape(all) }), draw('path', { class: 'refused', d: shape(below) }));
}

/** Buttons of which one is pressed. */
export function choice(label, options, current, onChange) {
  const group = h('div', { class: 'choice', role: 'group', 'aria-label': label }, options.map(([value, text]) =>
    h('button', { type: 'button', 'aria-pressed': String(value === current), onclick: event => {
      group.querySelectorAll('button').forEach(button => button.setAttribute('aria-pressed', String(button === event.target)));
      onChange(value);
    } }, text)));
  return group;
}
