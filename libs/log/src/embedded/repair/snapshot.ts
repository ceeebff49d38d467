import type { Checkpoint } from '../files/commit.ts';
import type { LiveSegment } from '../space/copy-records.ts';
import type { Store } from '../store/store.ts';

export interface HeldSegment extends LiveSegment {
  /** Lets the file go. */
  readonly release: () => void;
}

export interface Snapshot {
  readonly checkpoint: Checkpoint;
  /** From the oldest to the newest. Each stays readable until it is released, whatever other processes remove. */
  readonly segments: HeldSegment[];
}

/** Returns the log as of one durable commit. */
export function takeSnapshot({ journal }: Store): Promise<Snapshot> {
  return journal.settled(() => {
    const { contents } = journal;
    const checkpoint = contents.checkpoint();
    const bounds = new Map(
      [...contents.partitions].map(([key, { end }]) => [key, { from: contents.start(key), to: end }]),
    );
    const range: LiveSegment['range'] = (partition) => bounds.get(partition) ?? { from: 0, to: 0 };
    const newest = contents.newestBySegment();
    const segments: HeldSegment[] = [];
    try {
      for (const segment of contents.inOrder()) {
        segments.push({ segment, keyed: newest.get(segment) ?? [], range, release: segment.hold() });
      }
    } catch (error) {
      for (const { release } of segments) release();
      throw error;
    }
    return { checkpoint, segments };
  });
}
