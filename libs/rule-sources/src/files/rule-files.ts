import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { filesMatching, ruleFilesAt } from '@tandem/admin/glob';
import { readOnce } from '@tandem/admin/last-good';
import { type ReadAggregation, readStreamAggregation } from '@tandem/aggregates/stream';
import { oddCharacters } from '@tandem/go/yaml';
import { prometheusOffsetOf, readRuleFile, type RuleDefaults } from '@tandem/rules/files';
import { isOnlyLabel, rolesOf } from '@tandem/prometheus/series';
import { type ClusterLabels, groupNameOf, type PlannedGroup, rulesIdOf } from '@tandem/rules/groups';
import type { RuleGroup } from '@tandem/rules/planning';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import { isAlerting } from '../config/alerting.ts';
import type { RuleConfig } from '../config/rule-config.ts';
import { type StoredNames, withStoredName } from '../config/stored-names.ts';

interface Aggregations {
  readonly groups: readonly PlannedGroup[];
  /** The reasons why entries cannot be computed, each formatted as `file:3:5: …`. */
  readonly refused: readonly string[];
  /** The metrics that aggregations produce. A leading `*` stands for any name. */
  readonly names: readonly string[];
}

interface Reader {
  readonly seen: RuleConfig['seen'];
  readonly logger: Pick<Logger, 'warn'>;
}

type FileOutcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problems: ReadAggregation['refusals'] };

export function ruleDefaultsOf(config: RuleConfig): RuleDefaults {
  const { evaluation_interval: intervalMs, query_offset: queryOffsetMs, unsupported } = config.rollup;
  return { intervalMs, queryOffsetMs, withAlerting: isAlerting(config), keepsUnparsed: unsupported === 'skip' };
}

/** Reads `rollup.rule_files`. @throws {CommandExit} 2, listing every problem */
export function readRuleGroups(config: RuleConfig, logger: Pick<Logger, 'warn'>): readonly RuleGroup[] {
  const { rollup, dedup, seen, storedNames } = config;
  const groups = readAll('rule_files', rollup.rule_files, { seen, logger }, (text, file) => {
    const outcome = readRuleFile(text, file, ruleDefaultsOf(config));
    if (outcome.ok) logWarnings(file, outcome.warnings, logger);
    return outcome.ok ? { ok: true, value: outcome.groups } : outcome;
  }).flat();
  const isPerCluster = perClusterTest(rollup, groups, { seen, logger });
  const perCluster = perClusterSettings(dedup);
  return groups.map((group) => ({
    ...withStoredName(group, storedNames),
    ...(rollup.evaluation_offset === 'prometheus' && { evaluationOffsetMs: prometheusOffsetOf(group) }),
    ...(isPerCluster(group) && perCluster),
  }));
}

/** @throws {CommandExit} 2 if `rollup.per_cluster` names a file or group that is not loaded, because the clusters would be mixed */
function perClusterTest(
  { per_cluster: { files: patterns, groups: names }, rule_files: loaded }: RuleConfig['rollup'],
  groups: readonly RuleGroup[],
  reader: Reader,
): (group: RuleGroup) => boolean {
  if (patterns.length + names.length === 0) return () => false;
  const files = new Set(readAll('per_cluster.files', patterns, reader, (_, file) => ({ ok: true, value: file })));
  const known = new Set(loaded.flatMap((pattern) => readOnce(reader.seen?.files, pattern, expandPattern)));
  const problems = [
    ...[...files].filter((file) => !known.has(file)).map((file) => `files: ${file} is not among rollup.rule_files`),
    ...names
      .filter((name) => !groups.some((group) => group.name === name))
      .map((name) => `groups: no rule file has a group "${name}"`),
  ];
  if (problems.length > 0)
    throw CommandExit.usage(problems.map((problem) => `rollup.per_cluster.${problem}`).join('\n'));
  return ({ file, name }) => files.has(file) || names.includes(name);
}

/** Returns a function that applies `rollup.per_cluster` to a group of any file, without reading the configured ones. */
export function perClusterAsIn(
  { rollup: { per_cluster }, dedup }: RuleConfig,
  isAll: boolean,
): (group: RuleGroup) => RuleGroup {
  const files = new Set(filesMatching(per_cluster.files).map((file) => resolve(file)));
  return (group) =>
    isAll || files.has(resolve(group.file)) || per_cluster.groups.includes(group.name)
      ? { ...group, ...perClusterSettings(dedup) }
      : group;
}

/** Returns what makes a group run for each cluster. */
export function perClusterSettings(dedup: RuleConfig['dedup']): Pick<RuleGroup, 'perCluster' | 'isLabel'> {
  const perCluster = clusterLabelsOf(dedup);
  const { names } = dedup;
  if (names.clusters.length + names.labels.length === 0) return { perCluster };
  const roleOf = rolesOf(names);
  return { perCluster, isLabel: (name) => isOnlyLabel(roleOf(name)) };
}

export function clusterLabelsOf({ cluster_label: general, overrides }: RuleConfig['dedup']): ClusterLabels {
  const ofTenants = overrides.flatMap(({ tenant, cluster_label: label = general }) =>
    label === general ? [] : [{ tenant, label }],
  );
  return { general, ofTenants };
}

/** Reads `rollup.stream_aggregation_files`. @throws {CommandExit} 2, listing every problem */
export function readAggregations(
  { rollup, forward, seen, storedNames }: RuleConfig,
  logger: Pick<Logger, 'warn'>,
): Aggregations {
  const options = {
    queryOffsetMs: rollup.query_offset,
    maxWindowMs: rollup.max_window,
    isInputForwarded: forward.targets.length > 0,
    env: process.env,
  };
  const files = readAll('stream_aggregation_files', rollup.stream_aggregation_files, { seen, logger }, (text, file) => {
    const outcome = readStreamAggregation(text, { file, ...options });
    if (outcome.ok) logWarnings(file, oddCharacters(text, 'settings'), logger);
    return outcome.ok ? { ok: true, value: { file, aggregations: outcome.aggregations } } : outcome;
  });
  const aggregations = files.flatMap((file) => file.aggregations);
  // If an aggregation keeps metric names, rules read the input metric instead of its output.
  const names = aggregations.flatMap(({ records, keepsNames }) => (keepsNames ? [] : [...records.values()]));
  return {
    groups: aggregations.flatMap(({ group }) => (group === undefined ? [] : [underStoredName(group, storedNames)])),
    refused: files.flatMap(({ file, aggregations: entries }) =>
      entries.flatMap(({ name, refusals }) =>
        refusals.map(({ line, column, message }) => `${file}:${line}:${column}: ${name}: ${message}`),
      ),
    ),
    names,
  };
}

function underStoredName(planned: PlannedGroup, names: StoredNames | undefined): PlannedGroup {
  const storedAs = names?.[groupNameOf(planned.id)];
  if (storedAs === undefined) return planned;
  const id = `${storedAs.file};${storedAs.name}${rulesIdOf(planned.id)}`;
  return { ...planned, id, group: { ...planned.group, storedAs } };
}

/** Returns a function that tells whether a metric is among the names of aggregations. */
export function aggregatedAs(names: Aggregations['names']): (metric: string) => boolean {
  return (metric) => names.some((name) => (name.startsWith('*') ? metric.endsWith(name.slice(1)) : metric === name));
}

/** Reads every file that matches one of the patterns exactly once. */
function readAll<T>(
  key: string,
  patterns: readonly string[],
  { seen, logger }: Reader,
  read: (text: string, file: string) => FileOutcome<T>,
): readonly T[] {
  const problems: string[] = [];
  const orProblem = <Value>(step: () => readonly Value[]): readonly Value[] => {
    try {
      return step();
    } catch (error) {
      problems.push(`rollup.${key}: ${describeError(error)}`);
      return [];
    }
  };
  const readOne = (file: string): readonly T[] => {
    const outcome = read(readOnce(seen?.texts, file, readTextFile), file);
    if (outcome.ok) return [outcome.value];
    problems.push(...outcome.problems.map(({ line, column, message }) => `${file}:${line}:${column}: ${message}`));
    return [];
  };
  const filesOf = (pattern: string): readonly string[] => {
    const found = readOnce(seen?.files, pattern, expandPattern);
    if (found.length === 0)
      logger.warn({ reason: `rollup.${key}: no file matches ${pattern}` }, 'rules may be missing');
    return found;
  };
  const files = new Set(patterns.flatMap((pattern) => orProblem(() => filesOf(pattern))));
  const values = [...files].flatMap((file) => orProblem(() => readOne(file)));
  if (problems.length > 0) throw CommandExit.usage(problems.join('\n'));
  return values;
}

/**
 * Returns absolute paths, because a new group is named by its file, whatever the working directory is.
 */
function expandPattern(pattern: string): readonly string[] {
  return ruleFilesAt(pattern).map((file) => resolve(file));
}

function logWarnings(file: string, warnings: ReadAggregation['notes'], logger: Pick<Logger, 'warn'>): void {
  for (const { line, column, message } of warnings) {
    logger.warn({ reason: `${file}:${line}:${column}: ${message}` }, 'part of a rule file may not work as meant');
  }
}
