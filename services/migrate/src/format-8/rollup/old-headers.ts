// The headers in JSON that checkpoints and partials had in formats 1 to 7.
import type { RecordHeaders } from '@tandem/log';
import { type Checkpoint, decodeWaits } from '@tandem/rollup/stored';
import type { MissingClusters, Position } from '@tandem/rules/lanes';
import { z } from 'zod';

/** Names and sets of names are cited by index. A group has its own time, and that of each set that is behind. */
const LANES = z.object({
  names: z.array(z.string()),
  sets: z.array(z.array(z.number())),
  groups: z.record(z.string(), z.tuple([z.number(), z.array(z.tuple([z.number(), z.number()]))])),
  missing: z.array(z.tuple([z.string(), z.number()])).default([]),
});

const WAITS = z.record(z.string(), z.array(z.tuple([z.string(), z.string(), z.string()])));

/** Returns `undefined` if the header is absent or damaged. */
export function jsonIn<T>(headers: RecordHeaders, name: string, schema: z.ZodType<T>): T | undefined {
  const text = headers[name];
  try {
    return text === undefined ? undefined : schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

interface OldLanes {
  /** It lacks the positions in which no lane is behind. */
  readonly positions: ReadonlyMap<string, Position>;
  readonly missing: MissingClusters;
}

export function lanesIn(headers: RecordHeaders): OldLanes {
  const { names = [], sets = [], groups = {}, missing = [] } = jsonIn(headers, 'lanes', LANES) ?? {};
  const positions = new Map<string, Position>();
  for (const [id, [atMs, times]] of Object.entries(groups)) {
    const behind = new Map<string, number>();
    for (const [timeMs, set] of times) for (const index of sets[set] ?? []) behind.set(names[index] ?? '', timeMs);
    positions.set(id, { atMs, behind });
  }
  return { positions, missing: new Map(missing) };
}

export function waitsIn(headers: RecordHeaders): Checkpoint['waits'] {
  const byGroup = Object.entries(jsonIn(headers, 'waits', WAITS) ?? {});
  return new Map(
    byGroup.map(([id, waits]) => [
      id,
      decodeWaits(waits.map(([lane, reason, cluster]) => ({ lane, reason, cluster }))),
    ]),
  );
}
