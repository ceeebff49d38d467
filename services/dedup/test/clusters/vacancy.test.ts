import { describe, expect, test } from '@jest/globals';
import { clusterRecord } from '@tandem/records';

import {
  createInstance,
  emittedByCluster,
  recordOf,
  runToEnd,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

const settings = { ...SETTINGS, commitBytes: 400, elections: { ...SETTINGS.elections, idleTimeoutMs: 60_000 } };

/** Replica a dies at 50 s and b takes over. After 100 s only another cluster sends. */
function silenced(): readonly TestRequest[] {
  const scrape = (replica: string, at: number): TestRequest => ({ at: at + 1, replica, samples: [['s', at]] });
  const pair = Array.from({ length: 10 }, (_, i) => [
    ...(i < 5 ? [scrape('a', i * 10)] : []),
    scrape('b', i * 10 + 3),
  ]).flat();
  const others = [200, 210].map((at): TestRequest => ({ at, replica: 'x', cluster: 'd', samples: [['s', at]] }));
  return [...pair, ...others];
}

/** Processes the requests with one instance after another. */
async function runInstances(
  sent: readonly TestRequest[],
  instances: readonly ClientOptions[],
): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, sent.map(recordOf));
  for (const instance of instances) {
    const log = new SimulatedLog(storage, instance);
    const ended = await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
    expect(ended || log.dead).toBe(true);
  }
  return storage;
}

/** Returns the cluster's latest stored state. */
function stored(storage: SimulatedStorage, cluster: string) {
  const records = storage.records(TOPICS.clusters).flatMap((record) => {
    const decoded = clusterRecord.decode(record);
    return decoded.ok && decoded.value.cluster === cluster ? [decoded.value] : [];
  });
  return records.at(-1);
}

test('replicas seen before a cluster gets a slot are not stored', async () => {
  const early: TestRequest = { at: 0, replica: 'z', samples: [] };
  const first: TestRequest = { at: 1, replica: 'a', samples: [['s', 1]] };
  const storage = await runInstances([early, first], [{}]);
  expect(stored(storage, 'c')?.replicas.map(({ replica }) => replica)).toEqual(['a']);
});

describe('a cluster that turns vacant before its catch-up finishes', () => {
  const expected = [0, 10, 20, 30, 40, 53, 63, 73, 83, 93].map((at) => `s@${at}`);

  test('emits all its samples', async () => {
    const storage = await runInstances(silenced(), [{ batchRecords: () => 100 }]);
    expect(emittedByCluster(storage).get('t/c')).toEqual(expected);
    expect(stored(storage, 'c')).toMatchObject({ replica: null });
  });

  test('has the same result regardless of crashes', async () => {
    for (let atStep = 0; atStep < 8; atStep++) {
      const crashing: ClientOptions = { stepOutcome: (n) => (n === atStep ? 'dies-after' : 'lives') };
      const storage = await runInstances(silenced(), [crashing, crashing, {}]);
      expect(emittedByCluster(storage).get('t/c')).toEqual(expected);
      expect(stored(storage, 'c')).toMatchObject({ replica: null });
    }
  });
});
