// Each replica scrapes a process of its own under the same labels, as with `localhost:9090`.
import { expect, test } from '@jest/globals';

import { play } from '../play/play.ts';
import { named, widestGap } from '../play/queries.ts';
import type { Line, Loop, Replica } from '../play/senders.ts';
import { background } from '../play/shapes.ts';
import { T0 } from '../support/pipeline.ts';

/** Its counter has the same values on both replicas, so only the time at which it started can tell two processes apart. */
function processLoop(startedAt: (replica: Replica, at: number) => number, isMissed = (_at: number) => false): Loop {
  const linesOf = (replica: Replica, at: number): readonly Line[] => [
    ['process_cpu_seconds_total', {}, Math.round(1000 + at)],
    ['process_start_time_seconds', {}, T0 / 1000 + startedAt(replica, at)],
    // It looks like a time, and the replicas happen to read it in different phases.
    ['process_virtual_memory_bytes', {}, replica === 'a' ? 1.2e9 : 1.3e9],
  ];
  return {
    labels: { job: 'self', instance: 'localhost:9090' },
    every: 15,
    phases: { a: 1, b: 9 },
    shows: (replica, at) => (replica === 'a' && isMissed(at) ? 'skipped' : linesOf(replica, at)),
  };
}

const FAULTS = [
  { fault: 'misses two scrapes', isMissed: (at: number) => at > 120 && at < 150 },
  { fault: 'restarts', stops: { a: [120, 145] } as const },
];

test.each(FAULTS)('another process fills no hole when the elected replica $fault', async ({ isMissed, stops = {} }) => {
  const loop = processLoop((replica) => (replica === 'a' ? -20 : -9), isMissed);
  const { stored, sent } = await play({ seconds: 300, loops: [...background(), loop], stops });
  const times = (all: typeof stored): readonly number[] => named(all, 'process_cpu_seconds_total').map(({ at }) => at);
  expect(times(stored)).toEqual(times(sent.a));
});

test.each(FAULTS)('the same process is filled when the elected replica $fault', async ({ isMissed, stops = {} }) => {
  const loop = processLoop(() => -20, isMissed);
  const { stored } = await play({ seconds: 300, loops: [...background(), loop], stops });
  expect(widestGap(named(stored, 'process_cpu_seconds_total'))).toBeLessThanOrEqual(23);
});

test.each(FAULTS)('so is its successor, when the elected replica $fault', async ({ isMissed, stops = {} }) => {
  const loop = processLoop((_, at) => (at < 110 ? -20 : 110), isMissed);
  const { stored } = await play({ seconds: 300, loops: [...background(), loop], stops });
  expect(widestGap(named(stored, 'process_cpu_seconds_total'))).toBeLessThanOrEqual(23);
});

test.each([13.6, 5, 11])('without a start time, a reset that only one replica saw tells it (phase %d)', async (b) => {
  const secondsOf = (replica: Replica, at: number): number => (replica === 'a' && at > 60 ? at - 20 : at + 55);
  const loop: Loop = {
    labels: { job: 'self', instance: 'localhost:9090' },
    every: 15,
    phases: { a: 13.8, b },
    shows: (replica, at) =>
      replica === 'a' && at > 60 && at < 85 ? 'skipped' : [['cpu_total', {}, Math.round(secondsOf(replica, at))]],
  };
  const { stored, sent } = await play({ seconds: 300, loops: [...background(), loop], stops: { a: [116, 140] } });
  const later = (all: typeof stored): readonly number[] =>
    named(all, 'cpu_total').flatMap(({ at }) => (at > 100 ? at : []));
  expect(later(stored)).toEqual(later(sent.a));
});
