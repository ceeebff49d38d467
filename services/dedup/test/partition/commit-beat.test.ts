import { setImmediate as nextTurn } from 'node:timers/promises';

import { describe, expect, it } from '@jest/globals';
import type { RecordBatch } from '@tandem/log';
import { VirtualClock } from '@tandem/testing';

import { CommitBeat } from '../../src/partition/commit-beat.ts';
import { CommitLoop } from '../../src/partition/commit-loop.ts';
import { dedupSection, dedupSettings } from '../../src/settings/section.ts';

/** Runs commit loops that share a beat, and hands them one record per batch. */
function rig(config: object = {}) {
  const environment = { prefix: '', spread: [], maxDecodedBytes: 1, maxRecordBytes: 1 };
  const settings = dedupSettings(dedupSection.parse(config), environment);
  const clock = new VirtualClock(0);
  const beat = new CommitBeat(settings, clock);
  const commitsMs: number[] = [];
  const waitsMs: number[] = [];
  const stop = new AbortController();
  const partitions = [0, 1].map((partition) => {
    const batches: RecordBatch[] = [];
    let committed = 0;
    let wake = (): void => undefined;
    stop.signal.addEventListener('abort', () => wake());
    async function* read(): AsyncGenerator<RecordBatch> {
      for (let at = 0; !stop.signal.aborted;) {
        const batch = batches[at];
        if (batch === undefined) await new Promise<void>((resolve) => (wake = resolve));
        else yield (at++, batch);
      }
    }
    const commit = (next: number): Promise<void> => {
      commitsMs.push(clock.now());
      for (const { records } of batches.slice(committed, (committed = next)))
        waitsMs.push(clock.now() - (records[0]?.timestampMs ?? NaN));
      return Promise.resolve();
    };
    const claim = { topic: 't', partition, position: 0, signal: stop.signal, commit };
    const ignore = (): undefined => undefined;
    const callbacks = { onCommit: ignore, onCommitted: ignore, onLost: ignore };
    const running = new CommitLoop({ reader: { read }, claim, settings, clock, beat, ...callbacks }).run({
      process: ignore,
    });
    const append = (value: Uint8Array, backlog: number): void => {
      const offset = batches.length;
      const records = [{ offset, timestampMs: clock.now(), key: null, value, headers: {} }];
      batches.push({ topic: 't', partition, records, nextOffset: offset + 1, end: offset + 1 + backlog });
      wake();
    };
    return { append, running };
  });
  return {
    /** Sends to the partitions in turn, and returns the times of the commits and the records' waits. */
    async send({ count = 1, everyMs = 50, bytes = 1, backlog = 0 }) {
      const value = new Uint8Array(bytes);
      for (let i = 0; i < count; i++) {
        partitions[i % 2]?.append(value, backlog);
        for (let ms = 0; ms < everyMs; ms += 50) {
          await nextTurn();
          clock.advance(50);
        }
      }
      return { commitsMs: commitsMs.splice(0), waitsMs: waitsMs.splice(0) };
    },
    async end() {
      stop.abort();
      await Promise.all(partitions.map(({ running }) => running));
    },
  };
}

describe('the beat of commits', () => {
  it('makes partitions commit together twice a second under a steady load, and ends with their claims', async () => {
    const loops = rig();
    await loops.send({ count: 200 });
    const { commitsMs, waitsMs } = await loops.send({ count: 40 });
    const [firstMs = 0] = commitsMs;
    expect(commitsMs.map((ms) => ms - firstMs)).toEqual([0, 0, 500, 500, 1000, 1000, 1500, 1500]);
    expect(Math.max(...waitsMs)).toBeLessThanOrEqual(500);
    await loops.end();
  });

  it.each([
    ['a burst', {}, { count: 20 }],
    ['a request in each second', {}, { count: 40, everyMs: 1000 }],
    ['a backlog', {}, { count: 100, backlog: 1 }],
    ['a high rate', {}, { count: 100, bytes: 3_000_000 }],
    ['a chosen commit_interval', { commit_interval: '50ms' }, { count: 100 }],
    ['a commit_spacing of 0s', { commit_spacing: '0s' }, { count: 100 }],
  ])('adds no wait with %s', async (_, config, load) => {
    const loops = rig(config);
    await loops.send(load);
    const { waitsMs } = await loops.send(load);
    expect(waitsMs.length).toBeGreaterThanOrEqual(load.count - 4);
    expect(Math.max(...waitsMs)).toBeLessThanOrEqual(100);
    await loops.end();
  });
});
