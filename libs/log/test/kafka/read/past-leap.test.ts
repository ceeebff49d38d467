import { expect, test } from '@jest/globals';

import { MemoryLog, MemoryLogStorage } from '../../../fake/index.ts';
import { offsetPastLeap } from '../../../src/kafka/read/past-leap.ts';

const SOURCE = { topic: 'kept', partition: 0 };
const START_MS = 1_700_000_000_000;

/** Returns the seconds of records that come every 10 s, on a clock that is off by some. */
function run(from: number, until: number, off = 0): number[] {
  return Array.from({ length: (until - from) / 10 }, (_, i) => from + 10 * i + off);
}

/** Like Kafka, the log in memory answers with the first record that has the time, whatever follows. */
async function lookUp(times: readonly number[], seconds: number): Promise<number> {
  let nowMs = 0;
  const log = new MemoryLog(new MemoryLogStorage(() => nowMs));
  await log.createTopics([{ name: SOURCE.topic, partitions: 1, policy: 'delete', maxRecordBytes: 100 }]);
  for (const time of times) {
    nowMs = START_MS + time * 1000;
    await log.append([{ ...SOURCE, key: null, value: null }]);
  }
  const timeMs = START_MS + seconds * 1000;
  const offset = await log.offsetAt(SOURCE.topic, 0, timeMs);
  const found = { offset, timestampMs: START_MS + (times[offset] ?? NaN) * 1000 };
  return offsetPastLeap(log, SOURCE, { found, timeMs, end: times.length });
}

const AHEAD = [...run(0, 100), ...run(100, 200, 86_400), ...run(200, 1000)];

test.each([
  ['after the clock was put right', AHEAD, 555, 56],
  ['just after that', AHEAD, 205, 21],
  ['after the last record', AHEAD, 5000, 100],
  ['while it was ahead', AHEAD, 150, 10],
  ['before it was ahead', AHEAD, 45, 5],
  ['while it still is ahead', AHEAD.slice(0, 20), 150, 10],
  ['that the wrong clock skipped long ago', [...run(0, 100), ...run(100, 130, 600), ...run(130, 3000)], 400, 40],
  ['in a pause', [...run(0, 100), ...run(500, 900)], 300, 10],
  ['in a pause before the clock was behind', [...run(0, 100), ...run(500, 600), ...run(600, 900, -3600)], 300, 10],
])('a look-up finds a time %s', async (_, times, seconds, offset) => {
  expect(await lookUp(times, seconds)).toBe(offset);
});
