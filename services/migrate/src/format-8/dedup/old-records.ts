// The records of `clusters` in formats 1 to 7. All seven had the same schemas, and put newer facts into headers.
import type { RecordHeaders } from '@tandem/log';
import { AvroRecord } from '@tandem/records';
import {
  array,
  boolean,
  double,
  int,
  long,
  nullable,
  record,
  stored,
  string,
  type TypeOf,
} from '@tandem/records/shapes';

const CLUSTER = stored('Cluster', '471402f5743fc261', {
  tenant: string,
  cluster: string,
  epoch: long,
  replica: nullable(string),
  electedAtMs: nullable(long),
  receivedAtMs: nullable(long),
  fromTimestampMs: nullable(long),
  sourceOffset: long,
  heardAtMs: nullable(long).withDefault(null),
  silentMs: long.withDefault(0),
  pinned: boolean.withDefault(false),
  seams: array(
    record('Seam', {
      epoch: long,
      replica: string,
      offset: long,
      electedAtMs: long,
      forerunnerHeardAtMs: nullable(long),
      forerunnerHighMs: nullable(long).withDefault(null),
    }),
  ).withDefault([]),
  fills: array(
    record('FillStep', {
      kind: string,
      offset: long,
      atMs: long,
      epoch: long,
      elected: string,
      standby: string,
      targets: array(string),
    }),
  ).withDefault([]),
  watch: nullable(
    record('TargetWatch', {
      spentUntilMs: nullable(long),
      replicas: array(
        record('WatchedReplica', {
          replica: string,
          heardAtMs: long,
          highTimestampMs: nullable(long),
          down: array(
            record('DownTarget', {
              target: string,
              atMs: long,
              intervalMs: nullable(long),
            }),
          ),
        }),
      ),
    }),
  ).withDefault(null),
  activeMs: long.withDefault(0),
  handedOverAtMs: nullable(long).withDefault(null),
  failoverTimeoutMs: nullable(long).withDefault(null),
  replicas: array(
    record('Replica', {
      replica: string,
      lastRecordMs: long,
      highTimestampMs: nullable(long),
      health: record('Health', {
        lagMs: nullable(long),
        openLagMs: nullable(long),
        weighedSamples: double,
        weighedSpanMs: double,
        weighedToMs: nullable(long),
        openSamples: long,
        upSamples: double,
        downSamples: double,
        gapsMs: array(long),
        openGapMs: long,
        stepsMs: array(long).withDefault([]),
        openStepMs: long.withDefault(0),
        heardActiveMs: long,
        digests: array(int),
        better: int,
      }),
    }),
  ).withDefault([]),
  shards: int.withDefault(1),
  verdicts: array(
    record('Verdict', {
      replica: string,
      verdict: string,
      aheadMs: double,
    }),
  ).withDefault([]),
});

const SHARD = stored('Shard', '1d71f79fa8881769', {
  tenant: string,
  cluster: string,
  shard: int,
  epoch: long,
  replica: nullable(string),
  waitingFromOffset: nullable(long),
  sourceOffset: long,
  seams: array(
    record('ShardSeam', {
      epoch: long,
      replica: string,
      offset: long,
      electedAtMs: long,
      forerunnerHeardAtMs: nullable(long),
      forerunnerHighMs: nullable(long),
      fromOffset: nullable(long),
    }),
  ),
  atMs: nullable(long).withDefault(null),
  fills: array(
    record('ShardFillStep', {
      kind: string,
      offset: long,
      atMs: long,
      epoch: long,
      elected: string,
      standby: string,
      targets: array(string),
    }),
  ).withDefault([]),
  watch: nullable(
    record('ShardTargetWatch', {
      spentUntilMs: nullable(long),
      replicas: array(
        record('ShardWatchedReplica', {
          replica: string,
          heardAtMs: long,
          highTimestampMs: nullable(long),
          down: array(
            record('ShardDownTarget', {
              target: string,
              atMs: long,
              intervalMs: nullable(long),
            }),
          ),
        }),
      ),
    }),
  ).withDefault(null),
  doubtFromOffset: nullable(long).withDefault(null),
  doubtUntilMs: nullable(long).withDefault(null),
  steps: array(
    record('ReplicaSteps', {
      replica: string,
      heardAtMs: long,
      highTimestampMs: nullable(long),
      stepsMs: array(long),
      openStepMs: long,
    }),
  ).withDefault([]),
});

export type OldCluster = TypeOf<typeof CLUSTER>;
export type OldShard = TypeOf<typeof SHARD>;

export const oldClusterRecord = new AvroRecord<OldCluster>(CLUSTER);
export const oldShardRecord = new AvroRecord<OldShard>(SHARD);

/** Returns the whole number in a header, or `null` if it is absent or damaged. */
export function numberIn(headers: RecordHeaders, name: string): number | null {
  const number = Math.floor(Number.parseFloat(headers[name] ?? ''));
  return Number.isSafeInteger(number) ? number : null;
}

/** Returns the pauses in the header `own-pauses-ms`. */
export function pausesIn(headers: RecordHeaders): readonly number[] {
  return (headers['own-pauses-ms'] ?? '')
    .split(',')
    .map((text) => Math.floor(Number.parseFloat(text)))
    .filter(Number.isSafeInteger);
}
