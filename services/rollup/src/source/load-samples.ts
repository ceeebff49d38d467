import type { Claim, LogRecord, RecordReader } from '@tandem/log';
import { isWatermark } from '@tandem/records';

import { MARGIN_MS } from '../engine/leaves/sender.ts';
import type { SourceEvaluator } from '../engine/leaves/source-evaluator.ts';
import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import type { SourceObserver } from './source-observer.ts';
import { timedReader } from './timed-reader.ts';

/**
 * Adds the samples of a `deduped` record. Replays pass no observer, so that nothing is counted twice.
 *
 * @returns whether the record has samples rather than only metadata
 */
export function loadRecord(
  record: LogRecord,
  evaluator: SourceEvaluator,
  maxDecodedBytes: number,
  observer?: SourceObserver,
): boolean {
  let hasSamples = false;
  let selected = 0;
  const problem = readBody(record, maxDecodedBytes, (headers, { minTimestampMs, maxTimestampMs }) => {
    hasSamples = true;
    const { tenant, pair, shard, heldFromMs, heldMarkerMs } = headers;
    const stage = evaluator.windows.stageOf(tenant);
    stage.markSeen(minTimestampMs, maxTimestampMs);
    if (pair !== undefined) stage.clusters.markSeen(pair.cluster, minTimestampMs, maxTimestampMs);
    const name = { tenant, cluster: pair?.cluster ?? '' };
    const receivedAtMs = Math.min(headers.receivedAtMs, record.timestampMs);
    const key = JSON.stringify([tenant, name.cluster, shard]);
    // Prometheus backdates the markers of a removed target by two intervals, which says nothing about its queue.
    const isSlower = receivedAtMs - minTimestampMs > evaluator.senders.delayOf(key) + MARGIN_MS;
    const oldestMs = isSlower ? oldestSampleOf(record, maxDecodedBytes) : minTimestampMs;
    const delivery = { oldestMs, newestMs: maxTimestampMs, receivedAtMs, heldFromMs, heldMarkerMs };
    const sender = evaluator.senders.heard(key, name, delivery);
    const source = { sender, oldestMs: minTimestampMs, isFill: headers.fill !== undefined };
    return timedReader({ ...source, evaluator, stage, observer, onSelected: () => selected++ });
  });
  if (problem !== undefined) observer?.unreadable(problem);
  observer?.selected(selected);
  return hasSamples;
}

/** Returns the oldest timestamp that is not a stale marker's (Unix ms), or ∞. */
function oldestSampleOf(record: LogRecord, maxDecodedBytes: number): number {
  let oldestMs = Infinity;
  const note = (_series: number, timeMs: number): void => {
    oldestMs = Math.min(oldestMs, timeMs);
  };
  readBody(record, maxDecodedBytes, () => ({ series: () => 0, sample: note, histogram: note, stale: () => undefined }));
  return oldestMs;
}

export interface ReplaySource {
  readonly log: Pick<RecordReader, 'read' | 'offsetAt'>;
  readonly claim: Pick<Claim, 'topic' | 'partition' | 'signal'>;
  /** The maximum decompressed body size. */
  readonly maxDecodedBytes: number;
}

/**
 * Replays the samples that later evaluations need, up to and including the record `last`.
 *
 * @param watermarkMs the time (Unix ms) after which evaluations resume. The default is the record's own time.
 */
export async function replayWindows(
  evaluator: SourceEvaluator,
  last: LogRecord,
  source: ReplaySource,
  watermarkMs = Infinity,
): Promise<void> {
  const { topic, partition } = source.claim;
  const newestMs = Math.min(watermarkMs, last.timestampMs);
  const from = await source.log.offsetAt(topic, partition, newestMs - evaluator.reachMs - CLOCK_SKEW_MS);
  await replaySamples(evaluator, { from, until: last.offset + 1 }, source);
}

/** Replays the samples in a range of offsets. */
export async function replaySamples(
  evaluator: SourceEvaluator,
  range: { readonly from: number; readonly until: number },
  { log, claim: { topic, partition, signal }, maxDecodedBytes }: ReplaySource,
): Promise<void> {
  for await (const batch of log.read({ topic, partition, ...range, isTransient: true, signal })) {
    for (const record of batch.records) {
      if (!isWatermark(record.headers)) loadRecord(record, evaluator, maxDecodedBytes);
    }
  }
}
