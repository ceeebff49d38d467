import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, test } from '@jest/globals';
import type { RecordBatch } from '@tandem/log';
import { sleep } from '@tandem/runtime/time';
import { VirtualClock } from '@tandem/testing';

import { CommitLoop } from '../../src/partition/commit-loop.ts';

/** Returns the positions that are committed if each of 11 reads brings a byte after 300 ms, and a commit takes 1.5 s. */
async function positionsWith(commitBytes: number): Promise<readonly number[]> {
  const clock = new VirtualClock(0);
  const stop = new AbortController();
  const { signal } = stop;
  const source = { topic: 't', partition: 0 };
  const positions: number[] = [];
  async function* read(): AsyncGenerator<RecordBatch> {
    for (let offset = 0; await sleep(300, signal, clock); offset++) {
      const records = [{ offset, timestampMs: 0, key: null, value: new Uint8Array(1), headers: {} }];
      if (offset < 11) yield { ...source, records, nextOffset: offset + 1, end: 11 };
    }
  }
  const commit = async (next: number): Promise<void> => {
    await sleep(1500, signal, clock);
    positions.push(next);
  };
  const ignore = (): undefined => undefined;
  const running = new CommitLoop({
    reader: { read },
    claim: { ...source, position: 0, signal, commit },
    settings: { commitIntervalMs: 100, commitBytes },
    clock,
    beat: undefined,
    onCommit: ignore,
    onCommitted: ignore,
    onLost: ignore,
  }).run({ process: ignore });
  while (clock.now() < 20_000) {
    clock.advance(100);
    await nextTurn();
  }
  stop.abort();
  await running;
  return positions;
}

test('a commit takes all that could be read during the one before', async () => {
  expect(await positionsWith(1000)).toEqual([1, 6, 11]);
});

test('a transaction that waits for the one before stays within commit_bytes', async () => {
  expect(await positionsWith(3)).toEqual([1, 4, 7, 10, 11]);
});
