import type { Logger } from '@tandem/runtime/telemetry';

import type { RuleSetKeys } from '../config/set-keys.ts';
import type { Listing } from './rule-set.ts';

/**
 * A place that rule sets come from. It only says what it has. The keeper checks the texts, keeps the last good version
 * of each, and stores them in the log for all instances.
 */
export interface RuleSetSource {
  /** Whether its sets may run for all tenants. Only such rules may have long windows. */
  readonly mayHaveSharedSets: boolean;
  isConfigured(keys: RuleSetKeys): boolean;
  /**
   * Begins to follow it, until the signal aborts. Every source is opened, configured or not.
   *
   * @param keys those with which the process has started
   */
  open(keys: RuleSetKeys, context: SourceContext): ListSets;
}

export interface SourceContext {
  readonly signal: AbortSignal;
  readonly logger: Pick<Logger, 'warn'>;
}

/** Says what a source has now. It is called every second with the keys in force, and must neither wait nor throw. */
export type ListSets = (keys: RuleSetKeys) => readonly Listing[];
