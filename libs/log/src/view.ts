import { type ReadRequest, type RecordReader } from './log.ts';
import { type LogRecord } from './record.ts';

/** What is read to a barrier. */
export interface ViewSource {
  readonly topic: string;
  readonly partition: number;
  /** Ends the reading. */
  readonly signal: AbortSignal;
}

/**
 * Applies everything that was acknowledged before the call, and possibly newer records. On a compacted topic it sees
 * every key that was there.
 *
 * @returns the offset to read on from
 */
export async function readToBarrier(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  source: ViewSource,
  from: number,
  apply: (record: LogRecord) => void,
): Promise<number> {
  const { end } = await reader.bounds(source.topic, source.partition);
  let next = from;
  for await (const batch of reader.read({ ...source, from, until: end, catchUp: true })) {
    for (const record of batch.records) apply(record);
    next = batch.nextOffset;
  }
  return Math.max(next, end);
}

/** Tells a driver where a read ends, given the end of the partition as it has just seen it. */
export function endOfRead({ until = Infinity, catchUp = false }: ReadRequest, partitionEnd: number): number {
  return catchUp ? Math.max(until, partitionEnd) : until;
}
