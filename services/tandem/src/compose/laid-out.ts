import { isUnpairedKey, withPastWatermark } from '@tandem/records';
import { LaidOutLog, partitionOf, type LaidOutLogOptions, type Log, type LogLayout, type PastView } from '@tandem/log';

import type { TandemConfig } from '../config/schema.ts';

/** A log by the layout that is in force in it. */
export function laidOut(
  log: Log,
  { stream }: Pick<TandemConfig, 'stream'>,
  onLayout: (layout: LogLayout) => void = () => undefined,
): LaidOutLog {
  return new LaidOutLog({ log, prefix: stream.kafka.topic_prefix, past: PAST, onLayout });
}

/** Whoever reads these looks for a cluster by its names, and passes over the others. */
const everything: PastView = (record) => record;

/**
 * What of `deduped` belongs to a partition by its key. What is of none, as watermarks, is of all of them. How far a source of roll-ups
 * had come is left out: its parts begin anew, behind what all have recorded.
 */
const ownSeries: PastView = (record, from, { partition, partitions }) => {
  if (record.key !== null && homeOf(record.key, from.partition, partitions) !== partition) return undefined;
  return { ...record, headers: withPastWatermark(record.headers) };
};

/** Series of no pair stay in the partition they are in. */
function homeOf(key: Uint8Array, from: number, partitions: number): number {
  return isUnpairedKey(key) ? from : partitionOf(key, partitions);
}

const PAST: LaidOutLogOptions['past'] = {
  samples: everything,
  heartbeats: everything,
  deduped: ownSeries,
  // Those who read these read all partitions.
  elections: 'first',
  commands: 'first',
  ledger: 'first',
  tallies: 'first',
  rejects: 'first',
  rollups: 'first',
  // What stands there is written down once more, where it belongs.
  clusters: 'none',
  partials: 'none',
};
