import { isWatermark, watermarkOf } from '@tandem/records';
import { type SourceEvaluator } from '../engine/source/source-evaluator.ts';
import { type Claim, type LogRecord, type RecordReader } from '@tandem/log';

import { takeRecord } from './read-record.ts';

/** By how much clocks of senders may be ahead of the log's, ms: samples of a window may have come so much earlier. */
const CLOCK_SKEW_MS = 60_000;

/** What is read once more. */
export interface PartitionPast {
  readonly log: Pick<RecordReader, 'read' | 'offsetAt'>;
  readonly claim: Pick<Claim, 'topic' | 'partition' | 'signal'>;
  /** Largest body once inflated, bytes. */
  readonly maxDecodedBytes: number;
}

/**
 * Takes in what evaluations behind a record look back at, up to and with it.
 *
 * @param recordedMs where the record tells no watermark: the oldest of the last evaluations that were recorded, Unix ms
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

/** Takes in the samples of some offsets. */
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
