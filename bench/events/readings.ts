import { INTERVAL_MS } from './pod.ts';
import type { Usage } from './supervisor.ts';

export interface Reading extends Usage {
  readonly atMs: number;
  readonly oldestPodMs: number;
  readonly neighbourMs: number;
  readonly senderWaitMs: number;
}

/** What a program's readings in one event come to. The three ages are the highest ones. */
export interface Figures extends Pick<Reading, 'oldestPodMs' | 'neighbourMs' | 'senderWaitMs' | 'deaths'> {
  readonly startMemoryBytes: number;
  readonly peakMemoryBytes: number;
  /** The mean over the time in which the program ran. */
  readonly cores: number;
  /** The mean over its busiest scrape interval. */
  readonly peakCores: number;
  /** From the start of the event until the store stayed current. It is undefined if the store ended behind. */
  readonly currentAfterMs: number | undefined;
}

/**
 * @param dueMs the planned end. Later readings count for the mean only while this program's own store is behind.
 * @param currentMs the age of the oldest pod up to which the store is current
 */
export function figuresOf(readings: readonly Reading[], dueMs: number, currentMs: number): Figures {
  const [first] = readings;
  const last = readings.at(-1);
  if (first === undefined || last === undefined) throw new RangeError('an event has no readings');
  const highest = (name: keyof Reading): number => readings.reduce((most, one) => Math.max(most, one[name]), 0);
  const behindUntilMs = (readings.findLast(({ oldestPodMs }) => oldestPodMs > currentMs) ?? first).atMs;
  const cores = meanCores(readings.filter(({ atMs }) => atMs <= Math.max(dueMs, behindUntilMs)));
  return {
    startMemoryBytes: first.memoryBytes,
    peakMemoryBytes: highest('memoryBytes'),
    cores,
    peakCores: peakCores(readings) ?? cores,
    deaths: last.deaths - first.deaths,
    oldestPodMs: highest('oldestPodMs'),
    neighbourMs: highest('neighbourMs'),
    senderWaitMs: highest('senderWaitMs'),
    currentAfterMs: last.oldestPodMs > currentMs ? undefined : behindUntilMs - first.atMs,
  };
}

function meanCores(readings: readonly Reading[]): number {
  let cpuSeconds = 0;
  let runningMs = 0;
  for (const [index, reading] of readings.entries()) {
    const before = readings[index - 1] ?? reading;
    cpuSeconds += reading.cpuSeconds - before.cpuSeconds;
    if (reading.memoryBytes > 0) runningMs += reading.atMs - before.atMs;
  }
  return (1000 * cpuSeconds) / runningMs;
}

function peakCores(readings: readonly Reading[]): number | undefined {
  const means = readings.flatMap((from) => {
    const to = readings.find(({ atMs }) => atMs >= from.atMs + INTERVAL_MS);
    return to === undefined ? [] : (1000 * (to.cpuSeconds - from.cpuSeconds)) / (to.atMs - from.atMs);
  });
  return means.length === 0 ? undefined : Math.max(...means);
}
