// A restore notes itself in the topic `layout`, which every service may read. Earlier releases see the same layout.
import { LogError } from '../log-error.ts';
import type { RecordReader } from '../log.ts';
import { readToBarrier } from '../read.ts';
import type { OutgoingRecord } from '../record.ts';
import { LAYOUT_PARTITION, layoutRecord, type LogLayout } from './layout.ts';

const RESTORED = 'restored';

/** Builds the record that says that the log is a restored copy. It repeats the active layout, or that there is none. */
export function restoreRecord(topic: string, layout: LogLayout | undefined): OutgoingRecord {
  const repeated = layoutRecord(topic, layout ?? { version: 0, partitions: 0, past: [] });
  return { ...repeated, value: layout === undefined ? null : repeated.value, headers: { [RESTORED]: 'true' } };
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
      restoredMs = RESTORED in headers ? timestampMs : undefined;
    });
  } catch (error) {
    // The log may predate the topic.
    if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
  }
  signal.throwIfAborted();
  return restoredMs;
}
