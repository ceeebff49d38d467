// A source commits, with its offset, which clusters it keeps older samples of, so that its next owner reads those too.
import { z } from 'zod';

import type { Lane } from '../engine/lanes.ts';

/** A commit's progress must stay short. With more clusters, the samples of all are read. */
const MAX_LENGTH = 2000;

const KEPT = z.object({ fromMs: z.number(), lanes: z.array(z.string()).optional() });

/** The time of the oldest evaluation that needs them (Unix ms), and the clusters, unless they are too many. */
export type Kept = z.infer<typeof KEPT>;

export function keptOf(times: ReadonlyMap<Lane, number>): Kept | undefined {
  if (times.size === 0) return undefined;
  const fromMs = [...times.values()].reduce((a, b) => Math.min(a, b));
  const lanes = [...times.keys()];
  return Buffer.byteLength(JSON.stringify(lanes)) > MAX_LENGTH ? { fromMs } : { fromMs, lanes };
}

export function parseKept(progress = '{}'): Kept | undefined {
  return KEPT.safeParse(JSON.parse(progress)).data;
}
