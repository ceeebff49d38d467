import { describe, expect, test } from '@jest/globals';
import { rolesOf } from '@tandem/prometheus/series';
import type { SamplesHeaders } from '@tandem/records';
import type { Protocol } from '@tandem/remote-write';

import { Agents } from '../src/agents.ts';
import { planRequest } from '../src/plan/plan.ts';
import type { Plan, PlanSettings } from '../src/plan/records.ts';
import { body, headersIn, SENDER, type SeriesSpec, SETTINGS, T0 } from './requests.ts';

const UP: SeriesSpec = { name: 'up', cluster: 'edge' };
const LOAD: SeriesSpec = { name: 'load', cluster: 'edge', timestampMs: T0 - 5000 };
const UNLABELLED: SeriesSpec = { name: 'load' };

describe.each<Protocol>(['v1', 'v2'])('single agents in %s', (protocol) => {
  function planOf(specs: readonly SeriesSpec[], agents?: Agents, settings: Partial<PlanSettings> = {}): Plan {
    const request = { ...SENDER, protocol, body: body(specs, protocol), receivedAtMs: T0 };
    const plan = planRequest({ ...request, ...(agents && { agents }) }, { ...SETTINGS, ...settings });
    if (!plan.ok) throw new Error(plan.message);
    return plan;
  }

  /** Returns what the records of a request say about agents. */
  function said(
    specs: readonly SeriesSpec[],
    agents = new Agents(),
    settings: Partial<PlanSettings> = {},
  ): readonly string[] {
    const textOf = ({ agent, agentNews }: SamplesHeaders): string[] =>
      agent ? [`${agent} ${agentNews ?? ''}`.trim()] : [];
    return [...new Set(headersIn(planOf(specs, agents, settings)).flatMap(textOf))].toSorted();
  }

  test('keep their records, and every partition learns the span of their request', () => {
    const plan = planOf([UP, LOAD], new Agents());
    const placesOf = ({ records }: Plan): unknown[] =>
      records.map(({ partition, key, value }) => [partition, key, value]);
    const before = placesOf(planOf([UP, LOAD]));
    expect(placesOf(plan).slice(0, before.length)).toEqual(before);
    expect(plan.records.map(({ partition }) => partition).toSorted()).toEqual([0, 1, 2, 3]);
    for (const headers of headersIn(plan))
      expect(headers).toMatchObject({ agent: 'edge', agentFromMs: T0 - 5000, agentUntilMs: T0, agentNews: 'up' });
  });

  test('cost no further record for a request without up, as a pushing sender makes', () => {
    expect(planOf([LOAD], new Agents()).records).toHaveLength(1);
  });

  test('are named by their up, however many series have another name', () => {
    const exported = ['a', 'b', 'c'].map((name) => ({ name, cluster: 'cache' }));
    expect(said([...exported, UP])).toEqual(['edge up']);
  });

  test('are known in a request without up by the targets whose up has had their name', () => {
    const labels = { job: 'exporter', instance: 'one' };
    const exported = ['a', 'b', 'c'].map((name) => ({ name, cluster: 'cache', labels }));
    const request = [...exported, { ...LOAD, labels }];
    const agents = new Agents();
    expect(said(request, agents)).toEqual([]);
    said([{ ...UP, labels }], agents);
    said([{ ...UP, cluster: 'cache', labels: { job: 'node', instance: 'two' } }], agents);
    expect(said(request, agents)).toEqual(['edge']);
  });

  test('are not pairs, nor senders of series without the label', () => {
    expect([said([{ ...UP, replica: 'a' }]), said([UNLABELLED]), said([LOAD, UNLABELLED])]).toEqual([[], [], []]);
  });

  test('are all names that an up bears', () => {
    const told = (other: SeriesSpec): readonly string[] => said([UP, other]);
    expect([told(UNLABELLED), told({ ...UP, cluster: 'other' })]).toEqual([['edge up'], ['edge up', 'other up']]);
  });

  test('that share a request each have the span of their own series', () => {
    const plan = planOf([UP, { ...UP, cluster: 'late', timestampMs: T0 - 9000 }], new Agents());
    const spans = headersIn(plan).map(({ agent = '', agentFromMs = 0 }) => `${agent} ${T0 - agentFromMs}`);
    expect(spans.toSorted()).toEqual([...Array<string>(4).fill('edge 0'), ...Array<string>(4).fill('late 9000')]);
  });

  test.each([
    [{ clusters: [], labels: ['d.'] }],
    [{ clusters: ['edge'], labels: [] }],
    [{ clusters: ['.+'], labels: ['db'] }],
  ])('are not the names that %j makes labels', (names) => {
    const settings = { roleOf: rolesOf(names) };
    const target = { ...UP, cluster: 'db' };
    expect([said([UP, target], new Agents(), settings), said([target], new Agents(), settings)]).toEqual([
      ['edge up'],
      [],
    ]);
  });

  test('begin without up if they are declared, but not with series that another has scraped', () => {
    const settings = { roleOf: rolesOf({ clusters: ['edge', 'far'], labels: [] }) };
    const labels = { job: 'tandem', instance: 'one' };
    const agents = new Agents();
    expect(said([LOAD], agents, settings)).toEqual(['edge up']);
    expect(said([{ ...UP, labels }, { cluster: 'far' }], agents, settings)).toEqual(['edge up', 'far up']);
    expect(said([{ cluster: 'far', labels }], agents, settings)).toEqual([]);
  });

  test('that are declared and drop up may have the same targets as others, such as localhost', () => {
    const settings = { roleOf: rolesOf({ clusters: ['edge', 'far'], labels: [] }) };
    const labels = { job: 'node', instance: 'localhost:9100' };
    const agents = new Agents();
    const far = { name: 'load', cluster: 'far', labels };
    said([{ ...UP, labels }], agents, settings);
    expect(said([far], agents, settings)).toEqual(['far up']);
    expect(said([far, { ...far, cluster: 'cache' }], agents, settings)).toEqual(['far up']);
  });

  test('cost a request with many names one record each, and the notes of only 64', () => {
    const many = Array.from({ length: 500 }, (_, at) => ({ ...UP, cluster: `c${at}` }));
    const plan = planOf(many, new Agents());
    expect([plan.records.length, plan.unannouncedAgents]).toEqual([500 + 64 * (SETTINGS.partitions - 1), 436]);
    expect(said(many)).toHaveLength(500);
  });
});
