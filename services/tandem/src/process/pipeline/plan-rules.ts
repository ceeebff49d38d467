import { type FilesVersion, unreadVersion } from '@tandem/admin/last-good';
import { ruleConfigOf, storeSourceOf } from '@tandem/rollup/setup';
import { readRules, requireDestination } from '@tandem/rule-sources';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { PlannedRules } from './running-rules.ts';

/** The keys that name the rules, or that decide whether they are refused. */
export type RuleKeys = Pick<
  TandemConfig['rollup'],
  'rule_files' | 'stream_aggregation_files' | 'per_cluster' | 'max_window' | 'unsupported'
>;

export interface PlannedVersion extends PlannedRules {
  readonly version: FilesVersion<RuleKeys>;
}

export function ruleKeysOf({ rollup }: TandemConfig): RuleKeys {
  const { rule_files, stream_aggregation_files, per_cluster, max_window, unsupported } = rollup;
  return { rule_files, stream_aggregation_files, per_cluster, max_window, unsupported };
}

/** Plans a version of the rule files, by default the present one. @throws {CommandExit} 2, listing every problem */
export function planRules(
  whole: TandemConfig,
  logger: Logger,
  version = unreadVersion(ruleKeysOf(whole)),
  longWindowProblem?: string,
): PlannedVersion {
  const config = { ...ruleConfigOf({ ...whole, rollup: { ...whole.rollup, ...version.keys } }), seen: version.seen };
  const store = storeSourceOf(whole);
  const { cluster_label, replica_label, extra_replica_labels, overrides } = whole.dedup;
  const labels = { cluster_label, replica_label, extra_replica_labels, overrides };
  const source = { config, longWindowProblem, store: store && { ...store, labels } };
  return { rules: readRules(config, logger, longWindowProblem), source, version };
}

/**
 * Plans the rule files as they are now. Unlike a version that is already in force, these must have a destination for
 * their alerts.
 *
 * @throws {CommandExit} 2, listing every problem
 */
export function planNewRules(config: TandemConfig, logger: Logger, version?: FilesVersion<RuleKeys>): PlannedVersion {
  const planned = planRules(config, logger, version);
  requireDestination(config, planned.rules);
  return planned;
}
