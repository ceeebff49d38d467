import { describe, expect, test } from '@jest/globals';
import type { SamplesHeaders } from '@tandem/records';
import type { Protocol } from '@tandem/remote-write';

import { Agents } from '../src/agents.ts';
import { planRequest } from '../src/plan/plan.ts';
import type { Plan } from '../src/plan/records.ts';
import { body, headersIn, SENDER, type SeriesSpec, SETTINGS, T0 } from './requests.ts';

const UP: SeriesSpec = { name: 'up', cluster: 'edge' };
const LOAD: SeriesSpec = { name: 'load', cluster: 'edge', timestampMs: T0 - 5000 };
const UNLABELLED: SeriesSpec = { name: 'load' };

describe.each<Protocol>(['v1', 'v2'])('single agents in %s', (protocol) => {
  function planOf(specs: readonly SeriesSpec[], agents?: Agents, afterMs = 0): Plan {
    const request = { ...SENDER, protocol, body: body(specs, protocol), receivedAtMs: T0 + afterMs };
    const plan = planRequest({ ...request, ...(agents && { agents }) }, SETTINGS);
    if (!plan.ok) throw new Error(plan.message);
    return plan;
  }

  /** Returns what the records of a request say about agents. */
  function said(specs: readonly SeriesSpec[], agents = new Agents(), afterMs = 0): readonly string[] {
    const textOf = ({ agent, agentNews }: SamplesHeaders): string[] =>
      agent ? [`${agent} ${agentNews ?? ''}`.trim()] : [];
    return [...new Set(headersIn(planOf(specs, agents, afterMs)).flatMap(textOf))];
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

  test('are named by their up, or else by most of their series', () => {
    const exported = ['a', 'b', 'c'].map((name) => ({ name, cluster: 'cache' }));
    expect(said([...exported, UP])).toEqual(['edge up']);
    expect(said([{ name: 'a', cluster: 'cache' }, LOAD, { ...LOAD, name: 'b' }])).toEqual(['edge']);
  });

  test('are not pairs, nor senders of series without the label', () => {
    expect([said([{ ...UP, replica: 'a' }]), said([UNLABELLED]), said([LOAD, UNLABELLED])]).toEqual([[], [], []]);
  });

  test.each([
    ['a series without the label', UNLABELLED],
    ['the up of another label', { ...UP, cluster: 'other' }],
  ])('are not the labels whose up has come with %s in the last hour', (_, other) => {
    const agents = new Agents();
    expect(said([UP, other], agents)).toContain('edge shared');
    const later = [30_000, 60_000, 3_600_000].map((afterMs) => said([UP], agents, afterMs));
    expect(later).toEqual([[], ['edge shared'], ['edge up']]);
  });

  test('cost a request with many labels only a few records', () => {
    const many = Array.from({ length: 500 }, (_, at) => ({ ...UP, cluster: `c${at}` }));
    expect(planOf(many, new Agents()).records.length).toBeLessThanOrEqual(SETTINGS.partitions + 16);
  });
});
