// A source commits, with its offset, which lanes it keeps older samples of, so that its next owner reads those too.
import { type Lane, leadingLaneOf, type Position } from '@tandem/rules/lanes';
import { z } from 'zod';

/** A commit's progress must stay short. With more lanes, the samples of all are read. */
const MAX_LENGTH = 2000;

const KEPT = z.object({ fromMs: z.number(), lanes: z.array(z.string()).optional() });

/** The time of the oldest evaluation that needs them (Unix ms), and the lanes, unless they are too many. */
export type Kept = z.infer<typeof KEPT>;

export function keptOf(times: Iterable<readonly [Lane, number]>): Kept | undefined {
  const all = [...times];
  if (all.length === 0) return undefined;
  const fromMs = all.reduce((leastMs, [, timeMs]) => Math.min(leastMs, timeMs), Infinity);
  const lanes = [...new Set(all.map(([lane]) => leadingLaneOf(lane)))];
  return Buffer.byteLength(JSON.stringify(lanes)) > MAX_LENGTH ? { fromMs } : { fromMs, lanes };
}

/** @param more what else the source keeps there */
export function progressOf(kept: Kept | undefined, more: object): string {
  return JSON.stringify({ ...kept, ...more });
}

export function parseKept(progress = '{}'): Kept | undefined {
  return KEPT.safeParse(JSON.parse(progress)).data;
}

/** Adds the lanes that are behind in some results, which may be those of any source. */
export function withLanesBehind(kept: Kept | undefined, positions: Iterable<Position>): Kept | undefined {
  const own = kept?.lanes?.map((lane) => [lane, kept.fromMs] as const) ?? [];
  const all = keptOf([...own, ...Array.from(positions, ({ behind }) => [...behind]).flat()]);
  return kept === undefined || kept.lanes !== undefined
    ? all
    : { fromMs: Math.min(kept.fromMs, all?.fromMs ?? Infinity) };
}
