// The long reads of a takeover. They write nothing, so they can run while another instance holds the partition.
import { lastRecordBefore, type LogRecord } from '@tandem/log';
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import type { StoredClusters } from '../clusters/stored-clusters.ts';
import { type PartitionContext, sourceOf } from '../context.ts';
import { entryOf, offsetBefore, streamIdOf } from '../input/read-again.ts';
import { SkimmedSamples } from '../input/skimmed-samples.ts';
import { recentFromMs } from '../merge/stream.ts';
import { type DescribedRuns, runsOf } from '../output/bodies.ts';
import { DedupedHistory, type Replay } from '../output/deduped-history.ts';
import { PartitionSettings } from '../settings/partition-settings.ts';
import type { ClaimContext } from './claim-state.ts';

export type PastContext = PartitionContext & Pick<ClaimContext, 'configured' | 'position'>;

/** The last minutes of a partition's input and output. A takeover reads from the log whatever they lack. */
export interface PartitionPast {
  readonly skimmed: SkimmedSamples;
  readonly replay: Replay;
  /** Whether it was read under the settings that are stored now. */
  fits(stored: StoredClusters): boolean;
  /** Reads the input up to an offset, and the output to its end. */
  readOn(position: number): Promise<void>;
}

/** Reads both topics at the same time. */
export async function readPast(context: PastContext, stored: StoredClusters): Promise<PartitionPast> {
  const { reader, configured, position } = context;
  const settings = new PartitionSettings(stored.changes, { ...configured(), fromOffset: position });
  const last = await lastRecordBefore(reader, sourceOf(context), position);
  const historyMs = historyMsOf(stored);
  const inputMs = recentFromMs(historyMs, last?.timestampMs ?? Infinity);
  const skim = async (): Promise<SkimmedSamples> => {
    const from = last === undefined ? position : Math.min(position, Math.max(0, await offsetBefore(context, inputMs)));
    const skimmed = new SkimmedSamples(context, from, (record) => targetsOf(record, context, settings));
    await skimmed.extend(position);
    return skimmed;
  };
  // The partition's clock is not known yet, so nothing counts as taken back.
  const history = new DedupedHistory(context, () => -Infinity);
  const [skimmed, replay] = await Promise.all([skim(), history.replay(historyMs, inputMs - QUEUES_APART_MS)]);
  return {
    skimmed,
    replay,
    fits: ({ changes }) => changes?.at(-1)?.fromOffset === stored.changes?.at(-1)?.fromOffset,
    readOn: async (until) => {
      await Promise.all([skimmed.extend(until), replay.readOn()]);
    },
  };
}

/** Returns the time from which the series index has to cover the output, Unix ms. */
export function historyMsOf({ clusters, shards }: StoredClusters): number {
  const sending = [
    ...[...clusters.values()].filter(({ state }) => state.kind === 'elected'),
    ...shards.filter(({ state }) => state.kind === 'following'),
  ];
  return sending.reduce((leastMs, { merge }) => Math.min(leastMs, merge.historyMs), Infinity);
}

function targetsOf(record: LogRecord, context: PastContext, settings: PartitionSettings): DescribedRuns | undefined {
  const headers = entryOf(record)?.headers;
  if (headers === undefined || streamIdOf(headers) === undefined) return undefined;
  const replicaLabel = headers.replicaLabel ?? settings.at(record.offset).replicaLabel;
  return runsOf({ headers, value: record.value, replicaLabel }, context.settings);
}
