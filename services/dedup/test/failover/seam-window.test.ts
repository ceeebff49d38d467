import { describe, expect, test } from '@jest/globals';
import { clusterRecord, HEADER, isSettings, settingsKey, settingsRecord } from '@tandem/records';

import type { DedupSettings } from '../../src/index.ts';
import { settingsDocument } from '../../src/settings/settings-document.ts';
import {
  createInstance,
  emittedByCluster,
  recordOf,
  runToEnd,
  SETTINGS,
  T0,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const FILLED: DedupSettings = { ...SETTINGS, fill: { enabled: true, up: 'leader' } };
const TARGET = '0123456789abcdef';

/** Returns a replica's record. Replica `b` always reports a target down. */
function scrape(replica: string, at: number): TestRecord {
  const record = recordOf({ at, replica, samples: [['x', at - 1]] });
  return replica === 'b' ? { ...record, headers: { ...record.headers, [HEADER.downTargets]: TARGET } } : record;
}

function settingsAt(at: number, settings: DedupSettings): TestRecord {
  const timestampMs = T0 + at * 1000;
  const offered = { instance: 'x', readAtMs: timestampMs, ...settingsDocument(settings) };
  const pending = { outcome: null, sourcePartition: null, fromOffset: null };
  return { timestampMs, key: settingsKey(), ...settingsRecord.encode({ ...offered, ...pending }) };
}

/** Fails over from `a` to `b` after a minute. Returns the times of the election and the first fill, in seconds. */
async function run(changed: DedupSettings): Promise<readonly [elected: number, filled: number | undefined]> {
  const steps = Array.from({ length: 24 }, (_, i) => i * 15);
  const records = [
    ...steps.filter((at) => at <= 60).map((at) => scrape('a', at)),
    ...steps.flatMap((at) => [scrape('b', at + 3), scrape('c', at + 6)]),
    settingsAt(100, changed),
  ].toSorted((one, other) => one.timestampMs - other.timestampMs);
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, records);
  const log = new SimulatedLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings: FILLED }), log);
  const states = storage.records(TOPICS.clusters).flatMap((record) => {
    const decoded = isSettings(record.headers) ? undefined : clusterRecord.decode(record);
    return decoded?.ok === true && decoded.value.epoch === 2 ? [decoded.value] : [];
  });
  const seconds = (ms: number): number => (ms - T0) / 1000;
  const open = states.flatMap(({ fills }) => fills).find(({ kind }) => kind === 'open');
  return [seconds(states[0]?.electedAtMs ?? NaN), open && seconds(open.atMs)];
}

describe('a seam that is open while the seam window changes', () => {
  test.each([20_000, 120_000, 250_000])(
    'C6: blocks fills for the window active at its election (new window: %i ms)',
    async (seamWindowMs) => {
      const [elected, filled] = await run({ ...FILLED, seamWindowMs });
      expect(elected).toBeLessThan(100);
      expect(filled).toBeGreaterThanOrEqual(elected + 120);
      expect(filled).toBeLessThanOrEqual(elected + 120 + 15);
    },
  );
});

describe('a seam that expires because another cluster advances the clock', () => {
  const ofBoth = (at: number): TestRequest['samples'] => [
    ['x', at],
    ['only-a', at],
  ];
  /**
   * `b` is elected at 74 s with a 20 s seam window. Another cluster moves the clock to 95 s before b's record at 92 s.
   */
  const records: readonly TestRequest[] = [
    ...[0, 10, 20, 30, 40].map((at): TestRequest => ({ at: at + 1, replica: 'a', samples: ofBoth(at) })),
    ...[3, 13, 23, 33, 43, 53, 63, 73, 83].map((at): TestRequest => ({
      at: at + 1,
      replica: 'b',
      samples: [['x', at]],
    })),
  ].toSorted((one, other) => one.at - other.at);
  const backwards: readonly TestRequest[] = [
    { at: 95, replica: 'y', cluster: 'd', samples: [['x', 95]] },
    { at: 92, replica: 'b', samples: [['x', 85]] },
    { at: 104, replica: 'b', samples: [['x', 103]] },
  ];

  test.each([[[]], [[3]], [[9]], [[14]], [[3, 4]]])(
    'E9: closes at its next record regardless of crashes (%j)',
    async (crashPoints: readonly number[]) => {
      const storage = new SimulatedStorage();
      storage.append(TOPICS.samples, 0, [...records, ...backwards].map(recordOf));
      const settings = { ...SETTINGS, seamWindowMs: 20_000, commitBytes: 100 };
      const instances = [
        ...crashPoints.map((at): ClientOptions => ({ stepOutcome: (n) => (n === at ? 'dies-after' : 'lives') })),
        {},
      ];
      for (const instance of instances) {
        const log = new SimulatedLog(storage, { ...instance, batchRecords: () => 2 });
        await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
      }
      expect(emittedByCluster(storage).get('t/c')?.slice(-3)).toEqual(['x@85', 'only-a@50', 'x@103']);
    },
  );
});
