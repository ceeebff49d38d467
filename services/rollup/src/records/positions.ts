// The header `lanes` says where groups stand while some of their lanes are behind (SPEC.md, "Lanes").
import type { RecordHeaders } from '@tandem/log';
import { HEADER } from '@tandem/records';
import type { Lane, MissingClusters, Position } from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';
import { z } from 'zod';

/** Groups mostly wait for the same lanes, so each name and each set of names is written once, and cited by index. */
const POSITIONS = z.object({
  names: z.array(z.string()),
  sets: z.array(z.array(z.number())),
  /** By group: its own time, and the time of each set that is behind. */
  groups: z.record(z.string(), z.tuple([z.number(), z.array(z.tuple([z.number(), z.number()]))])),
  missing: z.array(z.tuple([z.string(), z.number()])).optional(),
});

export interface Positions {
  readonly groups: ReadonlyMap<string, Position>;
  /** In a record of `partials`, the clusters that its step lacks. */
  readonly missing?: MissingClusters | undefined;
}

export function positionsHeaderOf({ groups, missing: lacking = new Map() }: Positions): RecordHeaders {
  const missing = [...lacking];
  const unusual = [...groups].filter(
    ([, { atMs, behind }]) => (behind.size > 0 || missing.length > 0) && atMs > -Infinity,
  );
  if (unusual.length === 0) return {};
  const names = new Map<Lane, number>();
  const sets = new Map<string, number>();
  const entries = unusual.map(([id, { atMs, behind }]) => {
    const byTime = new Map<number, number[]>();
    for (const [lane, timeMs] of behind) entryOf(byTime, timeMs, () => []).push(indexIn(names, lane));
    const setOf = (indexes: readonly number[]): number =>
      indexIn(sets, `[${indexes.toSorted((a, b) => a - b).join()}]`);
    return [id, [atMs, Array.from(byTime, ([timeMs, indexes]) => [timeMs, setOf(indexes)])]];
  });
  const value = {
    names: [...names.keys()],
    sets: Array.from(sets.keys(), (text): unknown => JSON.parse(text)),
    groups: Object.fromEntries(entries) as unknown,
    ...(missing.length > 0 && { missing }),
  };
  return { [HEADER.lanes]: JSON.stringify(value) };
}

/** Returns the positions that the headers have. Those of other groups have no lane that is behind. */
export function positionsOf(headers: RecordHeaders): Positions {
  const text = headers[HEADER.lanes];
  if (text === undefined) return { groups: new Map() };
  const { names, sets, groups, missing = [] } = POSITIONS.parse(JSON.parse(text));
  const entries = Object.entries(groups).map(([id, [atMs, times]]) => {
    const behind = times.flatMap(([timeMs, set]) =>
      (sets[set] ?? []).map((name) => [names[name] ?? '', timeMs] as const),
    );
    return [id, { atMs, behind: new Map(behind) }] as const;
  });
  return { groups: new Map(entries), missing: new Map(missing) };
}

function indexIn(table: Map<string, number>, key: string): number {
  return entryOf(table, key, () => table.size);
}
