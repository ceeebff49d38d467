import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { LogError, readToBarrier, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { type InstanceReport, instanceReportRecord } from '@tandem/records';

import { InstanceReader } from '../../src/status/instance-reader.ts';
import { InstancesTopic } from '../../src/status/instances-topic.ts';
import { RateHistory } from '../../src/status/rate-history.ts';
import { NOW_MS, reportOf } from '../reports.ts';

let stopping: AbortController;
beforeEach(() => {
  jest.useFakeTimers({ now: NOW_MS, doNotFake: ['setImmediate', 'nextTick'] });
  stopping = new AbortController();
});
afterEach(() => {
  stopping.abort();
  jest.useRealTimers();
});

async function setUp({ hasTopic = true, isService = false, ownAgeMs = 0 } = {}) {
  const now = (): number => Date.now();
  const log = new MemoryLog(new MemoryLogStorage(now));
  if (hasTopic) await log.createTopics(topicSettings({ prefix: 'tandem.', partitions: 1 }));
  const topic = new InstancesTopic('tandem.', log);
  const { signal } = stopping;
  const latest = () => Promise.resolve(reportOf({}, { id: 'own', url: 'own', sentAtMs: now() - ownAgeMs }));
  const own = isService ? { history: new RateHistory(), latest } : undefined;
  const reader = new InstanceReader({ topic, own, signal, now });
  return {
    log,
    topic,
    reader,
    report: (id: string, perSecond = 0, fields: Partial<InstanceReport> = {}) => {
      const report = reportOf(
        { tandem_ingest_samples_total: [{ perSecond }] },
        { id, url: id, sentAtMs: now(), ...fields },
      );
      return topic.write([id], instanceReportRecord.encode(report));
    },
    states: async (afterMs: number) => {
      await jest.advanceTimersByTimeAsync(afterMs);
      return (await reader.current()).instances.map(({ report, isSilent }) => report.id + (isSilent ? ' silent' : ''));
    },
    keys: async () => {
      const keys = new Set<string>();
      await readToBarrier(log, { topic: topic.name, partition: 0, signal }, 0, ({ key, value }) => {
        keys[value === null ? 'delete' : 'add'](Buffer.from(key ?? []).toString());
      });
      return [...keys];
    },
  };
}

test('the history sums the rates of all instances, whatever their clocks say', async () => {
  const { reader, report } = await setUp();
  await reader.current();
  for (const rate of [1, 2, 3]) {
    await jest.advanceTimersByTimeAsync(5000);
    await report('a', rate);
    await report('b', 10, { sentAtMs: Date.now() + 40_000 });
  }
  await jest.advanceTimersByTimeAsync(1);
  const { instances, recent, problem } = await reader.current();
  expect(recent('tandem_ingest_samples_total')).toEqual([11, 12, 13]);
  expect(instances.map(({ clockSkewMs }) => clockSkewMs)).toEqual([0, 40_000]);
  expect(problem).toBeNull();
});

test('an instance leaves with its tombstone or its restart, and a record that cannot be read is skipped', async () => {
  const { topic, report, states } = await setUp();
  await Promise.all([report('a'), report('b'), topic.write(['c'], { value: Buffer.from('junk') })]);
  expect(await states(1)).toEqual(['a', 'b']);
  await topic.write(['a'], { value: null });
  await report('b again', 0, { url: 'b', startedAtMs: Date.now() });
  expect(await states(1)).toEqual(['b again']);
});

test.each([
  ['elsewhere', ['a silent', 'b']],
  ['a', ['b']],
])('an instance that died while the clock was ahead is not taken for alive beside one at %s', async (url, expected) => {
  const { report, states } = await setUp();
  await states(0);
  jest.setSystemTime(NOW_MS + 86_400_000);
  await report('a', 0, { startedAtMs: Date.now() });
  jest.setSystemTime(NOW_MS);
  for (let i = 0; i < 4; i++) {
    await report('b', 0, { url, startedAtMs: NOW_MS });
    expect(await states(5000)).toContain('b');
  }
  expect(await states(0)).toEqual(expected);
});

test('a report that reaches the log late does not count as a wrong clock, unless all recent ones do', async () => {
  const { reader, report } = await setUp();
  const skewAfter = async (lateMs: number): Promise<number | null | undefined> => {
    await report('a', 0, { sentAtMs: Date.now() - lateMs });
    await jest.advanceTimersByTimeAsync(5000);
    return (await reader.current()).instances[0]?.clockSkewMs;
  };
  await skewAfter(20);
  expect(await skewAfter(15_000)).toBe(-20);
  for (let reports = 0; reports < 6; reports++) await skewAfter(15_000);
  expect(await skewAfter(15_000)).toBe(-15_000);
});

test('a busy process does not take itself for dead', async () => {
  const { states } = await setUp({ isService: true, ownAgeMs: 60_000 });
  expect(await states(0)).toEqual(['own']);
});

test('an instance that dies is silent, then forgotten, and a service deletes its key', async () => {
  const { report, states, keys } = await setUp({ isService: true });
  await report('a');
  expect(await states(15_000)).toEqual(['a', 'own']);
  expect(await states(1)).toEqual(['a silent', 'own']);
  expect(await keys()).toEqual(['a']);
  expect(await states(300_000)).toEqual(['own']);
  expect(await keys()).toEqual([]);
});

test.each([
  ['a service deletes', true, ['alive']],
  ['a command leaves', false, ['dead', 'alive']],
])('%s the keys of instances that died long ago', async (_name, isService, expected) => {
  const { report, states, keys } = await setUp({ isService });
  await Promise.all([report('dead'), report('alive')]);
  await jest.advanceTimersByTimeAsync(3_600_000);
  await report('alive');
  await states(0);
  await states(1);
  expect(await keys()).toEqual(expected);
});

test('without the topic a service sees itself, and the others once the topic exists', async () => {
  const { log, reader, report, states } = await setUp({ hasTopic: false, isService: true });
  expect(await reader.current()).toMatchObject({ problem: { kind: 'unusable' }, instances: [{ clockSkewMs: null }] });
  await log.createTopics(topicSettings({ prefix: 'tandem.', partitions: 1 }));
  await report('a');
  expect(await states(3000)).toEqual(['a', 'own']);
});

test('an outage of the log is noticed, and so is its end', async () => {
  const { log, reader, states } = await setUp();
  await states(0);
  jest.spyOn(log, 'ping').mockRejectedValueOnce(new LogError('unavailable', 'no broker answers'));
  await states(3000);
  expect((await reader.current()).problem).toEqual({ kind: 'away', message: 'no broker answers' });
  await states(3000);
  expect((await reader.current()).problem).toBeNull();
});

test('the rules of an instance stand until it reports others', async () => {
  const { reader, report } = await setUp();
  const rulesAfter = async (text?: string): Promise<string> => {
    await report('a', 0, { rules: text === undefined ? null : Buffer.from(text) });
    await jest.advanceTimersByTimeAsync(1);
    return Buffer.from((await reader.current()).instances[0]?.report.rules ?? []).toString();
  };
  expect([await rulesAfter('old'), await rulesAfter(), await rulesAfter('new')]).toEqual(['old', 'old', 'new']);
});

test.each([
  [undefined, 'away'],
  [15_000, 'away'],
  [60_000, 'read'],
])('with a timeout of %s ms, a log that takes ten seconds is %s', async (timeoutMs, expected) => {
  const { log, topic } = await setUp();
  jest.spyOn(log, 'offsetAt').mockReturnValue(new Promise((resolve) => void setTimeout(resolve, 10_000, 0)));
  const answer = new InstanceReader({ topic, signal: stopping.signal, now: Date.now, timeoutMs }).current();
  await jest.advanceTimersByTimeAsync(11_000);
  expect((await answer).problem?.kind ?? 'read').toBe(expected);
});
