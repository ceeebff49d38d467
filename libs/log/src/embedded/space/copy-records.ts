import type { EncodedRecord } from '../files/frame-body.ts';
import { patiently } from '../files/reads.ts';
import type { Entry, Segment } from '../files/segment.ts';
import type { DamageRegister } from '../access/damage-register.ts';

/** Long work gives way to the event loop after this many bytes. */
const TURN_BYTES = 1_048_576;

/** The records of a segment that are still part of the log. */
export interface LiveSegment {
  readonly segment: Segment;
  /** Those of compacted partitions. */
  readonly keyed: readonly Entry[];
  /** Returns the offsets that count in a partition that is not compacted. `to` is exclusive. */
  readonly range: (partition: string) => { readonly from: number; readonly to: number };
}

export type RecordSink = (record: EncodedRecord, offset: number, timeMs: number) => Promise<void> | undefined;

/**
 * Reads and checks a segment's live records, partition by partition. It passes on the good ones and reports the others.
 *
 * @throws {SegmentReplaced}
 */
export async function copyRecords(
  { segment, keyed, range }: LiveSegment,
  damage: DamageRegister,
  sink: RecordSink,
): Promise<void> {
  const release = segment.hold();
  const damaged: Entry[] = [];
  try {
    const others = await patiently(() =>
      [...segment.extents].flatMap(([partition, extent]) => {
        const { from, to } = range(partition);
        if (extent.to <= from || extent.from >= to) return [];
        return segment.entries(partition).filter(({ offset }) => offset >= from && offset < to);
      }),
    );
    let bytes = 0;
    for (const entry of [...keyed, ...others]) {
      const stored = await patiently(() => segment.read(entry));
      if (stored === undefined) damaged.push(entry);
      else await sink({ ...entry, pieces: [stored] }, entry.offset, entry.timeMs);
      bytes += entry.length;
      if (bytes < TURN_BYTES) continue;
      bytes = 0;
      await new Promise(setImmediate);
    }
  } finally {
    release();
  }
  damage.reportRecords(damaged);
}

/** Drops records that came before. Segments overlap only if some were taken up again after damage. */
export function withoutRepeats(sink: RecordSink): RecordSink {
  const ends = new Map<string, number>();
  return (record, offset, timeMs) => {
    if (record.key !== undefined) return sink(record, offset, timeMs);
    if (offset < (ends.get(record.partition) ?? 0)) return undefined;
    ends.set(record.partition, offset + 1);
    return sink(record, offset, timeMs);
  };
}
