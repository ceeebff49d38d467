import { describe, expect, test } from '@jest/globals';

import { auditAnswer } from '../../src/commands/audit.ts';
import { T0, TOPICS } from '../ha-log.ts';
import { faultsOf, losing, onlyA, PairLog, scrapes, type Sent, type Shape, target } from './pair-log.ts';

async function logOf(sent: readonly Sent[], emit = onlyA, shape: Shape = {}): Promise<PairLog> {
  return (await new PairLog(shape).create(shape.shards)).write(sent, emit);
}

async function audited(sent: readonly Sent[], emit = onlyA, shape: Shape = {}): Promise<string[]> {
  return faultsOf(await (await logOf(sent, emit, shape)).audit());
}

const LOAD = scrapes('load', 15);
const HOLE = losing(LOAD, 600, 630);

describe('a gap', () => {
  test.each<Shape>([{}, { protocol: '2.0' }, { replicaLabel: 'pod' }, { isHistogram: true }, { shards: 4 }])(
    'is found in the series that has it, and in no other: %j',
    async (shape) => {
      const others = ['x', 'y', 'z'].flatMap((name) => scrapes(name, 60));
      const audit = await (await logOf([...HOLE, ...others], onlyA, shape)).audit();
      expect(faultsOf(audit)).toEqual(['gap load 585-630']);
      expect(audit).toMatchObject({ series: 4, counts: { gap: 1 }, faults: [{ replica: 'a', sampleMs: T0 + 600e3 }] });
    },
  );

  test('is measured by the interval and the clock of its own series', async () => {
    const slow = losing(scrapes('up', 300, { end: 3000 }), 1200, 1201);
    const late = losing(scrapes('late', 60, { end: 3000, delay: 3000 }), 600, 661);
    const fast = losing(scrapes('fast', 3, { end: 300 }), 150, 154);
    const found = await audited([...slow, ...late, ...fast]);
    expect(found).toEqual(['gap fast 147-156', 'gap late -2460--2280', 'gap up 900-1500']);
  });

  test('is found after hundreds of replicas have come and gone', async () => {
    const earlier = scrapes('load', 60, { end: 9000 }).map((one, at) => ({ ...one, replica: `pod-${at}` }));
    const later = HOLE.map((one) => ({ ...one, time: one.time + 10_000, at: one.at + 10_000 }));
    const emit = (one: Sent): readonly Sent[] => (one.replica === 'b' || one.isLost === true ? [] : [one]);
    expect(await audited([...earlier, ...later], emit)).toEqual(['gap load 10585-10630']);
  });
});

test('a name without an election is not judged', async () => {
  expect(await audited(HOLE, (one) => onlyA(one).map((sent) => ({ ...sent, epoch: 0 })))).toEqual([]);
});

describe('the range', () => {
  test('selects faults by the arrival of the sample that proves them', async () => {
    const log = await logOf(losing(HOLE, 300, 330));
    expect(faultsOf(await log.audit({ fromMs: T0 + 500e3 }))).toEqual(['gap load 585-630']);
    expect(faultsOf(await log.audit({ toMs: T0 + 500e3 }))).toEqual(['gap load 285-330']);
  });

  test('ends where dedup may still hold samples back', async () => {
    const log = await logOf(LOAD, (one) => (one.at < 600 ? onlyA(one) : []));
    await log.commit(720);
    expect(await log.audit()).toMatchObject({ faults: [], toMs: T0 + 580e3, isEndOpen: true });
    await log.commit();
    expect(faultsOf(await log.audit())).toEqual(['stopped load 585-']);
  });

  test.each(['samples', 'deduped'] as const)('leaves out what retention has removed from %s', async (id) => {
    const log = await logOf(losing(HOLE, 150, 180));
    log.storage.trim(TOPICS[id], 0, await log.log.offsetAt(TOPICS[id], 0, T0 + 450e3));
    const audit = await log.audit();
    expect(faultsOf(audit)).toEqual(['gap load 585-630']);
    expect(audit).toMatchObject({ fromMs: T0 + 450e3, isStartGone: true });
  });
});

test('series that do not fit into memory are audited in passes, each of them once', async () => {
  const sent = Array.from({ length: 20 }, (_, index) => losing(scrapes(`s${index}`, 60), 600, 661))
    .flat()
    .map((one) => ({ ...one, instance: one.name }));
  const shares: number[] = [];
  const audit = await (await logOf(sent)).audit({ maxPoints: 150, maxListed: 15, onProgress: (n) => shares.push(n) });
  expect(audit).toMatchObject({ series: 20, counts: { gap: 20 } });
  expect(new Set(faultsOf(audit)).size).toBe(15);
  expect(shares.filter((share) => share > 0.05 && share < 0.95).length).toBeGreaterThan(2);
});

test('the report says what was checked, and does not call an unchecked range faultless', async () => {
  const report = async (sent: readonly Sent[]): Promise<string> =>
    auditAnswer({ tenant: 't', cluster: 'prod' }, await (await logOf(sent)).audit()).text;
  expect(await report(LOAD)).toBe('No fault in 1 series from 2026-03-01T12:00:00.000Z to 2026-03-01T12:17:40.000Z.');
  expect(await report(scrapes('load', 15, { end: 60 }))).toBe('Nothing was checked in full: the range is too recent.');
  expect(await report(HOLE)).toMatch(/^gap +2026-03-01T12:09:45.000Z +45.0s +a +2026-03-01T12:10:00.000Z +load$/mu);
});

test('passes divide a large target, and audit each series once', async () => {
  const names = Array.from({ length: 80 }, (_, index) => `s${index}`);
  const audit = await (await logOf(losing(target(names, 'api:80', 600), 300, 301))).audit({ maxPoints: 5000 });
  expect([audit.series, audit.counts]).toEqual([81, { gap: 81 }]);
});
