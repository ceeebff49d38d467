import { describe, expect, test } from '@jest/globals';

import { createInstance, emitted, recordOf, runToEnd, T0, type TestRequest, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

/** Any sender can produce these records, so they must not stall the partition for other senders. */

async function runDedup(sent: readonly TestRequest[]): Promise<SimulatedStorage> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, sent.map(recordOf));
  const log = new SimulatedLog(storage);
  expect(await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases() }), log)).toBe(true);
  return storage;
}

describe('a partition keeps processing', () => {
  test.each([-(2 ** 52) + 1, 2 ** 52 - 1])('after a sample with timestamp %d', async (timestampMs) => {
    const odd: TestRequest = { at: 0, replica: 'a', cluster: 'odd', samples: [['x', (timestampMs - T0) / 1000]] };
    const storage = await runDedup([
      odd,
      { ...odd, at: 1, samples: [['x', 1]] },
      { at: 2, replica: 'a', samples: [['y', 2]] },
    ]);
    expect(emitted(storage)).toContain('y@2');
  });

  test('after a record whose timestamps are out of range', async () => {
    const odd: TestRequest = { at: 0, replica: 'a', cluster: 'odd', samples: [['x', -(2 ** 53) / 1000]] };
    const storage = await runDedup([odd, { at: 2, replica: 'a', samples: [['y', 2]] }]);
    expect(emitted(storage)).toEqual(['y@2']);
    expect(storage.records(TOPICS.rejects)).toHaveLength(1);
  });

  test('after hundreds of long replica names, whose tallies span several records', async () => {
    const many = Array.from({ length: 300 }, (_, i): TestRequest => {
      return { at: 0, replica: `${i}-${'r'.repeat(2000)}`, cluster: 'c'.repeat(2000), samples: [['x', 1]] };
    });
    const storage = await runDedup([...many, { at: 2, replica: 'a', samples: [['y', 2]] }]);
    expect(emitted(storage)).toContain('y@2');
    const sizes = storage.records(TOPICS.tallies).map(({ value }) => value?.length ?? 0);
    expect(Math.max(...sizes)).toBeLessThan(200_000);
  });
});
