import type { Parts } from '@tandem/records';
import type { MissingClusters, Position } from '@tandem/rules/lanes';

import type { Wait } from '../schedule/waits.ts';
import type { Loss } from './losses.ts';
import { decodePosition, LaneTable } from './positions.ts';
import { decodeWaits } from './waits.ts';

type StoredStepEnd = NonNullable<Parts['end']>;

/** What the last record of a step has besides partials. */
export interface StepEnd {
  readonly position: Position;
  readonly since: Position | undefined;
  readonly missing: MissingClusters | undefined;
  readonly waits: readonly Wait[];
  readonly lost: readonly Loss[];
}

export function encodeStepEnd({ position, since, missing, waits, lost }: StepEnd): StoredStepEnd {
  const table = new LaneTable();
  const after = table.encode(position);
  const before = since === undefined || since.atMs === -Infinity ? null : table.encode(since);
  return {
    position: after,
    since: before,
    ...table.stored,
    missing: Array.from(missing ?? [], ([lane, lastSeenMs]) => ({ lane, lastSeenMs })),
    lost: lost.map((loss) => ({ ...loss, of: loss.of ?? null, noticedMs: loss.noticedMs ?? null })),
    waits,
  };
}

export function decodeStepEnd(end: StoredStepEnd): StepEnd {
  return {
    position: decodePosition(end.position, end),
    since: end.since === null ? undefined : decodePosition(end.since, end),
    missing: new Map(end.missing.map(({ lane, lastSeenMs }) => [lane, lastSeenMs])),
    lost: end.lost.map((loss) => ({ ...loss, of: loss.of ?? undefined, noticedMs: loss.noticedMs ?? undefined })),
    waits: decodeWaits(end.waits),
  };
}
