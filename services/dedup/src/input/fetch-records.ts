// Reads single records of `samples` again. Their sizes are known, so it asks for little else, and for several stretches at once.
import type { RecordBatch } from '@tandem/log';

import { type PartitionContext, sourceOf } from '../context.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { entryOf } from './read-again.ts';

/** One read takes at most this much, and passes over at most this many records in a row. */
const SPAN_BYTES = 524_288;
const MAX_SKIPPED = 2;
/** The reads under way are bounded by both. At 50 ms from a broker, that is 300 single records or 80 MB a second. */
const MAX_READS = 16;
const AHEAD_BYTES = 4 * 1_048_576;
/** A record takes about this much in the log beside its value. */
const HEADER_BYTES = 1024;

export interface WantedRecord {
  readonly offset: number;
  readonly valueBytes: number;
}

/** Records that lie near each other. */
interface Span {
  readonly from: number;
  until: number;
  bytes: number;
}

interface Reading {
  readonly span: Span;
  readonly batches: AsyncIterator<RecordBatch>;
  readonly first: Promise<IteratorResult<RecordBatch>>;
}

/** Yields some records in the order of the log, and counts those that retention has removed. */
export async function* fetchEntries(
  context: PartitionContext,
  wanted: readonly WantedRecord[],
): AsyncGenerator<ReplicaRecord, void> {
  const offsets = new Set(wanted.map(({ offset }) => offset));
  const spans = spansOf(wanted.toSorted((a, b) => a.offset - b.offset)).toReversed();
  const readings: Reading[] = [];
  const nextReading = (): Reading | undefined => {
    while (readings.length < MAX_READS && readings.reduce((sum, { span }) => sum + span.bytes, 0) < AHEAD_BYTES) {
      const span = spans.pop();
      if (span === undefined) break;
      readings.push(begin(context, span));
    }
    return readings[0];
  };
  try {
    for (let reading = nextReading(); reading !== undefined; reading = nextReading()) {
      for (let batch = await reading.first; batch.done !== true; batch = await reading.batches.next()) {
        yield* batch.value.records.flatMap((record) => (offsets.delete(record.offset) ? (entryOf(record) ?? []) : []));
      }
      context.signal.throwIfAborted();
      readings.shift();
    }
  } finally {
    for (const { batches } of readings) batches.return?.().catch(() => undefined);
  }
  if (offsets.size === 0) return;
  context.metrics.fillForgotten.inc(offsets.size);
  context.logger.warn(
    { partition: context.partition, records: offsets.size },
    'cannot read earlier records again: they are gone',
  );
}

function begin(context: PartitionContext, span: Span): Reading {
  const request = { ...sourceOf(context), from: span.from, until: span.until, maxBatchBytes: span.bytes };
  const batches = context.reader.read(request)[Symbol.asyncIterator]();
  const first = batches.next();
  // It is awaited in its turn, and must not count as an unhandled rejection until then.
  first.catch(() => undefined);
  return { span, batches, first };
}

function spansOf(wanted: readonly WantedRecord[]): readonly Span[] {
  const spans: Span[] = [];
  for (const { offset, valueBytes } of wanted) {
    const last = spans.at(-1);
    const bytes = valueBytes + HEADER_BYTES;
    if (last === undefined || offset > last.until + MAX_SKIPPED || last.bytes >= SPAN_BYTES) {
      spans.push({ from: offset, until: offset + 1, bytes });
      continue;
    }
    last.bytes += bytes * (offset + 1 - last.until);
    last.until = offset + 1;
  }
  return spans;
}
