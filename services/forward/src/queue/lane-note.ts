import { createHash } from 'node:crypto';

import { type Claim, MAX_PROGRESS_LENGTH } from '@tandem/log';
import { z } from 'zod';

import { parseJson } from './progress.ts';

/** Where a lane resumes. */
export type Place = Pick<Claim, 'position' | 'progress'>;

/** How far each tenant of a partition has been forwarded. */
export interface LaneNote {
  /** The lane of all tenants that are not parked. */
  main: Place;
  readonly parked: Map<string, Place>;
  /** Tenants that have rejoined ahead of the main lane. Their records before the offset are delivered. */
  readonly ahead: Map<string, number>;
  /** The parked tenants that merely have a backlog. They stay within `max_lead` of all others. */
  readonly paced?: ReadonlySet<string>;
  /** Matches the parked tenants whose names did not fit, and a few others. They resume at the committed position. */
  readonly isUnnamed?: (tenant: string) => boolean;
  /** A hash of the `tenant_from` settings that were in force, if the target has any. */
  readonly routing?: string | undefined;
  /** The stored lanes were those of another routing, so all tenants resume at the committed position. */
  readonly isOutdated?: true;
}

/** Each unnamed tenant sets one bit of this many bytes. */
const FILTER_BYTES = 1500;
const natural = z.int().min(0);
const progressOrNull = z.string().nullable();
/** It has `main`, `parked`, `ahead`, `paced`, the filter of unnamed tenants and `routing`. Offsets are relative. */
const stored = z.tuple([
  z.tuple([natural, progressOrNull]),
  z.array(z.tuple([z.string(), natural, progressOrNull])),
  z.array(z.tuple([z.string(), natural])),
  z.array(z.string()),
  z.string(),
  z.string(),
]);

/** Any other progress is that of the main lane. */
export function decodeLanes({ position, progress }: Place, routing?: string): LaneNote {
  const parsed = progress === undefined ? undefined : stored.safeParse(parseJson(progress)).data;
  const oneLane = { parked: new Map<string, Place>(), ahead: new Map<string, number>(), routing };
  if (parsed === undefined) return { main: { position, progress }, ...oneLane };
  const [main, parked, ahead, paced, unnamed, storedRouting] = parsed;
  // A series that waited with a parked tenant may now belong to one whose lane has passed it.
  if (storedRouting !== (routing ?? '')) return { main: { position }, isOutdated: true, ...oneLane };
  const placeOf = (offset: number, text: string | null): Place => ({
    position: position + offset,
    progress: text ?? undefined,
  });
  const filter = Buffer.from(unnamed, 'base64');
  const isUnnamed = (tenant: string): boolean => {
    const { byte, mask } = bitOf(tenant);
    return ((filter[byte] ?? 0) & mask) !== 0;
  };
  return {
    main: placeOf(...main),
    parked: new Map(parked.map(([tenant, ...place]) => [tenant, placeOf(...place)])),
    ahead: new Map(ahead.map(([tenant, offset]) => [tenant, position + offset])),
    ...(paced.length > 0 && { paced: new Set(paced) }),
    routing,
    ...(unnamed === '' ? {} : { isUnnamed }),
  };
}

/**
 * Returns what to commit: the lowest lane's position, and a note if one lane does not say it all. It holds first the
 * parked tenants, then those that are ahead, and then progress. What does not fit is only repeated after a crash.
 */
export function encodeLanes({ main, parked, ahead, paced, routing }: LaneNote): Place {
  const marks = [...ahead].filter(([tenant, offset]) => offset > (parked.get(tenant) ?? main).position);
  if (parked.size === 0 && marks.length === 0) return main;
  const lanes = [...parked].sort(([, a], [, b]) => b.position - a.position);
  const position = Math.min(main.position, lanes.at(-1)?.[1].position ?? Infinity);
  const rowOf = ([tenant, place]: readonly [string, Place]): unknown[] => [tenant, place.position - position, null];
  // This leaves room for the main lane's offset and the brackets.
  let room = MAX_PROGRESS_LENGTH - 64 - (routing?.length ?? 0);
  const fits = (value: unknown): boolean => {
    const length = JSON.stringify(value).length + 1;
    if (length > room) return false;
    room -= length;
    return true;
  };
  const filter = Buffer.alloc(JSON.stringify(lanes.map(rowOf)).length > room ? FILTER_BYTES : 0);
  room -= (filter.length / 3) * 4;
  const named = new Map(lanes.filter((lane) => fits(rowOf(lane))));
  for (const { byte, mask } of lanes.flatMap(([tenant]) => (named.has(tenant) ? [] : bitOf(tenant))))
    filter[byte] = (filter[byte] ?? 0) | mask;
  const pacedNames = [...(paced ?? [])].filter(fits);
  const markRows = marks.map(([tenant, offset]) => [tenant, offset - position]).filter(fits);
  const progressOf = ({ progress }: Place): string | null =>
    progress !== undefined && fits(progress) ? progress : null;
  const note = [
    [main.position - position, progressOf(main)],
    [...named].map(([tenant, place]) => [tenant, place.position - position, progressOf(place)]),
    markRows,
    pacedNames,
    filter.toString('base64'),
    routing ?? '',
  ];
  return { position, progress: JSON.stringify(note) };
}

function bitOf(tenant: string): { readonly byte: number; readonly mask: number } {
  const bit = createHash('sha256').update(tenant).digest().readUInt32BE() % (8 * FILTER_BYTES);
  return { byte: bit >> 3, mask: 1 << (bit & 7) };
}
