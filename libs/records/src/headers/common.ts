import type { RecordHeaders } from '@tandem/log';

/** Format version of every record's headers and value schema. */
export const RECORD_VERSION = 1;

/** Readers accept their own version and the two adjacent ones. */
export function isReadableVersion(version: number): boolean {
  return Math.abs(version - RECORD_VERSION) <= 1;
}

/** Header names in `samples` and `deduped`. The names from `epoch` onwards appear only in `deduped`. */
export const HEADER = {
  version: 'version',
  kind: 'kind',
  tenant: 'tenant',
  cluster: 'cluster',
  replica: 'replica',
  shard: 'shard',
  protocol: 'protocol',
  samples: 'samples',
  minTimestamp: 'min-ts',
  maxTimestamp: 'max-ts',
  receivedAt: 'received-at',
  downTargets: 'down-targets',
  upSamples: 'up-samples',
  downSamples: 'down-samples',
  replicaLabel: 'replica-label',
  resumed: 'resumed',
  /** The number of a record of `partials` among those of one source and evaluation, from 0. */
  piece: 'piece',
  /** When an evaluation became due, unless it followed an outage or a backlog. */
  due: 'due-ts',
  /** The lanes of rule groups that are behind. It also marks a snapshot of alerts that summarises all lanes. */
  lanes: 'lanes',
  /** In rollup's progress, `offset:time`. Records before that offset do not count if they are for a later time. */
  wentBack: 'went-back',
  unordered: 'unordered',
  overLimit: 'over-limit',
  snappyBytes: 'snappy-bytes',
  targets: 'targets',
  scrapes: 'scrapes',
  counters: 'counters',
  epoch: 'epoch',
  sourcePartition: 'source-partition',
  sourceOffset: 'source-offset',
  highTimestamp: 'high-ts',
  fill: 'fill',
  reason: 'reason',
  seenTimestamp: 'seen-ts',
  historyTimestamp: 'history-ts',
  silences: 'silent-ms',
  filledSeries: 'filled-series',
  watermark: 'watermark',
  ownWatermark: 'own-watermark',
  pastWatermark: 'past-watermark',
  heldFrom: 'held-ts',
  heldMarker: 'held-marker-ts',
  behind: 'behind-ts',
  /** For how long a silent cluster has sent nothing while Tandem could receive. */
  unheard: 'unheard-ms',
  outOfOrder: 'out-of-order',
  alerts: 'alerts',
  withheld: 'withheld',
} as const;

/** Marks an operator command in `samples`. */
export const COMMAND_KIND = 'command';

export function isCommand(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === COMMAND_KIND;
}

/** Marks settings, which take effect in `samples` and are recorded in `commands` and `clusters`. */
export const SETTINGS_KIND = 'settings';

export function isSettings(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === SETTINGS_KIND;
}

/** Marks a body in `rollups` that is only served by `/federate`, because the targets already have its series. */
export const FEDERATED_KIND = 'federated';

/** Whether a record of `rollups` holds a body for `/federate`. */
export function isFederated(headers: RecordHeaders): boolean {
  return isBody(headers) || headers[HEADER.kind] === FEDERATED_KIND;
}

/** Marks a body in `rollups` with the steps of subqueries. Only rules read it. */
export const SUBQUERY_KIND = 'subquery';

export function isSubquerySteps(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === SUBQUERY_KIND;
}

/** Marks samples in `deduped` that another record already emitted. They provide history and are not forwarded. */
export const CARRIED_KIND = 'carried';

/** Records with a remote-write body have no `kind`, unlike in-band records such as commands and settings. */
export function isBody(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === undefined;
}
