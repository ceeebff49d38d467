// Finds the labels that a reference has on everything and the store has on nothing, and decides what they mean.
import { METRIC_NAME } from '@tandem/promql/syntax';

import { CLUSTER_LABELS, FAMILY_LABELS, oneOf, type Selector } from './selectors.ts';
import type { Server } from './server.ts';

/** `replica` is the usual name of a replica label, and Thanos Receive adds `tenant_id`. */
const HARMLESS = new Set(['replica', 'tenant_id']);

export interface OneSidedLabel {
  readonly name: string;
  /** Series without a lost label count as missing. The other labels are ignored, and an unclear one rules out a pass. */
  readonly meaning: 'lost' | 'harmless' | 'unclear';
}

/** @param isOfPair whether two replicas have the same value, so that it is no replica label */
export function oneSided(name: string, isOfPair: boolean): OneSidedLabel {
  if (isOfPair || CLUSTER_LABELS.includes(name)) return { name, meaning: 'lost' };
  return { name, meaning: HARMLESS.has(name) ? 'harmless' : 'unclear' };
}

/** A reference that is a store shows no configuration, so this looks at `up`, which has no labels of an exporter's. */
export async function labelsOnlyIn(reference: Server, store: Server, scope: Selector): Promise<readonly string[]> {
  const up = [oneOf(METRIC_NAME, ['up'])];
  const inScope = await store.labelNames([...up, ...scope]);
  const inStore = inScope.length > 0 ? inScope : await store.labelNames(up);
  if (inStore.length === 0) return [];
  const found: string[] = [];
  for (const name of await reference.labelNames([...up, ...scope])) {
    if (inStore.includes(name) || FAMILY_LABELS.includes(name)) continue;
    if ((await reference.labelNames([...up, ...scope, oneOf(name, [''])])).length === 0) found.push(name);
  }
  return found;
}
