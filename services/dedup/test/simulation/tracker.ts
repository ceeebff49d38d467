// The plain HA tracker beside which each world is judged. It has Tandem's elections, and forwards on arrival.
import { type Delivered, keptOf, type PairRun } from '@tandem/testing';

import type { Stream } from './promises.ts';

/** Of the samples that arrived after a newer one of the same sender, how many there were and how many came out. */
export interface Overtaken {
  readonly samples: number;
  readonly kept: number;
}

/** Returns what a store keeps behind the tracker. */
export function trackerStreamOf(runs: readonly PairRun[]): Stream {
  return new Map(
    runs
      .flatMap(({ series }) => series)
      .map(({ name, delivered }) => [
        name,
        forwardedOf(delivered).map((sample) => ({ ...sample, outOfOrder: false, decidedMs: sample.arrivedMs })),
      ]),
  );
}

/** The tracker's store refuses every overtaken sample. One counts as kept if the output has it in order, or a stand-in. */
export function overtakenOf(runs: readonly PairRun[]): Overtaken {
  const all = runs.flatMap(({ series, untilMs }) =>
    series.flatMap(({ delivered, stored, intervalMs }) => {
      const forwarded = forwardedOf(delivered);
      const forwardedMs = new Set(forwarded.map(({ timestampMs }) => timestampMs));
      const isOvertaken = ({ isElected, replica, timestampMs, arrivedMs }: Delivered): boolean =>
        isElected &&
        arrivedMs <= untilMs &&
        !forwardedMs.has(timestampMs) &&
        forwarded.find((other) => other.timestampMs > timestampMs)?.replica === replica;
      const inOrder = keptOf(stored, ({ storedMs }) => storedMs);
      const overtakenMs = new Set(delivered.filter(isOvertaken).map(({ timestampMs }) => timestampMs));
      return Array.from(overtakenMs, (atMs) =>
        inOrder.some(({ timestampMs }) => Math.abs(timestampMs - atMs) <= intervalMs / 2),
      );
    }),
  );
  return { samples: all.length, kept: all.filter(Boolean).length };
}

function forwardedOf(delivered: readonly Delivered[]): readonly Delivered[] {
  return keptOf(
    delivered.filter(({ isElected }) => isElected),
    ({ arrivedMs }) => arrivedMs,
  );
}
