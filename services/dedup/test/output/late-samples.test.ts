import { describe, expect, test } from '@jest/globals';

import type { OutOfOrderRule } from '../../src/settings/output-settings.ts';
import { outputOf, type Point, recordOf, type Request, scrapes, without } from '../merge/pair.ts';
import { command } from '../support/command.ts';
import { ledgerOf } from '../support/ledger.ts';
import { clockRecord, createInstance, runToEnd, SETTINGS, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const RULES = ['drop', 'pass'] as const;

/** Returns the output of the series x, the ledger's drops other than a standby's, and the number of rejects. */
async function run(rule: OutOfOrderRule, requests: readonly Request[], commands: readonly TestRecord[] = []) {
  const storage = new SimulatedStorage();
  const records = [...requests.map(recordOf), ...commands].sort((a, b) => a.timestampMs - b.timestampMs);
  storage.append(TOPICS.samples, 0, [...records, clockRecord(Math.max(...requests.map(({ at }) => at)) + 180)]);
  const log = new SimulatedLog(storage);
  const settings = { ...SETTINGS, outOfOrder: { rule, overrides: [] } };
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
  expect(log.errors).toEqual([]);
  const dropped: Record<string, number> = {};
  for (const [reason, samples] of (await ledgerOf(storage)).flatMap((row) => Object.entries(row.dropped))) {
    if (reason !== 'standby') dropped[reason] = (dropped[reason] ?? 0) + samples;
  }
  const output = (outputOf(storage).get('x') ?? []).map(({ at, value }) => (value === 'stale' ? `${at} stale` : at));
  return { output, dropped, rejects: storage.records(TOPICS.rejects, 0).length };
}

function request(at: number, ...points: Point[]): Request {
  return { at, replica: 'a', points };
}

const steady = scrapes('a', 'x', { every: 10, from: 0, until: 200 });
const steadyTimes = steady.map((_, n) => 10 * n);

describe.each(RULES)('with the rule %s, a stale marker behind newer samples', (rule) => {
  test.each([
    ['among the newest', 181],
    ['far behind', 21],
    ['over an hour behind', -4000],
  ])('is counted, and is neither emitted nor rejected if it is %s', async (_, time) => {
    expect(await run(rule, [...steady, request(195, ['x', time, 'stale'])])).toEqual({
      output: steadyTimes,
      dropped: { 'late-marker': 1 },
      rejects: 0,
    });
  });
});

describe('a sample from before the four newest of its series', () => {
  const late = [...without(steady, 50, 60), request(195, ['x', 50, 50])];

  test('goes to rejects with the rule drop', async () => {
    expect(await run('drop', late)).toMatchObject({ dropped: { 'out-of-order': 1 }, rejects: 1 });
  });

  test('goes to rejects with the rule drop if it is over an hour late', async () => {
    const veryLate = [...steady, request(195, ['x', -4000, 1])];
    expect(await run('drop', veryLate)).toEqual({ output: steadyTimes, dropped: { reject: 1 }, rejects: 1 });
  });

  test('is emitted with the rule pass', async () => {
    const { output, ...rest } = await run('pass', late);
    expect({ last: output.at(-1), ...rest }).toEqual({ last: 50, dropped: {}, rejects: 0 });
  });

  test.each(RULES)('is a repeat if it was emitted, with the rule %s', async (rule) => {
    const retry = request(195, ...steady.flatMap(({ points }) => points));
    expect(await run(rule, [...steady, retry])).toEqual({ output: steadyTimes, dropped: { repeat: 20 }, rejects: 0 });
  });
});

describe('a series with old timestamps that a marker has ended', () => {
  const old = scrapes('a', 'x', { every: 10, from: 20, until: 150, delay: 100 });
  const ended = [...old, request(150, ['x', 150, 'stale'])];

  test('comes back behind that marker, once', async () => {
    const back = [request(160, ['x', 60, 160]), request(161, ['x', 60, 160]), request(170, ['x', 70, 170])];
    const { output, rejects } = await run('drop', [...ended, ...back]);
    expect({ output: output.slice(-5), rejects }).toEqual({ output: [30, 40, '150 stale', 60, 70], rejects: 0 });
  });

  test('gets no sample from before its last one with the rule drop', async () => {
    expect(await run('drop', [...ended, request(160, ['x', 35, 135])])).toMatchObject({
      dropped: { 'out-of-order': 1 },
      rejects: 1,
    });
  });
});

describe.each(RULES)('with the rule %s, a replica that is elected during its backlog', (rule) => {
  const ofA = scrapes('a', 'x', { every: 10, from: 0, until: 600 }).map((one) =>
    one.at < 100 ? one : { ...one, at: Math.max(one.at, 400 + one.at / 100) },
  );
  const ofB = scrapes('b', 'x', { every: 10, from: 4, until: 600 });
  const failback = [command(401.5, 'failover', 'a')];

  test('has no rejects for the time that the other replica has covered', async () => {
    const { output, rejects } = await run(rule, [...ofA, ...ofB], failback);
    expect(rejects).toBe(0);
    expect(output).toEqual(output.toSorted((a, b) => Number(a) - Number(b)));
  });

  test('has the scrapes that the other replica has missed in rejects', async () => {
    const { dropped, rejects } = await run(rule, [...ofA, ...without(ofB, 240, 260)], failback);
    expect({ rejected: dropped['reject'], rejects }).toEqual({ rejected: 1, rejects: 1 });
  });
});
