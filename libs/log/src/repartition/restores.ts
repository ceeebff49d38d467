// A restore notes itself in the topic `layout`, which every service may read.
import { LogError } from '../log-error.ts';
import type { RecordReader } from '../log.ts';
import { readToBarrier } from '../read.ts';
import type { LogRecord, OutgoingRecord, RecordHeaders } from '../record.ts';
import type { LogLayout } from './layout.ts';
import { LAYOUT_PARTITION, layoutRecord } from './stored-layout.ts';

const RESTORED = 'restored';

/** Builds the record that says that the log is a restored copy. It repeats the active layout, or that there is none. */
export function restoreRecord(topic: string, layout: LogLayout | undefined): OutgoingRecord {
  const repeated = layoutRecord(
    topic,
    layout ?? { version: 0, partitions: 0, past: [], spread: [], fixedPartitions: {} },
  );
  return { ...repeated, value: layout === undefined ? null : repeated.value, headers: { [RESTORED]: 'true' } };
}

/** Returns the headers with which a layout that replaces `record` still tells the time of the restore, if it was one. */
export function keptRestoreHeaders(record: LogRecord | undefined): RecordHeaders {
  const restoredMs = record && restoredMsOf(record);
  return restoredMs === undefined ? {} : { [RESTORED]: String(restoredMs) };
}

function restoredMsOf({ headers, timestampMs }: Pick<LogRecord, 'headers' | 'timestampMs'>): number | undefined {
  return RESTORED in headers ? Number(headers[RESTORED]) || timestampMs : undefined;
}

/** Returns the log time of the last restore (Unix ms), unless the layout has changed since or the record is gone. */
export async function readLastRestore(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  topic: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  let restoredMs: number | undefined;
  try {
    const { start } = await log.bounds(topic, LAYOUT_PARTITION);
    await readToBarrier(log, { topic, partition: LAYOUT_PARTITION, signal }, start, ({ headers, timestampMs }) => {
      restoredMs = restoredMsOf({ headers, timestampMs });
    });
  } catch (error) {
    // The log may predate the topic.
    if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
  }
  signal.throwIfAborted();
  return restoredMs;
}
