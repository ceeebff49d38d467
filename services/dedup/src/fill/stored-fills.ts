import { type FillStep } from '../election/fill/fill-plan.ts';
import { type Cluster, type Shard } from '@tandem/records';

import { type StoredFills } from './cluster-fills.ts';

/** Extracts the fill state from a decoded record of `clusters`. */
export function fillsOf({ fills, watch }: Pick<Cluster | Shard, 'fills' | 'watch'>): StoredFills {
  return { fills: fills.map((step) => ({ ...step, kind: kindOf(step.kind) })), watch };
}

/** An unknown kind from a later version closes the fill. */
function kindOf(kind: string): FillStep['kind'] {
  return kind === 'open' || kind === 'extend' ? kind : 'close';
}
