import type { RuleConfig } from '../config/rule-config.ts';
import type { RuleSetKeys } from '../config/set-keys.ts';
import { RESOURCES } from './resources.ts';
import type { RuleSetSource } from './source.ts';
import { TENANT_FILES } from './tenant-files.ts';

export const SOURCES: readonly RuleSetSource[] = [TENANT_FILES, RESOURCES];

/** Returns whether rules come from any of these. They cannot do without the topic `rule-sets`. */
export function hasRuleSets(keys: RuleSetKeys): boolean {
  return SOURCES.some((source) => source.isConfigured(keys));
}

/** Returns whether rollup has anything to run, and therefore uses the topic `rule-sets`. */
export function hasAnyRules(keys: RuleConfig['rollup']): boolean {
  const { rule_files: rules, stream_aggregation_files: aggregations } = keys;
  return hasRuleSets(keys) || rules.length + aggregations.length > 0;
}

/** Returns whether a rule set may bring a long window at any time. */
export function mayBringLongWindows(keys: RuleSetKeys): boolean {
  return SOURCES.some((source) => source.mayHaveSetsForAllTenants && source.isConfigured(keys));
}

/** Returns whether a reload applies a key of rule sets, given as in `rollup.tenant_limits.max_rules`. */
export function isReloadedSetKey(path: string): boolean {
  const [section, key] = path.split(/[.[]/u);
  const reloaded = ['tenant_limits', ...SOURCES.flatMap(({ reloadedKeys }) => reloadedKeys)];
  return section === 'rollup' && reloaded.some((each) => each === key);
}
