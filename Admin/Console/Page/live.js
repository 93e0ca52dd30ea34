// The last ten minutes of decisions in slots of one second, and then every second as it ends.

import { get, listen } from './api.js';
import { sum } from './charts.js';

const slots = 600;
const fields = ['allowed', 'refused', 'shadowRefused', 'errors'];
const none = () => Object.fromEntries(fields.map(field => [field, new Array(slots).fill(0)]));

/**
 * Follows the decisions of one rule or of all.
 * @param onChange Gets the recent decisions after every second: from (the first slot), rules (by id, a list for each field), nodes, latency,
 * requests (the counts of up to five last seconds).
 * @param onState Gets the reason while the server does not send, and null when it sends again.
 */
export async function follow(rule, signal, onChange, onState) {
  const recent = { from: 0, rules: new Map(), nodes: null, latency: null, requests: [] };
  const load = async () => {
    const series = await get('v1/series', { rule, span: '10m' }, signal);
    recent.from = series.from;
    recent.nodes = series.nodes;
    recent.latency = series.latency;
    recent.rules = new Map(series.rules.map(({ rule: id, ...lists }) => [id, Object.fromEntries(fields.map(field =>
      [field, [...new Array(slots - lists[field].length).fill(0), ...lists[field]]]))]));
    onChange(recent);
  };
  const passedUntil = frame => Math.round(frame.at - (recent.from + slots - 1));
  await load();
  await listen('v1/live', { rule }, signal, async (_, frame) => {
    // A second without a frame may still have had decisions.
    if (passedUntil(frame) > 1) {
      await load();
    }
    move(recent, passedUntil(frame), frame);
    onChange(recent);
  }, onState);
}

function move(recent, passed, frame) {
  recent.from += Math.max(0, passed);
  recent.requests = [...recent.requests.filter(({ at }) => at < frame.at && at > frame.at - 5), { at: frame.at, ...frame.requests }];
  recent.nodes = frame.nodes;
  recent.latency = frame.latency;
  frame.rules.filter(({ rule }) => !recent.rules.has(rule)).forEach(({ rule }) => recent.rules.set(rule, none()));
  const now = new Map(frame.rules.map(counts => [counts.rule, counts]));
  for (const [id, lists] of recent.rules) {
    for (const field of fields) {
      const list = lists[field];
      for (let i = 0; i < passed; i++) {
        list.shift();
        list.push(0);
      }
      const place = slots - 1 + Math.min(0, passed);
      list[place] = now.get(id)?.[field] ?? 0;
    }
  }
}

/** Adds up the decisions of all rules. */
export const total = rules => Object.fromEntries(fields.map(field => [field, rules.size ? sum([...rules.values()].map(lists => lists[field])) : new Array(slots).fill(0)]));

/** The sum of the last slots of a list, without the given number of newest ones. */
export const last = (list, length, without = 0) => list.slice(Math.max(0, list.length - length - without), list.length - without).reduce((all, value) => all + value, 0);
