import { type Barrier, barrierRecord } from '@tandem/records';

import { T0, TOPICS } from '../../support/pipeline.ts';
import type { SimulatedStorage } from '../../support/simulated-log.ts';
import type { Term } from '../model/terms.ts';
import type { Entry } from '../world/records.ts';
import type { SentRecord } from './ingest.ts';

export interface BarrierEntry {
  readonly barrier: Barrier;
  readonly offset: number;
  /** The append time in world time. */
  readonly atMs: number;
}

export function barriersOf(
  storage: SimulatedStorage,
  { cluster, shard, partition }: { readonly cluster: string; readonly shard: number; readonly partition: number },
): readonly BarrierEntry[] {
  return storage
    .records(TOPICS.samples, partition)
    .filter(({ headers }) => barrierRecord.is(headers))
    .map((record) => {
      const decoded = barrierRecord.decode(record);
      if (!decoded.ok) throw new Error(`cannot read a barrier: ${decoded.problem}`);
      return { barrier: decoded.value, offset: record.offset, atMs: record.timestampMs - T0 };
    })
    .filter(({ barrier }) => barrier.cluster === cluster && barrier.shard === shard);
}

/** Assigns each sent record the offset that it got in this run, which depends on where the barriers landed. */
export function assignOffsets(storage: SimulatedStorage, sent: readonly SentRecord[]): readonly Entry[] {
  const next = new Map<number, number>();
  const offsets = Array.from({ length: storage.partitions }, (_, partition) =>
    storage
      .records(TOPICS.samples, partition)
      .filter(({ headers }) => !barrierRecord.is(headers))
      .map(({ offset }) => offset),
  );
  return sent.map((each) => {
    const index = next.get(each.partition) ?? 0;
    next.set(each.partition, index + 1);
    return { ...each, offset: offsets[each.partition]?.[index] ?? NaN };
  });
}

/**
 * Derives a shard's terms from its barriers and SPEC.md ("Spread clusters"), independently of the service.
 *
 * @param entries the shard's records in log order
 */
export function termsOfShard(barriers: readonly BarrierEntry[], entries: readonly Entry[]): readonly Term[] {
  const terms: Term[] = [];
  let waitsFrom = 0;
  let isFollowing = false;
  for (const { barrier, offset, atMs } of barriers) {
    const { epoch, replica, reason } = barrier;
    const last = terms.at(-1);
    if (last !== undefined && isFollowing) terms.splice(-1, 1, { ...last, untilOffset: offset });
    if (replica === null) {
      isFollowing = false;
      // Records that have waited since the vacancy keep waiting when the cluster is forgotten.
      if (reason !== 'forgotten') waitsFrom = offset;
      continue;
    }
    const from = isFollowing
      ? undefined
      : entries.find((entry) => entry.offset > waitsFrom - 1 && entry.offset < offset);
    terms.push({
      epoch,
      replica,
      offset,
      electedAtMs: atMs,
      untilOffset: Infinity,
      reason: reason === 'lost-scrapes' || reason === 'score' ? reason : 'failover',
      previous: isFollowing ? previousOf(barrier) : undefined,
      ...(from === undefined ? {} : { fromOffset: from.offset }),
    });
    isFollowing = true;
  }
  return terms;
}

function previousOf(barrier: Barrier): Term['previous'] {
  const { previousReplica, previousReceivedAtMs, previousHighTimestampMs } = barrier;
  if (previousReplica === null || previousReceivedAtMs === null) return undefined;
  const highMs = previousHighTimestampMs === null ? null : previousHighTimestampMs - T0;
  return { replica: previousReplica, seenAtMs: previousReceivedAtMs - T0, highMs };
}
