import type { RoleOf } from '@tandem/prometheus/series';
import { topicName } from '@tandem/log';
import type { SpreadCluster } from '@tandem/records';

import type { ElectionOverride, ElectionSettings } from '../election/settings.ts';
import type { FillChoices, OutOfOrderSettings, WatermarkSettings } from './output-settings.ts';

const TOPICS = [
  'samples',
  'deduped',
  'elections',
  'clusters',
  'heartbeats',
  'commands',
  'ledger',
  'tallies',
  'rejects',
] as const;

/** Full names of the topics dedup reads and writes. */
export type DedupTopics = Readonly<Record<(typeof TOPICS)[number], string>>;

export function dedupTopics(prefix: string): DedupTopics {
  return Object.fromEntries(TOPICS.map((topic) => [topic, topicName(prefix, topic)])) as DedupTopics;
}

/**
 * The settings that affect the output. They travel through the log and apply from their offset on
 * (README.md). A new field must also be added to `settings-document.ts`.
 */
export interface DecisionSettings extends FillChoices {
  readonly elections: ElectionSettings;
  readonly overrides?: readonly ElectionOverride[];
  readonly outOfOrder: OutOfOrderSettings;
  /** The label removed from every HA series, unless its record names another. */
  readonly replicaLabel: string;
}

/** The settings that are local to an instance. They do not affect the output. */
export interface WorkSettings {
  /** Consumer group on `samples`. */
  readonly group: string;
  /** Clusters whose series are spread over partitions: they are elected from heartbeats. Default: none. */
  readonly spread?: readonly SpreadCluster[];
  /** The log time before the last record of `deduped` that is read at a takeover. */
  readonly replayWindowMs: number;
  readonly watermark: WatermarkSettings;
  /** Input is committed after this time or after `commitBytes`, whichever comes first. */
  readonly commitIntervalMs: number;
  readonly commitBytes: number;
  /** The longest time from one commit of a partition to its next under a steady load, if it rests in between. */
  readonly commitSpacingMs: number;
  /** The size limit of a decompressed body. */
  readonly maxDecodedBytes: number;
  /** Largest value of a record of `deduped` or `rejects`, bytes; a larger body is split by series. */
  readonly maxRecordBytes: number;
  readonly leaseTtlMs: number;
  /** Recognises the clusters that nobody misses when they fall silent. */
  readonly isEphemeral?: (cluster: string) => boolean;
  /** Says what the operator has declared a name to be. */
  readonly roleOf?: RoleOf;
}

export interface DedupSettings extends DecisionSettings, WorkSettings {}

/** Checks whether any cluster is elected from `heartbeats`. */
export function electsSpread({ spread = [] }: WorkSettings): boolean {
  return spread.some(({ shards }) => shards > 1);
}

/** Returns the name of the consumer group on `heartbeats`. */
export function electorGroup({ group }: Pick<WorkSettings, 'group'>): string {
  return `${group}-elect`;
}
