import type { DedupedHeaders } from '@tandem/records';

import type { TracedSample } from '../../data/traced-samples.ts';
import type { Delivery } from '../../servers/flaky-receiver.ts';
import type { Findings } from '../findings.ts';
import type { BodyRecord } from './contents.ts';

interface DeliverySummary {
  /** The number of times a partition went back to an earlier record. */
  readonly rewinds: number;
}

interface Indexed {
  readonly partition: number;
  readonly index: number;
  readonly text: string;
}

/**
 * Checks that every record of `deduped` arrived intact, and first arrived only after all earlier records of its
 * partition. A series can then go back only when whole requests are resent.
 */
export function auditDelivery(
  deliveries: readonly Delivery[],
  deduped: readonly BodyRecord<DedupedHeaders>[],
  findings: Findings,
): DeliverySummary {
  const byFirst = indexOf(deduped);
  const next = new Map<number, number>();
  const last = new Map<number, number>();
  let rewinds = 0;
  for (const { samples } of deliveries) {
    const record = byFirst.get(keyOf(samples[0]));
    if (record?.text !== textOf(samples)) {
      findings.add('delivery differs from deduped', keyOf(samples[0]));
      continue;
    }
    const { partition, index } = record;
    const wanted = next.get(partition) ?? 0;
    if (index > wanted) findings.add('delivered out of order', `${keyOf(samples[0])}, partition ${partition}`);
    if (index < (last.get(partition) ?? 0)) rewinds++;
    last.set(partition, index);
    next.set(partition, Math.max(wanted, index + 1));
  }
  for (const [first, { partition, index }] of byFirst) {
    if (index >= (next.get(partition) ?? 0)) findings.add('never delivered', `${first}, partition ${partition}`);
  }
  return { rewinds };
}

/**
 * Returns the longest period of sending that was repeated. The records at both ends are excluded, because they may
 * have been in flight or retried while a commit hung.
 */
export function longestRepeatMs(
  deliveries: readonly Delivery[],
  deduped: readonly BodyRecord<DedupedHeaders>[],
): number {
  const byFirst = indexOf(deduped);
  const arrivals = new Map<number, number[]>();
  let longestMs = 0;
  for (const { samples, atMs = 0 } of deliveries) {
    const record = byFirst.get(keyOf(samples[0]));
    if (record === undefined) continue;
    const times = arrivals.get(record.partition) ?? [];
    const repeated = times.splice(record.index).slice(1, -1).filter(Number.isFinite);
    longestMs = Math.max(longestMs, Math.max(...repeated) - Math.min(...repeated));
    times[record.index] = atMs;
    arrivals.set(record.partition, times);
  }
  return Math.round(longestMs);
}

function indexOf(deduped: readonly BodyRecord<DedupedHeaders>[]): ReadonlyMap<string, Indexed> {
  const lengths = new Map<number, number>();
  return new Map(
    deduped.map(({ partition, samples }) => {
      const index = lengths.get(partition) ?? 0;
      lengths.set(partition, index + 1);
      return [keyOf(samples[0]), { partition, index, text: textOf(samples) }];
    }),
  );
}

function keyOf(sample: TracedSample | undefined): string {
  return sample === undefined ? 'nothing' : `${sample.series}@${sample.timestampMs}`;
}

function textOf(samples: readonly TracedSample[]): string {
  return samples
    .map(({ series, replica, timestampMs, value }) => `${series}${replica}@${timestampMs}=${value}`)
    .join(' ');
}
