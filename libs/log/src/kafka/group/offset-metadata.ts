/** The metadata is `tandem@<offset>#<stamp> <progress>`, where the stamp and the progress are each optional. */
const METADATA = /^tandem@(?<offset>\d+)(?:#(?<stamp>\d+))?(?: (?<progress>.*))?$/su;

/**
 * Encodes a claim's progress and stamp as the metadata of its offset. It names the offset, because a tool that moves or
 * copies offsets may keep their metadata.
 */
export function offsetMetadata(offset: number, progress: string | undefined, stamp?: number): string | null {
  if (progress === undefined && stamp === undefined) return null;
  const head = stamp === undefined ? `tandem@${offset}` : `tandem@${offset}#${stamp}`;
  return progress === undefined ? head : `${head} ${progress}`;
}

/** Returns the progress in an offset's metadata, if it was committed with that offset. */
export function progressAt(offset: number, metadata: string): string | undefined {
  const parts = METADATA.exec(metadata)?.groups;
  return parts?.['offset'] === String(offset) ? parts['progress'] : undefined;
}

export function stampIn(metadata: string): number | undefined {
  const stamp = METADATA.exec(metadata)?.groups?.['stamp'];
  return stamp === undefined ? undefined : Number(stamp);
}
