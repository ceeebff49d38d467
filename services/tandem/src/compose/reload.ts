import { changedKeys } from '@tandem/runtime/config';
import { labelProblems } from '@tandem/dedup';
import { type Reloaded } from '@tandem/runtime/lifecycle';
import { type RootLogger } from '@tandem/runtime/telemetry';

import { type TandemConfig } from '../config/schema.ts';
import { recordsForTargets } from './settings.ts';

/** Keys of dedup that take effect with a restart: the general labels, which no record names, and how work is done. */
const FIXED: ReadonlySet<string> = new Set([
  'dedup.cluster_label',
  'dedup.replica_label',
  'dedup.replay_window',
  'dedup.commit_interval',
  'dedup.commit_bytes',
]);

/** By what rules are read. Whether there is something to compute is decided at the start. */
const OF_RULES: ReadonlySet<string> = new Set([
  'rollup.rule_files',
  'rollup.stream_aggregation_files',
  'rollup.evaluation_interval',
  'rollup.evaluation_offset',
  'rollup.query_offset',
  'rollup.max_window',
  'rollup.unsupported',
  'rollup.federate.match',
  'rollup.federate.match_limit',
]);

/** What ingest goes by that is a tenant's own: what it may send, and by which labels its pairs are told. */
const OF_TENANTS: ReadonlySet<string> = new Set([
  'dedup.overrides',
  'ingest.max_samples',
  'ingest.max_tenants',
  'ingest.max_labels',
  'ingest.max_label_name_length',
  'ingest.max_label_value_length',
  'ingest.max_samples_per_second',
  'ingest.overrides',
]);

/**
 * Reads the rules of a configuration, and returns what puts them in force and tells whether they are others.
 *
 * @throws {Error} with all that is wrong with them
 */
export type ReadRules = (config: TandemConfig) => () => boolean;

/** What a configuration is applied to. */
export interface ReloadTargets {
  readonly logger: Pick<RootLogger, 'level'>;
  /** Told of the configuration by which dedup is to decide from now on. */
  readonly onDedup: (config: TandemConfig) => void;
  /** Told of the configuration by whose limits and labels of tenants ingest is to go from now on. */
  readonly onTenants: (config: TandemConfig) => void;
  /** `undefined`: no rules are computed in this process. */
  readonly readRules: ReadRules | undefined;
}

/** Applies what of a configuration can be applied while a process runs, and says what cannot. */
export class RunningConfig {
  readonly #started: TandemConfig;
  readonly #targets: ReloadTargets;
  #running: TandemConfig;

  /** @param started what the process was started with */
  constructor(started: TandemConfig, targets: ReloadTargets) {
    this.#started = started;
    this.#running = started;
    this.#targets = targets;
  }

  /**
   * Goes by another configuration as far as possible.
   *
   * @throws {Error} where its rules cannot be used, or its labels of tenants not without a restart: nothing is applied
   */
  apply(config: TandemConfig): Reloaded {
    const { readRules } = this.#targets;
    const running = this.#withStartedLabels(config);
    const isApplicable = (key: string): boolean =>
      key === 'log.level' ||
      OF_TENANTS.has(key) ||
      (key.startsWith('dedup.') && !FIXED.has(key)) ||
      (readRules !== undefined && OF_RULES.has(key));
    const useRules = readRules?.(config);
    const restart = changedKeys(this.#started, config).filter((key) => !isApplicable(key));
    // Forward has chosen its topics.
    const isNewToTargets = !recordsForTargets(this.#started) && recordsForTargets(config);
    if (isNewToTargets && readRules !== undefined) restart.push('rollup.rule_files');
    const applied = [...changedKeys(this.#running, config).filter(isApplicable)];
    // The files may be others where the configuration is the same.
    if (useRules?.() === true && !applied.some((key) => OF_RULES.has(key))) applied.push('rollup.rule_files');
    this.#running = running;
    this.#targets.logger.level = config.log.level;
    if (applied.some((key) => key.startsWith('dedup.'))) this.#targets.onDedup(this.#running);
    if (applied.some((key) => OF_TENANTS.has(key))) this.#targets.onTenants(this.#running);
    return { applied, restart };
  }

  #withStartedLabels(config: TandemConfig): TandemConfig {
    const { cluster_label, replica_label } = this.#started.dedup;
    const dedup = { ...config.dedup, cluster_label, replica_label };
    const [problem] = labelProblems(dedup);
    if (problem === undefined) return { ...config, dedup };
    const { path, message } = problem;
    throw new Error(
      `dedup.${path.join('.')}: ${message} (dedup.cluster_label and replica_label change with a restart)`,
    );
  }
}
