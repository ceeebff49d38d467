import { describe, expect, test } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import { barrierRecord } from '@tandem/records';
import * as fc from 'fast-check';

import { bytesByKey } from '../simulation/output.ts';
import { TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage } from '../support/simulated-log.ts';
import { partitionOfShard, PARTITIONS, SpreadHarness } from './spread-harness.ts';

const SHARDS = [0, 1, 2, 3] as const;
const INTERVAL_S = 5;

/** The events of one scrape interval. */
interface Step {
  /** Whether the interval's heartbeats reach the log. */
  readonly heartbeats: boolean;
  /** Whether dedup catches up before the next interval. */
  readonly settles: boolean;
  /** Whether the instance is killed and replaced. */
  readonly killed: boolean;
}

interface Run {
  readonly steps: readonly Step[];
  /** The interval in which replica a dies. */
  readonly diesAt: number;
}

const step = fc.record({
  heartbeats: fc.boolean(),
  settles: fc.boolean(),
  killed: fc.boolean(),
});
const run: fc.Arbitrary<Run> = fc.record({
  steps: fc.array(step, { minLength: 24, maxLength: 32 }),
  diesAt: fc.integer({ min: 1, max: 10 }),
});

/** Plays a run in which replica b stays alive throughout. */
async function play(harness: SpreadHarness, { steps, diesAt }: Run): Promise<void> {
  await harness.start();
  for (const [index, { heartbeats, settles, killed }] of steps.entries()) {
    const at = index * INTERVAL_S;
    const alive = index < diesAt ? ['a', 'b'] : ['b'];
    for (const replica of alive) {
      harness.send(...SHARDS.map((shard) => ({ at, replica, shard, samples: [[`s${shard}`, at] as const] })));
      if (heartbeats) harness.heartbeat({ at: at + 1, replica });
    }
    if (killed) await harness.start();
    else if (settles) await harness.settle();
  }
  // These heartbeats run past the failover timeout, so every shard sees the failover.
  for (let more = 0; more < 16; more++) harness.heartbeat({ at: (steps.length + more) * INTERVAL_S, replica: 'b' });
  await harness.settle();
}

/** Replays `samples` without heartbeats. No election is needed, because the barriers are already in the log. */
async function replayOf(storage: SimulatedStorage): Promise<SpreadHarness> {
  const harness = new SpreadHarness();
  for (let partition = 0; partition < PARTITIONS; partition++) {
    for (const { offset, ...record } of storage.records(TOPICS.samples, partition)) {
      const hole = offset - harness.storage.end(TOPICS.samples, partition);
      harness.storage.append(TOPICS.samples, partition, [record], hole);
    }
  }
  await harness.start();
  return harness;
}

/** Returns the shards' output without watermarks. */
function outputOf(storage: SimulatedStorage): ReadonlyMap<string, readonly string[]> {
  const found = bytesByKey(storage, TOPICS.deduped);
  return new Map([...found].filter(([key]) => key.startsWith('t/c/')));
}

describe('a spread cluster under crashes and delays', () => {
  test('emits every scrape once and in order, with the same epochs in all shards', async () => {
    const played = fc.property(run, async (each) => {
      const harness = new SpreadHarness();
      try {
        await play(harness, each);
        const all = each.steps.map((_, index) => index * INTERVAL_S);
        for (const shard of SHARDS) expect(harness.emitted(shard)).toEqual(all.map((at) => `s${shard}@${at}`));
        const epochs = harness.elections.map(({ epoch, replica }) => `${epoch} ${replica}`);
        for (const shard of SHARDS) {
          expect(harness.barriers(shard).map(({ epoch, replica }) => `${epoch} ${replica}`)).toEqual(epochs);
        }
      } finally {
        await harness.stop();
      }
    });
    await fc.assert(played, { numRuns: testRuns(10), endOnFailure: true });
  });

  test('emits the same bytes when its log is replayed', async () => {
    const replayed = fc.property(run, async (each) => {
      const harness = new SpreadHarness();
      try {
        await play(harness, each);
        const again = await replayOf(harness.storage);
        await again.stop();
        expect(outputOf(again.storage)).toEqual(outputOf(harness.storage));
      } finally {
        await harness.stop();
      }
    });
    await fc.assert(replayed, { numRuns: testRuns(6), endOnFailure: true });
  });

  test('has barriers in every shard’s partition', async () => {
    const harness = new SpreadHarness();
    await play(harness, {
      steps: Array.from({ length: 24 }, () => ({ heartbeats: true, settles: true, killed: false })),
      diesAt: 3,
    });
    for (const shard of SHARDS) {
      const { storage } = harness;
      const found = storage
        .records(TOPICS.samples, partitionOfShard(shard))
        .filter(({ headers }) => barrierRecord.is(headers));
      expect(found.length).toBeGreaterThanOrEqual(2);
    }
    await harness.stop();
  });
});
