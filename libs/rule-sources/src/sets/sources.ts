import type { RuleSetKeys } from '../config/set-keys.ts';
import { RESOURCES } from './resources.ts';
import type { RuleSetSource } from './source.ts';
import { TENANT_FILES } from './tenant-files.ts';

export const SOURCES: readonly RuleSetSource[] = [TENANT_FILES, RESOURCES];

/** Returns whether rules come from any of these, and therefore need the topic `rule-sets`. */
export function hasRuleSets(keys: RuleSetKeys): boolean {
  return SOURCES.some((source) => source.isConfigured(keys));
}

/** Returns whether a rule set may bring a long window at any time. */
export function mayBringLongWindows(keys: RuleSetKeys): boolean {
  return SOURCES.some((source) => source.mayHaveSharedSets && source.isConfigured(keys));
}
