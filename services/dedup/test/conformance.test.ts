import { describe, expect, test } from '@jest/globals';

import { createInstance, emitted, recordOf, runToEnd, type TestRequest, TOPICS } from './support/pipeline.ts';
import { ScriptedLeases } from './support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type StepOutcome } from './support/simulated-log.ts';

/** These of the HA tracker's test cases need the whole service. */

const request = (replica: string, at: number, seconds = at): TestRequest => ({
  at,
  replica,
  samples: [['x', seconds]],
});

/** Runs instances in turn, crashing each at the given step, until everything is committed. */
async function run(
  storage: SimulatedStorage,
  crashes: readonly (readonly [number, StepOutcome])[] = [],
): Promise<void> {
  for (let instance = 0, ended = false; !ended; instance++) {
    const [crashAt = Infinity, how = 'lives'] = crashes[instance] ?? [];
    const log = new SimulatedLog(storage, {
      batchRecords: () => 1,
      stepOutcome: (n) => (n === crashAt ? how : 'lives'),
    });
    ended = await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases() }), log);
  }
}

function storageOf(sent: readonly TestRequest[]): SimulatedStorage {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, sent.map(recordOf));
  return storage;
}

/** The elected replica dies after 30 s. The standby scrapes half an interval later and keeps running. */
const FAILOVER: readonly TestRequest[] = [
  ...[0, 10, 20, 30].map((at) => request('a', at)),
  ...[5, 15, 25, 35, 45, 55, 65, 75].map((at) => request('b', at)),
].sort((x, y) => x.at - y.at);

const WHOLE = ['x@0', 'x@10', 'x@20', 'x@30', 'x@35', 'x@45', 'x@55', 'x@65', 'x@75'];

describe('conformance with the HA tracker, end to end', () => {
  test('replaying the log from the start gives the same output', async () => {
    const once = storageOf(FAILOVER);
    await run(once);
    expect(emitted(once)).toEqual(WHOLE);
    for (let again = 0; again < 2; again++) {
      const storage = storageOf(FAILOVER);
      await run(storage);
      expect(emitted(storage)).toEqual(emitted(once));
    }
  });

  test('drops late retries of older batches', async () => {
    const storage = storageOf([
      request('a', 0),
      request('a', 10),
      request('a', 20),
      request('a', 21, 10),
      request('a', 22, 0),
      request('a', 30),
    ]);
    await run(storage);
    expect(emitted(storage)).toEqual(['x@0', 'x@10', 'x@20', 'x@30']);
  });

  test.each(['dies', 'dies-after'] as const)(
    'a crash (%s) at any step of a catch-up loses and repeats nothing',
    async (stepOutcome) => {
      for (let commit = 0; commit < 14; commit++) {
        const storage = storageOf(FAILOVER);
        await run(storage, [
          [commit, stepOutcome],
          [1, stepOutcome],
        ]);
        expect(emitted(storage)).toEqual(WHOLE);
      }
    },
  );
});
