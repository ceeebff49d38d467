import type { LogRecord } from '@tandem/log';
import {
  type AgentNote,
  type ClusterEnd,
  clusterIdOf,
  type DedupedHeaders,
  encodeClusterEnd,
  encodeDedupedHeaders,
  encodeDedupedNote,
  encodeLoss,
  encodeWatermark,
  type MergeReason,
  type SamplesHeaders,
} from '@tandem/records';
import { compressAs, encodingOf, staleMarkers } from '@tandem/remote-write';

import type { PartitionContext } from '../context.ts';
import type { ElectionTable } from '../election/election-table.ts';
import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';
import type { PartitionSettings } from '../settings/partition-settings.ts';
import { type Body, type Part, readBody, selectSamples } from './bodies.ts';
import type { DedupedHistory, HistoryRecord } from './deduped-history.ts';
import type { EmittedSamples } from './emitted-samples.ts';
import type { SeriesIndex } from './series-index.ts';
import type { SupplyingReplica } from './sources.ts';
import { tallyKeyOf } from './tally.ts';
import type { Transaction } from './transaction.ts';
import type { Watermark } from './watermark.ts';

/** The part of a partition's state that the filter uses. */
export interface FilterState {
  readonly activeSettings: PartitionSettings;
  /** The election table also keeps the partition's clock. */
  readonly elections: ElectionTable;
  readonly index: SeriesIndex;
  readonly history: DedupedHistory;
  readonly emitted: EmittedSamples;
  readonly watermark: Watermark;
  /** The newest sample written to this partition of `deduped`, Unix ms, or `-Infinity`. */
  highTimestampMs: number;
  /**
   * The offset in `samples` of the last agent's request whose samples dedup has passed on. Those have told rollup how
   * far the agent has come, so dedup writes no note for that request.
   */
  clockedOffset?: number;
}

export interface OutputOptions extends PartitionContext {
  readonly state: FilterState;
  /** Returns the transactions that are not known to be committed, oldest first. The last one is still filling. */
  readonly unwritten: () => readonly Transaction[];
}

/** The record of `samples` that is being processed. */
export interface Position {
  readonly transaction: Transaction;
  readonly offset: number;
  /** The partition's clock, Unix ms. */
  readonly nowMs: number;
}

/** The part of an input record that is emitted. */
interface EmittedPart {
  readonly headers: SamplesHeaders;
  readonly epoch: number | undefined;
  readonly part: Part;
  /** At which offset and why it is emitted, unless it passes on arrival. */
  readonly fill?: number | undefined;
  readonly reason?: MergeReason;
  /** Whether the samples of the part are older than their series' last one. */
  readonly outOfOrder?: boolean;
}

type Open<Headers> = { -readonly [Header in keyof Headers]: Headers[Header] };
type OpenHeaders = Open<DedupedHeaders>;
type InputRecord = Pick<LogRecord, 'offset' | 'key'>;

interface Written {
  readonly record: HistoryRecord;
  readonly headers: DedupedHeaders;
}

/** Writes a part to `deduped` with the same partition and key as its input record. */
export function writeDeduped(
  options: OutputOptions,
  transaction: Transaction,
  source: InputRecord,
  passed: EmittedPart,
): Written {
  const { state, metrics, logger, topics, partition } = options;
  const { part, outOfOrder } = passed;
  const { minTimestampMs, maxTimestampMs: timestampMs } = part;
  const key = tableKeyOf(source.key);
  const headers = buildHeaders(options, source, passed);
  addAgent(state, source, passed, headers);
  markWithoutSender(state, passed.headers, headers);
  moveClock(state, key, headers);
  const record = {
    topic: topics.deduped,
    partition,
    key: source.key,
    value: part.value,
    headers: encodeDedupedHeaders(headers),
  };
  transaction.write(record);
  state.emitted.written(key, record, headers);
  const ahead = state.history.noteAhead(record, headers, state.index, key);
  if (ahead > 0) {
    transaction.afterCommit(() => {
      metrics.farAhead.inc(ahead);
      logger.warn(
        { tenant: headers.tenant, ...headers.pair, samples: ahead },
        'sample timestamps are far ahead of their arrival: check the clocks',
      );
    });
  }
  if (timestampMs !== undefined && minTimestampMs !== undefined) {
    state.highTimestampMs = Math.max(state.highTimestampMs, timestampMs);
    state.index.advanced(key, timestampMs);
    const isLate = outOfOrder !== true && minTimestampMs <= state.watermark.currentMs;
    if (isLate) transaction.afterCommit(() => metrics.late.inc());
  }
  return { record, headers };
}

/** Writes future samples, which forward sends as it does late ones. The record names no cluster and moves no clock. */
export function writeFuture(
  options: OutputOptions,
  transaction: Transaction,
  { record, headers }: ReplicaRecord,
  part: Part,
): void {
  const output = buildHeaders(options, record, { headers, epoch: undefined, part, outOfOrder: true });
  transaction.write({
    topic: options.topics.deduped,
    partition: options.partition,
    key: record.key,
    value: part.value,
    headers: encodeDedupedHeaders({ ...output, isFuture: true }),
  });
}

/** Names the agent, if it has a clock. Only the samples that pass on arrival say how far their request has come. */
function addAgent(
  state: FilterState,
  source: InputRecord,
  { headers, fill, outOfOrder, part }: EmittedPart,
  into: OpenHeaders,
): void {
  const { agent, agentFromMs, agentUntilMs } = headers;
  if (agent === undefined || !state.watermark.hasClock(tableKeyOf(source.key), agent)) return;
  into.agent = agent;
  const isOnArrival = fill === undefined && outOfOrder !== true && part.samples > 0;
  if (!isOnArrival || agentFromMs === undefined || agentUntilMs === undefined) return;
  into.agentFromMs = agentFromMs;
  into.agentUntilMs = agentUntilMs;
  state.clockedOffset = source.offset;
}

/** If a name is a label or has only guests, the watermark has to follow those. But the rules must not take it for a cluster. */
function markWithoutSender({ elections }: FilterState, { isLabel }: SamplesHeaders, headers: OpenHeaders): void {
  if (headers.pair === undefined || (headers.pair.isGuest !== true && isLabel !== true)) return;
  const { cluster, replica } = headers.pair;
  const clusterId = clusterIdOf(headers.tenant, cluster);
  if (isLabel !== true && elections.get(clusterId)?.own !== null) return;
  headers.pair = { cluster, replica };
  headers.noSender = clusterId;
}

/** Passes a record to its clock, and adds the clock's verdict to its headers. */
function moveClock({ watermark, elections }: FilterState, key: string, headers: Open<AgentNote> | OpenHeaders): void {
  const sampleMs = watermark.heldBy(key);
  if (sampleMs !== Infinity) headers.heldFromMs = sampleMs;
  const ownMs = watermark.aheadOf(key, headers.agent);
  if (ownMs !== undefined) headers.ownWatermarkMs = ownMs;
  watermark.passed(key, headers, elections.nowMs);
  const behindMs = watermark.behindMs(key, headers.agent);
  if (behindMs !== undefined) headers.behindMs = behindMs;
  if (sampleMs === Infinity && watermark.isBacklogEnding(key, headers.agent)) headers.backlogEnds = true;
}

/** Moves an agent's clock without any samples, and tells the rules. Before the first watermark, none has begun. */
export function writeAgentNote(
  { topics, partition, state }: OutputOptions,
  transaction: Transaction,
  key: string,
  note: AgentNote,
): void {
  const headers: Open<AgentNote> = { ...note };
  if (state.highTimestampMs !== -Infinity) headers.highTimestampMs = state.highTimestampMs;
  moveClock(state, key, headers);
  // The rules would take a request without samples for the end of the series that wait.
  const holdMs = state.watermark.holdOf(key);
  if (holdMs !== Infinity) headers.heldFromMs = Math.min(headers.heldFromMs ?? Infinity, holdMs + 1);
  // A note has no samples, so it counts at once. Otherwise a partition without other senders would trail by a request.
  const ownMs = headers.heldFromMs === undefined ? state.watermark.aheadOf(key, note.agent) : undefined;
  if (ownMs !== undefined) headers.ownWatermarkMs = ownMs;
  const { currentMs } = state.watermark;
  if (currentMs === -Infinity) return;
  transaction.write({
    topic: topics.deduped,
    partition,
    key: null,
    value: null,
    headers: encodeDedupedNote(headers, currentMs),
  });
}

/** Returns a record's body, with the replica label that applied at its offset if it is of an HA pair. */
export function bodyOf({ state }: OutputOptions, { record, headers }: ReplicaRecord, isPaired = true): Body {
  const replicaLabel = isPaired ? (headers.replicaLabel ?? state.activeSettings.at(record.offset).replicaLabel) : null;
  return { headers, value: record.value, replicaLabel };
}

/** Writes a part that has not passed the filter, and enters it into the series index as a takeover would. */
function writeAdded(options: OutputOptions, transaction: Transaction, source: InputRecord, passed: EmittedPart): void {
  const { index, history } = options.state;
  const key = tableKeyOf(source.key);
  const { record, headers } = writeDeduped(options, transaction, source, passed);
  history.recall(record, headers, key, index, index.targets(key));
}

/** Writes the samples at some positions of an earlier record, which the ledger has counted as dropped on arrival. */
export function writeEarlier(
  options: OutputOptions,
  transaction: Transaction,
  entry: ReplicaRecord,
  positions: readonly number[],
  cause: Required<Pick<EmittedPart, 'epoch' | 'reason' | 'fill'>>,
): void {
  const { record, headers } = entry;
  const body = selectSamples(bodyOf(options, entry, cause.epoch !== undefined), options.settings, positions);
  if (!body.ok) {
    reportUnreadable(options, transaction, record);
    return;
  }
  for (const part of body.parts) writeAdded(options, transaction, record, { headers, part, ...cause });
  const emitted = body.keptSamples;
  const { tally } = transaction;
  if (cause.reason === 'election')
    tally.count(tallyKeyOf(record, headers, cause.epoch), { emitted, caughtUp: emitted });
  else tally.count(tallyKeyOf(record, headers), { emitted, filled: emitted });
}

/**
 * Writes stale markers that no replica has sent, in the name of the elected one.
 *
 * @param entry has the labels of their series
 * @param markerOf returns the timestamp of a series' marker, if it gets one
 */
export function writeMarkers(
  options: OutputOptions,
  { transaction, offset, nowMs }: Position,
  entry: ReplicaRecord,
  { replica, epoch }: SupplyingReplica,
  markerOf: (high: number, low: number) => number | undefined,
): void {
  const { record } = entry;
  const body = bodyOf(options, entry);
  const result = readBody(body, options.settings, (protocol, data) =>
    staleMarkers(protocol, data, { replicaLabel: body.replicaLabel, markerOf }),
  );
  if (!result.ok) {
    reportUnreadable(options, transaction, record);
    return;
  }
  const { markers, minTimestampMs, maxTimestampMs } = result;
  if (markers === 0 || record.value === null || entry.headers.pair === undefined) return;
  const value = compressAs(encodingOf(record.value), result.body);
  const part = { value, samples: markers, minTimestampMs, maxTimestampMs };
  const headers = { ...entry.headers, pair: { ...entry.headers.pair, replica }, receivedAtMs: nowMs };
  writeAdded(
    options,
    transaction,
    { offset, key: record.key },
    { headers, epoch, part, reason: 'orphan', fill: offset },
  );
  transaction.tally.count(tallyKeyOf({ timestampMs: nowMs }, headers, epoch), { emitted: markers, markers });
  transaction.afterCommit(() => options.metrics.orphans.inc(markers));
}

function reportUnreadable(
  { metrics, logger, partition }: OutputOptions,
  transaction: Transaction,
  { offset }: InputRecord,
): void {
  transaction.afterCommit(() => {
    metrics.fillForgotten.inc();
    logger.warn({ partition, offset }, 'cannot emit samples of an earlier record: its body is unreadable');
  });
}

/** Writes a watermark to `deduped`, after everything emitted so far. */
export function writeWatermark(
  { topics, partition, metrics }: PartitionContext,
  transaction: Transaction,
  watermarkMs: number,
): void {
  transaction.write({
    topic: topics.deduped,
    partition,
    key: null,
    value: null,
    headers: encodeWatermark(watermarkMs),
  });
  transaction.afterCommit(() => metrics.watermark.set({ partition: String(partition) }, watermarkMs / 1000));
}

/** Tells the rules that a cluster will not come back. Before the first watermark, no rule has waited for it. */
export function writeClusterEnd(
  { topics, partition, state }: OutputOptions,
  transaction: Transaction,
  clusterId: string,
  end: ClusterEnd,
): void {
  const { currentMs } = state.watermark;
  if (currentMs === -Infinity) return;
  transaction.write({
    topic: topics.deduped,
    partition,
    key: null,
    value: null,
    headers: encodeClusterEnd(currentMs, clusterId, end),
  });
}

/** Tells the rules that the input before a log time was gone before it was read. */
export function writeLoss(
  { topics, partition, state }: OutputOptions,
  transaction: Transaction,
  untilMs: number,
): void {
  const headers = encodeLoss(state.watermark.currentMs, untilMs);
  transaction.write({ topic: topics.deduped, partition, key: null, value: null, headers });
}

function buildHeaders({ partition, state }: OutputOptions, source: InputRecord, passed: EmittedPart): OpenHeaders {
  const { headers, epoch, part, outOfOrder, fill, reason } = passed;
  const { pair, shard } = headers;
  const { minTimestampMs, maxTimestampMs } = part;
  const output: OpenHeaders = {
    tenant: headers.tenant,
    protocol: headers.protocol,
    samples: part.samples,
    receivedAtMs: headers.receivedAtMs,
    sourcePartition: partition,
    sourceOffset: source.offset,
  };
  if (pair !== undefined && epoch !== undefined) {
    output.pair = pair;
    output.epoch = epoch;
  }
  if (encodingOf(part.value) === 'compact') output.encoding = 'compact';
  if (shard !== undefined) output.shard = shard;
  if (minTimestampMs !== undefined && maxTimestampMs !== undefined) output.span = { minTimestampMs, maxTimestampMs };
  if (state.highTimestampMs !== -Infinity) output.highTimestampMs = state.highTimestampMs;
  if (fill !== undefined) output.fill = fill;
  if (reason !== undefined) output.reason = reason;
  if (state.watermark.currentMs !== -Infinity) output.watermarkMs = state.watermark.currentMs;
  if (outOfOrder === true) output.outOfOrder = true;
  return output;
}
