import { afterEach, describe, expect, test } from '@jest/globals';

import { SHARDS, type SpreadHarness, startHarness, stopHarnesses, toAllShards } from './spread-harness.ts';

afterEach(stopHarnesses);

/** Returns the same `up` for each shard, which stands for that of its own targets. */
function scrapeOf(replica: string, at: number): ReturnType<typeof toAllShards> {
  return toAllShards(replica, at).map((request) => ({ ...request, samples: [['up', at]] }));
}

/** Sends from each replica every 5 s, `b` two seconds after `a`. Heartbeats follow a second later. */
async function run(harness: SpreadHarness, fromS: number, untilS: number, replicas: readonly string[]): Promise<void> {
  for (let at = fromS; at < untilS; at += 5) {
    for (const [i, replica] of ['a', 'b'].entries()) {
      if (!replicas.includes(replica)) continue;
      harness.send(...scrapeOf(replica, at + 2 * i));
      harness.heartbeat({ at: at + 2 * i + 1, replica, span: spanAt(at + 2 * i) });
    }
    await harness.settle();
  }
}

function spanAt(at: number): { readonly minTimestampMs: number; readonly maxTimestampMs: number } {
  const ms = 1_700_000_000_000 + at * 1000;
  return { minTimestampMs: ms, maxTimestampMs: ms };
}

const secondsOf = (emitted: readonly string[]): readonly number[] => emitted.map((each) => Number(each.split('@')[1]));

describe('a spread cluster’s elected replica that restarts within the failover timeout', () => {
  test('stays elected, and no shard has a gap', async () => {
    const harness = await startHarness();
    await run(harness, 0, 200, ['a', 'b']);
    await run(harness, 200, 220, ['b']);
    await run(harness, 220, 260, ['a', 'b']);
    expect(harness.elections.map(({ replica, reason }) => `${replica} ${reason}`)).toEqual(['a first-seen']);
    for (const shard of SHARDS) {
      const seconds = secondsOf(harness.emitted(shard));
      const gaps = seconds.slice(1).map((at, i) => at - (seconds[i] ?? 0));
      expect(Math.max(...gaps)).toBe(7);
      expect(Math.min(...gaps)).toBeGreaterThanOrEqual(2.5);
    }
  });

  test('resumes if the standby has the same hole', async () => {
    const harness = await startHarness();
    await run(harness, 0, 200, ['a', 'b']);
    for (const replica of ['b', 'a']) harness.send(...scrapeOf(replica, 220));
    harness.heartbeat({ at: 221, replica: 'b', span: spanAt(220) }, { at: 221, replica: 'a', span: spanAt(220) });
    harness.send(...scrapeOf('a', 225), ...scrapeOf('a', 230));
    await harness.settle();
    for (const shard of SHARDS) expect(secondsOf(harness.emitted(shard)).slice(-4)).toEqual([195, 220, 225, 230]);
    expect(harness.elections).toHaveLength(1);
  });

  test('has its hole filled across a takeover', async () => {
    const harness = await startHarness();
    await run(harness, 0, 200, ['a', 'b']);
    await run(harness, 200, 220, ['b']);
    await harness.start();
    await run(harness, 220, 230, ['a', 'b']);
    expect(harness.elections).toHaveLength(1);
    for (const shard of SHARDS) {
      expect(secondsOf(harness.emitted(shard)).slice(-7)).toEqual([195, 202, 207, 212, 217, 220, 225]);
    }
  });
});
