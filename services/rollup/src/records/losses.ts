// Losses are stored in partials, and in the progress of a source.
import { clusterOf, type Lane, laneOf, tenantOf } from '@tandem/rules/lanes';
import { z } from 'zod';

export const LOSSES = z.array(
  z.object({
    /** Without it, the samples may be anyone's. */
    of: z.object({ tenant: z.string(), cluster: z.string() }).optional(),
    fromMs: z.number(),
    lastMs: z.number(),
    toMs: z.number(),
    noticedMs: z.number().optional(),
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
