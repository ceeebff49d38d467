// What a save says about itself, and which saves a rebuild reads (SPEC.md, "Saves").
import type { WindowPart } from '@tandem/records';

/** `proto/avro/window-part.avsc` describes its fields. */
export type Save = NonNullable<WindowPart['save']>;
export type Mark = Save['marks'][number];

/**
 * Returns the newest saves that follow each other without a gap, oldest first. It goes back no further than an
 * evaluation at a time needs, so the first one tells whether they are enough for that.
 *
 * @param saves in the order in which they were written. They may overlap, because an owner continues what it has read.
 */
export function chainOf<Each extends Save>(saves: readonly Each[], timeMs: number): readonly Each[] {
  const chain: Each[] = [];
  for (const save of saves.toReversed()) {
    const [next] = chain;
    if (next !== undefined && (save.until < (next.from ?? Infinity) || save.until > next.until)) continue;
    chain.unshift(save);
    if (save.wholeFromMs <= timeMs) break;
  }
  return chain;
}
