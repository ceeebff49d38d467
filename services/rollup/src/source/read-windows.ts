import { isWatermark, watermarkOf } from '@tandem/records';
import { type SourceEvaluator } from '../engine/source/source-evaluator.ts';
import { type Claim, type LogRecord, type RecordReader } from '@tandem/log';

import { takeRecord } from './read-record.ts';

const CLOCK_SKEW_MS = 60_000;

export interface PartitionPast {
  readonly log: Pick<RecordReader, 'read' | 'offsetAt'>;
  readonly claim: Pick<Claim, 'topic' | 'partition' | 'signal'>;
  /** The maximum decompressed body size. */
  readonly maxDecodedBytes: number;
}

/**
 * Replays the samples that later evaluations need, up to and including the record `last`.
 *
 * @param recordedMs the oldest of the groups' last evaluations (Unix ms), used if the record has no watermark
 */
export async function readWindows(
  evaluator: SourceEvaluator,
  last: LogRecord,
  past: PartitionPast,
  recordedMs = Infinity,
): Promise<void> {
  const { topic, partition } = past.claim;
  const newestMs = Math.min(watermarkOf(last.headers) ?? recordedMs, last.timestampMs);
  const from = await past.log.offsetAt(topic, partition, newestMs - evaluator.reachMs - CLOCK_SKEW_MS);
  await readSamples(evaluator, { from, until: last.offset + 1 }, past);
}

/** Replays the samples in a range of offsets. */
export async function readSamples(
  evaluator: SourceEvaluator,
  range: { readonly from: number; readonly until: number },
  { log, claim: { topic, partition, signal }, maxDecodedBytes }: PartitionPast,
): Promise<void> {
  for await (const batch of log.read({ topic, partition, ...range, signal })) {
    for (const record of batch.records) {
      if (!isWatermark(record.headers)) takeRecord(record, evaluator, { observer: undefined, maxDecodedBytes });
    }
  }
}
