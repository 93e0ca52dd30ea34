// Cluster: which nodes answer, whether they apply the same rules, and how their storage does.

import { get, repeat } from './api.js';
import { count, counted, fill, h, instant, row, share, table, time } from './dom.js';

export async function cluster(main, _, { signal }) {
  const state = h('p', { class: 'state', role: 'status' });
  const broken = h('div', { role: 'status' });
  const list = h('div');
  const regions = h('div');
  main.append(h('h1', null, 'Cluster'), state, broken, list, regions);
  await repeat(3_000, signal, async () => {
    const found = await get('v1/cluster', null, signal);
    const silent = found.nodes.filter(node => node.status !== 'active');
    const behind = found.nodes.filter(node => node.status === 'active' && node.rulesVersion !== found.rulesVersion);
    const problems = [...new Set(found.nodes.map(node => node.storage?.problem).filter(Boolean))];
    const cutOff = found.nodes.filter(node => node.unreachable?.length > 0);
    fill(state, h('strong', { class: silent.length || cutOff.length || problems.length || behind.length ? 'warn' : 'good' },
      silent.length ? `${silent.length} of ${found.nodes.length} nodes ${silent.length === 1 ? 'does' : 'do'} not answer` : cutOff.length ? 'A link is broken' : problems.length ? 'Storage fails' : behind.length ? 'Some nodes apply older rules' : found.nodes.length === 1 ? 'The node answers' : `All ${found.nodes.length} nodes answer`),
    ...cutOff.map(node => ` ${node.name} cannot reach ${node.unreachable.join(' and ')}.`),
    ` The newest rules are version ${found.rulesVersion}.`);
    fill(list, table('Nodes', [['Node'], ['Status'], ['Rules', 'number'], ['Buckets', 'number'], ['Storage writes', 'number'], ['Failed', 'number'], ['99 % under', 'number'], ['Version'], ['Since']],
      found.nodes.map(node => row(
        [h('span', { title: node.address }, node.name), 'whole'], h('span', { class: `outcome ${node.status === 'active' ? 'allowed' : 'error'}` }, node.status),
        [node.rulesVersion === null || node.rulesVersion === undefined ? '–' : `v${node.rulesVersion}`, `number ${node.rulesVersion === found.rulesVersion ? '' : 'up'}`],
        [count(node.buckets), 'number'], ...storage(node.storage), h('span', { title: node.version }, node.version?.split('+')[0] ?? '–'), instant(node.startedAt)))));
    fill(regions, found.regions?.length > 0 && h('section', null, h('h2', null, 'Regions'), table('Regions', [['Region'], ['State']],
      found.regions.map(region => row(
        region.name, region.behind === 0 ? 'knows everything' : `${counted(region.behind, 'change')} behind`)))));
    fill(broken);
  }, reason => reason && fill(broken, h('p', { class: 'note error' }, `${reason} The table is old.`)));
}

const storage = own => own
  ? [[count(own.writes), 'number'], [h('span', { title: `${count(own.errors)} of ${count(own.writes)}` }, share(own.errors, own.writes)), `number ${own.errors > 0 ? 'up' : ''}`], [time(own.p99), 'number']]
  : [['none', 'number'], ['–', 'number'], ['–', 'number']];
