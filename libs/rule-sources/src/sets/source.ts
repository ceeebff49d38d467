import type { Logger } from '@tandem/runtime/telemetry';

import type { RuleSetKeys } from '../config/set-keys.ts';
import type { Listing } from './rule-set.ts';

/**
 * A place that rule sets come from, such as Kubernetes. A source only lists the texts that it has. `Keeper` checks
 * them, keeps the last good version of each, and stores that in the log for all instances.
 */
export interface RuleSetSource {
  /** Only rules that run for all tenants may have long windows. */
  readonly mayHaveSetsForAllTenants: boolean;
  /** Those of its keys that a reload applies, because {@link ListSets} reads them. Its other keys need a restart. */
  readonly reloadedKeys: readonly (keyof RuleSetKeys)[];
  isConfigured(keys: RuleSetKeys): boolean;
  /** Lists its sets for `tandem check config`. A source that needs the network lists none. */
  readonly listForCheck: ListSets;
  /**
   * Begins to follow it, until the signal aborts. Every source is opened, configured or not, and listed every second.
   *
   * @param keys those with which the process has started
   */
  open(keys: RuleSetKeys, context: SourceContext): ListSets;
}

export interface SourceContext {
  readonly signal: AbortSignal;
  readonly logger: Pick<Logger, 'warn'>;
}

/** Says what a source has now, given the keys of the last reload. It must neither wait nor throw. */
export type ListSets = (keys: RuleSetKeys) => readonly Listing[];
