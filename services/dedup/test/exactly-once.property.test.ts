import { isDeepStrictEqual } from 'node:util';

import { describe, expect, test } from '@jest/globals';
import { Excuses, mostLapses, testRuns } from '@tandem/testing';
import { isWatermark, type Settings, settingsRecord } from '@tandem/records';
import * as fc from 'fast-check';

import type { DedupSettings } from '../src/index.ts';
import type { TallyRow } from '../src/output/tally.ts';
import { readSettings } from '../src/settings/settings-document.ts';
import { ledgerOf } from './support/ledger.ts';
import {
  clockRecord,
  createInstance,
  emittedByCluster,
  recordOf,
  runToEnd,
  type Sample,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from './support/pipeline.ts';
import { ScriptedLeases } from './support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type StepOutcome } from './support/simulated-log.ts';

const SERIES = ['s0', 's1', 's2'];
/**
 * If a takeover coincides with another fault, the new owner can write other records than the old one would have
 * (SPEC.md, "State and limits"). For example, it does not read the series of a cluster that dedup has forgotten. The tests accept
 * that in this share of the replays. With the few replays of CI, that rounds down to none.
 */
const LAPSE_SHARE = 0.01;

const step = fc.record({
  /** Seconds since the previous step. Some waits exceed the failover or idle timeout. */
  wait: fc.oneof(
    { weight: 5, arbitrary: fc.integer({ min: 0, max: 8 }) },
    { weight: 3, arbitrary: fc.integer({ min: 9, max: 31 }) },
    fc.constantFrom(95, 400, 3600),
  ),
  replica: fc.constantFrom('a', 'a', 'bb', undefined),
  cluster: fc.constantFrom('c', 'c', 'c', 'd'),
  protocol: fc.constantFrom('1.0' as const, '2.0' as const),
  /** The age of the samples in seconds. Large values simulate a backlog. */
  age: fc.oneof({ weight: 5, arbitrary: fc.integer({ min: 0, max: 5 }) }, fc.constantFrom(60, 300, 4000)),
  series: fc.subarray(SERIES, { minLength: 1 }),
  /** If set, the step retries the request from this many steps earlier. */
  again: fc.option(fc.integer({ min: 1, max: 20 }), { nil: undefined, freq: 3 }),
});

const requests: fc.Arbitrary<readonly TestRequest[]> = fc.array(step, { minLength: 1, maxLength: 60 }).map((steps) => {
  const sent: TestRequest[] = [];
  let at = 0;
  for (const { wait, again, age, series, replica, cluster, protocol } of steps) {
    at += wait;
    const earlier = again === undefined ? undefined : sent.at(-again);
    const samples = series.map((name): Sample => [name, at - age]);
    const unpaired = replica === undefined;
    sent.push(
      earlier === undefined ? { at, samples, protocol, ...(unpaired ? {} : { replica, cluster }) } : { ...earlier, at },
    );
  }
  return sent;
});

interface Run {
  readonly batches: readonly number[];
  readonly crashes: readonly (readonly [number, StepOutcome])[];
  readonly settings?: DedupSettings;
}

/** Runs instances in turn, crashing each at the given step, until everything is committed. */
async function run(
  sent: readonly TestRequest[],
  { batches, crashes, settings = SETTINGS }: Run,
): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  // What waits at a hole leaves once time has passed.
  storage.append(TOPICS.samples, 0, [
    ...sent.map(recordOf),
    clockRecord(Math.max(0, ...sent.map(({ at }) => at)) + 80),
  ]);
  for (let instance = 0, ended = false; !ended; instance++) {
    const [crashAt = Infinity, how = 'lives'] = crashes[instance] ?? [];
    const log = new SimulatedLog(storage, {
      batchRecords: (n) => batches[n % batches.length] ?? 1,
      stepOutcome: (n) => (n === crashAt ? how : 'lives'),
    });
    ended = await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
  }
  return storage;
}

function sumOf(rows: readonly TallyRow[], column: 'samples' | 'emitted' | 'caughtUp' | 'filled' | 'markers'): number {
  return rows.reduce((sum, row) => sum + row[column], 0);
}

const configured: fc.Arbitrary<DedupSettings> = fc
  .record({
    failoverTimeoutMs: fc.constantFrom(22_000, 30_000, 60_000),
    updateTimeoutMs: fc.constantFrom(5000, 15_000),
    // Clusters are forgotten after twice this time. Some generated silences exceed both timeouts.
    idleTimeoutMs: fc.constantFrom(120_000, 1_800_000),
    replicaLabel: fc.constantFrom('__replica__', '__replica__', 'job'),
    rule: fc.constantFrom('drop' as const, 'pass' as const),
    ofTenant: fc.boolean(),
  })
  .map(({ failoverTimeoutMs, updateTimeoutMs, idleTimeoutMs, replicaLabel, rule, ofTenant }) => ({
    ...SETTINGS,
    elections: {
      ...SETTINGS.elections,
      updateTimeoutMs,
      idleTimeoutMs,
      forgetAfterMs: 2 * idleTimeoutMs,
      ...(ofTenant ? {} : { failoverTimeoutMs }),
    },
    overrides: ofTenant ? [{ tenant: 't', settings: { failoverTimeoutMs } }] : [],
    replicaLabel,
    outOfOrder: { rule, overrides: [] },
  }));

interface ConfiguredInstance {
  readonly settings: DedupSettings;
  readonly crashAt: number;
  readonly how: StepOutcome;
  /** The number of requests appended before the instance starts. */
  readonly chunk: number;
}

/** Runs differently configured instances in turn, appending more requests before each. */
async function runConfigured(
  sent: readonly TestRequest[],
  batches: readonly number[],
  instances: readonly ConfiguredInstance[],
): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  let next = 0;
  const append = (count: number): void => {
    storage.append(TOPICS.samples, 0, sent.slice(next, next + count).map(recordOf));
    next += count;
  };
  for (let instance = 0, ended = false; !ended || next < sent.length; instance++) {
    const { settings = SETTINGS, crashAt = Infinity, how = 'lives', chunk = Infinity } = instances[instance] ?? {};
    append(chunk);
    const log = new SimulatedLog(storage, {
      batchRecords: (n) => batches[n % batches.length] ?? 1,
      stepOutcome: (n) => (n === crashAt ? how : 'lives'),
    });
    ended = await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
  }
  return storage;
}

function firstSettings(storage: SimulatedStorage): Settings {
  const [first] = storage.records(TOPICS.commands).map((record) => settingsRecord.decode(record));
  if (first?.ok !== true || first.value.outcome !== 'first') throw new Error('no initial settings were recorded');
  return first.value;
}

/** Replays another run's log with its initial settings and no crashes. */
async function runAgain(withCrashes: SimulatedStorage): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, withCrashes.records(TOPICS.samples));
  const { json, readAtMs } = firstSettings(withCrashes);
  const decisions = readSettings(json);
  if (typeof decisions === 'string') throw new Error(decisions);
  const log = new SimulatedLog(storage, { batchRecords: () => 1000 });
  const settings = { ...SETTINGS, ...decisions };
  const service = createInstance({ log, leases: new ScriptedLeases(), settings, now: () => readAtMs });
  await runToEnd(storage, service, log);
  return storage;
}

/**
 * Returns a topic's records by key. It omits offsets, which depend on transaction boundaries, and the partition-wide
 * watermarks and the other headers that depend on takeovers (SPEC.md, "State and limits").
 */
function contents(storage: SimulatedStorage, topic: string): Record<string, unknown[]> {
  const byKey: Record<string, unknown[]> = {};
  for (const { key, value, headers } of storage.records(topic)) {
    if (isWatermark(headers)) continue;
    const own = Object.entries(headers).filter(
      ([header]) => !['high-ts', 'watermark', 'own-watermark', 'held-ts', 'behind-ts', 'backlog-ends'].includes(header),
    );
    const name = Buffer.from(key ?? []).toString('latin1');
    (byKey[name] ??= []).push({ headers: Object.fromEntries(own), value: Buffer.from(value ?? []).toString('base64') });
  }
  return byKey;
}

/** Counts the replays of one test that differ, up to `LAPSE_SHARE` of them. */
class Lapses {
  readonly numRuns = testRuns(80);
  readonly #excuses = new Excuses();
  #left = mostLapses(LAPSE_SHARE, this.numRuns);

  excuse(withCrashes: SimulatedStorage, baseline: SimulatedStorage): boolean {
    const isSame = isDeepStrictEqual(contents(withCrashes, TOPICS.deduped), contents(baseline, TOPICS.deduped));
    if (isSame || this.#left === 0) return false;
    this.#left--;
    this.#excuses.add('a replay that differs after a takeover');
    return true;
  }

  print(): void {
    this.#excuses.print(`${this.numRuns} replays`);
  }
}

/** Returns the times that are later than all before them. */
function ascending(times: readonly number[]): readonly number[] {
  return times.filter((at, i) => at > Math.max(...times.slice(0, i)));
}

const batches = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 5 });
const crashes = fc.array(fc.tuple(fc.integer({ min: 0, max: 8 }), fc.constantFrom<StepOutcome>('dies', 'dies-after')), {
  maxLength: 6,
});

describe('exactly once', () => {
  test('every sample is emitted once and in order across failovers and crashes', async () => {
    await fc.assert(
      fc.property(requests, batches, crashes, async (sent, sizes, crashPoints) => {
        const storage = await run(sent, { batches: sizes, crashes: crashPoints });
        const output = emittedByCluster(storage);
        for (const name of SERIES) {
          const timesIn = (cluster: string): readonly number[] =>
            (output.get(cluster) ?? [])
              .filter((sample) => sample.startsWith(name))
              .map((sample) => Number(sample.slice(3)));
          for (const cluster of output.keys()) expect(timesIn(cluster)).toEqual(ascending(timesIn(cluster)));
          const unpaired = sent.filter(({ replica }) => replica === undefined).flatMap(({ samples }) => samples);
          const times = unpaired.filter(([series]) => series === name).map(([, at]) => at);
          // A store would keep those in order. Dedup may add one that was overtaken.
          expect(timesIn('')).toEqual(expect.arrayContaining([...ascending(times)]));
          expect(times).toEqual(expect.arrayContaining([...timesIn('')]));
        }
      }),
      { numRuns: testRuns(120) },
    );
  });

  test('outputs and elections are the same bytes regardless of batching and crashes', async () => {
    const lapses = new Lapses();
    await fc.assert(
      fc.property(requests, batches, crashes, async (sent, sizes, crashPoints) => {
        const baseline = await run(sent, { batches: [1000], crashes: [] });
        const withCrashes = await run(sent, { batches: sizes, crashes: crashPoints });
        expect(contents(withCrashes, TOPICS.elections)).toEqual(contents(baseline, TOPICS.elections));
        if (lapses.excuse(withCrashes, baseline)) return;
        expect(contents(withCrashes, TOPICS.deduped)).toEqual(contents(baseline, TOPICS.deduped));
      }),
      { numRuns: lapses.numRuns },
    );
    lapses.print();
  });

  test('the ledger has every sample once regardless of batching and crashes', async () => {
    const lapses = new Lapses();
    await fc.assert(
      fc.property(requests, batches, crashes, async (sent, sizes, crashPoints) => {
        const baseline = await run(sent, { batches: [1000], crashes: [] });
        const withCrashes = await run(sent, { batches: sizes, crashes: crashPoints });
        const rows = await ledgerOf(withCrashes);
        const samples = sent.reduce((sum, request) => sum + request.samples.length, 0);
        expect(sumOf(rows, 'samples')).toBe(samples);
        const { length: out } = [...emittedByCluster(withCrashes).values()].flat();
        expect(sumOf(rows, 'emitted')).toBe(out);
        const dropped = rows.flatMap((row) => Object.values(row.dropped)).reduce((sum, count) => sum + count, 0);
        expect(out - sumOf(rows, 'caughtUp') - sumOf(rows, 'filled') - sumOf(rows, 'markers') + dropped).toBe(samples);
        if (lapses.excuse(withCrashes, baseline)) return;
        expect(rows).toEqual(await ledgerOf(baseline));
      }),
      { numRuns: lapses.numRuns, endOnFailure: true },
    );
    lapses.print();
  });

  test('a takeover holds nothing back for a repeat that came just before a leap in time', async () => {
    const sent = (
      [
        [9, 'a', 9],
        [104, 'a', 104],
        [104, 'bb', 104],
        [104, 'a', 104],
        [113, 'a', 113],
        [113, 'a', 113, 's1'],
        [3713, 'a', -287],
        [3713, 'a', 3713],
      ] as const
    ).map(([at, replica, time, name = 's0']): TestRequest => ({ at, replica, samples: [[name, time]] }));
    const settings = {
      ...SETTINGS,
      elections: { ...SETTINGS.elections, idleTimeoutMs: 120_000, forgetAfterMs: 240_000 },
    };
    const dies = (crashAt: number, chunk: number): ConfiguredInstance => ({
      settings,
      crashAt,
      how: 'dies',
      chunk,
    });
    const takenOver = await runConfigured(sent, [1], [dies(8, 7), dies(1, 1)]);
    expect(contents(takenOver, TOPICS.deduped)).toEqual(contents(await runAgain(takenOver), TOPICS.deduped));
  });

  test('a replay gives the same result regardless of instance configurations and crashes', async () => {
    const instance = fc.record({
      settings: configured,
      crashAt: fc.integer({ min: 1, max: 12 }),
      how: fc.constantFrom<StepOutcome>('dies', 'dies-after', 'lives'),
      chunk: fc.integer({ min: 1, max: 30 }),
    });
    const someInstances = fc.array(instance, { minLength: 1, maxLength: 6 });
    const lapses = new Lapses();
    await fc.assert(
      fc.property(requests, batches, someInstances, async (sent, sizes, instances) => {
        const withCrashes = await runConfigured(sent, sizes, instances);
        const baseline = await runAgain(withCrashes);
        expect(contents(withCrashes, TOPICS.elections)).toEqual(contents(baseline, TOPICS.elections));
        if (lapses.excuse(withCrashes, baseline)) return;
        expect(contents(withCrashes, TOPICS.deduped)).toEqual(contents(baseline, TOPICS.deduped));
      }),
      { numRuns: lapses.numRuns },
    );
    lapses.print();
  });

  test('passing out-of-order samples keeps the output deterministic and free of repeats', async () => {
    const settings: DedupSettings = { ...SETTINGS, outOfOrder: { rule: 'pass', overrides: [] } };
    const lapses = new Lapses();
    await fc.assert(
      fc.property(requests, batches, crashes, async (sent, sizes, crashPoints) => {
        const baseline = await run(sent, { batches: [1000], crashes: [], settings });
        const withCrashes = await run(sent, { batches: sizes, crashes: crashPoints, settings });
        for (const samples of emittedByCluster(withCrashes).values())
          expect(new Set(samples).size).toBe(samples.length);
        if (lapses.excuse(withCrashes, baseline)) return;
        expect(contents(withCrashes, TOPICS.deduped)).toEqual(contents(baseline, TOPICS.deduped));
      }),
      { numRuns: lapses.numRuns },
    );
    lapses.print();
  });
});
