import { filesMatching } from '@tandem/admin/glob';
import { labelProblems } from '@tandem/dedup';
import type { TargetConfig } from '@tandem/forward';
import { forwardsRollups, hasRules } from '@tandem/rollup/setup';
import { hasRuleSets, isReloadedSetKey } from '@tandem/rule-sources';
import { changedKeys } from '@tandem/runtime/config';
import type { Reloaded } from '@tandem/runtime/lifecycle';
import type { RootLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';

/** The dedup keys that need a restart: tuning, and the default labels, which records do not carry. */
const RESTART_KEYS: ReadonlySet<string> = new Set([
  'dedup.labels',
  'dedup.cluster_label',
  'dedup.replica_label',
  'dedup.extra_replica_labels',
  'dedup.replay_window',
  'dedup.commit_interval',
  'dedup.commit_spacing',
  'dedup.commit_bytes',
]);

/** The reloadable rollup keys. Whether rollup runs at all is decided at startup. */
const RULE_KEYS: ReadonlySet<string> = new Set([
  'rollup.rule_files',
  'rollup.stream_aggregation_files',
  'rollup.evaluation_interval',
  'rollup.evaluation_offset',
  'rollup.query_offset',
  'rollup.max_window',
  'rollup.unsupported',
  'rollup.backfill.url',
  'rollup.backfill.http_config_file',
  'rollup.backfill.drop_labels',
  'rollup.per_cluster.files',
  'rollup.per_cluster.groups',
]);

/** The keys that hold tenant limits and labels, which ingest can reload. */
const TENANT_KEYS: ReadonlySet<string> = new Set([
  'dedup.overrides',
  'ingest.max_samples',
  'ingest.max_tenants',
  'ingest.max_labels',
  'ingest.max_label_name_length',
  'ingest.max_label_value_length',
  'ingest.max_samples_per_second',
  'ingest.max_series_per_cluster',
  'ingest.max_series_per_tenant',
  'ingest.relabel_configs',
  'ingest.overrides',
]);

const isOfIngest = (key: string): boolean => TENANT_KEYS.has(key) || key.startsWith('ingest.otlp.');

/**
 * Reads the configured rules. The returned function activates them and reports whether they changed.
 *
 * @throws {Error} listing every problem
 */
export type ReadRules = (config: TandemConfig) => Promise<() => Promise<boolean>>;

/** Applies changed forward targets. @throws {Error} without applying anything */
export type OnTargets = (before: readonly TargetConfig[], after: readonly TargetConfig[]) => void;

interface ReloadTargets {
  readonly logger: Pick<RootLogger, 'level'>;
  /** Called when a dedup setting has changed. */
  readonly onDedup: (config: TandemConfig) => void;
  /** Called when a tenant's limits or labels have changed. */
  readonly onTenants: (config: TandemConfig) => void;
  readonly onReloaded?: (config: TandemConfig) => void;
  /** Returns the log's stored partition count. A user can set `stream.partitions` to that without a restart. */
  readonly partitions?: () => number | undefined;
  readonly onTargets?: OnTargets | undefined;
  /** Undefined if this process does not run rollup. */
  readonly readRules: ReadRules | undefined;
}

/**
 * Applies the reloadable keys of a new configuration and reports the keys that need a restart. SIGHUP and `POST
 * /-/reload` (with `web.enable_lifecycle`) both lead here.
 */
export class RunningConfig {
  readonly #initial: TandemConfig;
  readonly #targets: ReloadTargets;
  #running: TandemConfig;
  #inForce: TandemConfig;
  #awaitingRestart: readonly string[] = [];

  constructor(initial: TandemConfig, targets: ReloadTargets) {
    this.#initial = initial;
    this.#running = initial;
    this.#inForce = initial;
    this.#targets = targets;
  }

  /** The configuration in force. Keys that need a restart have the values that the process started with. */
  get current(): TandemConfig {
    return this.#inForce;
  }

  /** The keys that the last reload changed, but could not apply. */
  get awaitingRestart(): readonly string[] {
    return this.#awaitingRestart;
  }

  /** Lists the files that a reload reads: the configuration and, if this process runs rollup, the rules. */
  files(configFile: string | undefined): readonly string[] {
    const { rule_files: rules, stream_aggregation_files: aggregations } = this.#inForce.rollup;
    const patterns = this.#targets.readRules === undefined ? [] : [...rules, ...aggregations];
    return [...(configFile === undefined ? [] : [configFile]), ...filesMatching(patterns)];
  }

  /** @throws {Error} without applying anything, if the rules cannot run or the tenant labels need a restart */
  async apply(config: TandemConfig): Promise<Reloaded> {
    const { readRules, onTargets } = this.#targets;
    const running = this.#withInitialLabels(config);
    const isApplicable = (key: string): boolean =>
      key === 'log.level' ||
      key === 'process.threads' ||
      key === 'stream.encoding' ||
      (key === 'stream.partitions' && config.stream.partitions === this.#targets.partitions?.()) ||
      key === 'forward.targets' ||
      key === 'rollup.federate.match' ||
      isOfIngest(key) ||
      // The topic of the rule sets is checked at startup.
      (readRules !== undefined && isReloadedSetKey(key) && hasRuleSets(this.#initial.rollup)) ||
      (key.startsWith('dedup.') && !RESTART_KEYS.has(key)) ||
      (readRules !== undefined && (RULE_KEYS.has(key) || key.startsWith('rollup.alerting.')));
    const activateRules = await readRules?.(config);
    const restart = changedKeys(this.#initial, config).filter((key) => !isApplicable(key));
    // Forward chooses its topics at startup.
    const isNewToTargets = !forwardsRollups(this.#initial) && hasRules(config);
    if (isNewToTargets && readRules !== undefined) restart.push('rollup.rule_files');
    const applied = [...changedKeys(this.#running, config).filter(isApplicable)];
    if (applied.includes('forward.targets')) onTargets?.(this.#running.forward.targets, config.forward.targets);
    // The rule files may have changed even if the configuration has not.
    if ((await activateRules?.()) === true && !applied.some((key) => RULE_KEYS.has(key) || isReloadedSetKey(key)))
      applied.push('rollup.rule_files');
    this.#running = running;
    this.#inForce = changedKeys(this.#initial, config)
      .filter(isApplicable)
      .reduce((merged, key) => withKeyOf(merged, config, key.split('.')) as TandemConfig, this.#initial);
    this.#awaitingRestart = restart;
    this.#targets.logger.level = config.log.level;
    if (applied.some((key) => key.startsWith('dedup.'))) this.#targets.onDedup(this.#running);
    if (applied.some(isOfIngest)) this.#targets.onTenants(this.#running);
    this.#targets.onReloaded?.(this.#inForce);
    return { applied, restart };
  }

  #withInitialLabels(config: TandemConfig): TandemConfig {
    const { cluster_label, replica_label, extra_replica_labels } = this.#initial.dedup;
    const dedup = { ...config.dedup, cluster_label, replica_label, extra_replica_labels };
    const [problem] = labelProblems(dedup);
    if (problem === undefined) return { ...config, dedup };
    const { path, message } = problem;
    throw new Error(
      `dedup.${path.join('.')}: ${message} (dedup.cluster_label, replica_label and extra_replica_labels need a restart to change)`,
    );
  }
}

/** Copies `base`, with the value that `source` has at a path. */
function withKeyOf(base: unknown, source: unknown, [key, ...rest]: readonly string[]): unknown {
  if (key === undefined) return source;
  const to = base as Record<string, unknown>;
  const from = source as Record<string, unknown>;
  return { ...to, [key]: withKeyOf(to[key], from[key], rest) };
}
