/**
 * Encodes a claim's progress as the metadata of its offset. It names the offset, because a tool that moves or copies
 * offsets may keep their metadata.
 */
export function offsetMetadata(offset: number, progress: string | undefined): string | null {
  return progress === undefined ? null : `${prefixOf(offset)}${progress}`;
}

/** Returns the progress in an offset's metadata, if it was committed with that offset. */
export function progressAt(offset: number, metadata: string): string | undefined {
  const prefix = prefixOf(offset);
  return metadata.startsWith(prefix) ? metadata.slice(prefix.length) : undefined;
}

function prefixOf(offset: number): string {
  return `tandem@${offset} `;
}
