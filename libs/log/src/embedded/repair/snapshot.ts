import type { Checkpoint } from '../files/commit.ts';
import type { Contents } from '../journal/contents.ts';
import type { LiveSegment } from '../space/copy-records.ts';
import type { Store } from '../store/store.ts';

interface SizedSegment extends LiveSegment {
  /** The size of the file. */
  readonly bytes: number;
}

interface HeldSegment extends LiveSegment {
  /** Lets the file go. */
  readonly release: () => void;
}

interface Snapshot<S extends LiveSegment> {
  readonly checkpoint: Checkpoint;
  /** From the oldest to the newest. */
  readonly segments: S[];
}

/** Returns the log as of one durable commit. Call it in `Journal.settled`. */
export function snapshotOf(contents: Contents): Snapshot<SizedSegment> {
  const bounds = new Map(
    [...contents.partitions].map(([key, { end }]) => [key, { from: contents.start(key), to: end }]),
  );
  const range: LiveSegment['range'] = (partition) => bounds.get(partition) ?? { from: 0, to: 0 };
  const newest = contents.newestBySegment();
  const segments = contents
    .inOrder()
    .map((segment) => ({ segment, keyed: newest.get(segment) ?? [], range, bytes: segment.fileBytes }));
  return { checkpoint: contents.checkpoint(), segments };
}

/** Returns a snapshot whose segments stay readable until they are released, whatever other processes remove. */
export function takeSnapshot({ journal }: Store): Promise<Snapshot<HeldSegment>> {
  return journal.settled(() => {
    const { checkpoint, segments } = snapshotOf(journal.contents);
    const held: HeldSegment[] = [];
    try {
      for (const live of segments) held.push({ ...live, release: live.segment.hold() });
    } catch (error) {
      for (const { release } of held) release();
      throw error;
    }
    return { checkpoint, segments: held };
  });
}
