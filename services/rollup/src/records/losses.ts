// Losses are stored in the header `lost` of partials, and in the progress of a source.
import type { RecordHeaders } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { clusterOf, type Lane, laneOf, tenantOf } from '@tandem/rules/lanes';
import { z } from 'zod';

/** More places than this are named as one, which keeps the header small. */
const MAX_SHORTAGES = 20;

export const LOSSES = z.array(
  z.object({
    /** Without it, the samples may be anyone's. */
    of: z.object({ tenant: z.string(), cluster: z.string() }).optional(),
    fromMs: z.number(),
    lastMs: z.number(),
    toMs: z.number(),
    noticedMs: z.number().optional(),
    /** Whether it only repeats the marks of failing rules, for a release that does not know those. */
    isShortage: z.boolean().optional(),
  }),
);

/** A lost time, and whose samples it had. */
export type Loss = z.infer<typeof LOSSES>[number];

/** Checks whether a lane may have had some of the samples. A sender that is no cluster may have series of any. */
export function isLossOf({ of }: Loss, lane: Lane): boolean {
  if (of === undefined) return true;
  const isOfTenant = of.cluster === '' || clusterOf(lane) === undefined;
  return isOfTenant ? of.tenant === tenantOf(lane) : laneOf(of.tenant, of.cluster) === lane;
}

/** Returns the losses that make a merge stage of 0.5.0 record nothing at a tick, instead of results that lack series. */
export function shortagesAsLosses(failing: readonly Loss['of'][], timeMs: number): readonly Loss[] {
  const places = failing.length > MAX_SHORTAGES ? [undefined] : failing;
  return places.map((of) => ({ of, fromMs: timeMs - 1, lastMs: timeMs, toMs: timeMs, isShortage: true }));
}

export function lossesHeaderOf(losses: readonly Loss[]): RecordHeaders {
  return losses.length === 0 ? {} : { [HEADER.lost]: JSON.stringify(losses) };
}

export function lossesIn(headers: RecordHeaders): readonly Loss[] {
  const text = headers[HEADER.lost];
  if (text === undefined) return [];
  try {
    return LOSSES.parse(JSON.parse(text)).filter(({ isShortage }) => isShortage !== true);
  } catch {
    // A later version may have written it.
    return [];
  }
}
