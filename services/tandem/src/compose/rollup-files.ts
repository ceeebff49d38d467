import { resolve } from 'node:path';

import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { type PlannedGroup, type RuleGroup } from '@tandem/rollup/engine';
import {
  prometheusOffsetOf,
  type ReadAggregation,
  readRuleFile,
  readStreamAggregation,
} from '@tandem/rollup/rule-files';
import { type Logger } from '@tandem/runtime/telemetry';

import { globFiles, yamlFilesAt } from '../alerts/glob.ts';
import { CommandExit } from '../config/command-exit.ts';
import { type TandemConfig } from '../config/schema.ts';

/** Stream aggregations that are computed, and why others are not. */
export interface Aggregations {
  readonly groups: readonly PlannedGroup[];
  /** Each as `file:3:5: …`. */
  readonly refused: readonly string[];
  /** Whether one of them records a metric. */
  readonly records: (metric: string) => boolean;
}

/** What reading a file comes to. */
type FileOutcome<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problems: ReadAggregation['refusals'] };

/**
 * The groups of `rollup.rule_files`.
 *
 * @throws {CommandExit} 2, with a line for everything that is wrong with them
 */
export function readRuleGroups({ rollup }: TandemConfig, logger: Pick<Logger, 'warn'>): readonly RuleGroup[] {
  const defaults = { intervalMs: rollup.evaluation_interval, queryOffsetMs: rollup.query_offset };
  const groups = readAll('rule_files', rollup.rule_files, (text, file) => {
    const outcome = readRuleFile(text, file, defaults);
    if (outcome.ok) warnOf(file, outcome.warnings, logger);
    return outcome.ok ? { ok: true, value: outcome.groups } : outcome;
  }).flat();
  if (rollup.evaluation_offset === 'none') return groups;
  return groups.map((group) => ({ ...group, evaluationOffsetMs: prometheusOffsetOf(group) }));
}

/**
 * The entries of `rollup.stream_aggregation_files`.
 *
 * @throws {CommandExit} 2, with a line for everything that is wrong with them
 */
export function readAggregations({ rollup, forward }: TandemConfig): Aggregations {
  const options = {
    queryOffsetMs: rollup.query_offset,
    maxWindowMs: rollup.max_window,
    isInputForwarded: forward.targets.length > 0,
    env: process.env,
  };
  const read = readAll('stream_aggregation_files', rollup.stream_aggregation_files, (text, file) => {
    const outcome = readStreamAggregation(text, { file, ...options });
    return outcome.ok ? { ok: true, value: { file, aggregations: outcome.aggregations } } : outcome;
  });
  const aggregations = read.flatMap((one) => one.aggregations);
  // Metrics that keep their names are read as they come.
  const names = aggregations.flatMap(({ records, keepsNames }) => (keepsNames ? [] : [...records.values()]));
  return {
    groups: aggregations.flatMap(({ group }) => (group === undefined ? [] : [group])),
    refused: read.flatMap(({ file, aggregations: own }) =>
      own.flatMap(({ name, refusals }) =>
        refusals.map(({ line, column, message }) => `${file}:${line}:${column}: ${name}: ${message}`),
      ),
    ),
    records: (metric) =>
      names.some((name) => (name.startsWith('*') ? metric.endsWith(name.slice(1)) : metric === name)),
  };
}

/** Reads the files of patterns, each once. */
function readAll<T>(
  key: string,
  patterns: readonly string[],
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
    const outcome = read(readTextFile(file), file);
    if (outcome.ok) return [outcome.value];
    problems.push(...outcome.problems.map(({ line, column, message }) => `${file}:${line}:${column}: ${message}`));
    return [];
  };
  const files = new Set(patterns.flatMap((pattern) => orProblem(() => filesOf(pattern))));
  const values = [...files].flatMap((file) => orProblem(() => readOne(file)));
  if (problems.length > 0) throw new CommandExit(EXIT_CODES.usage, problems.join('\n'));
  return values;
}

/** The paths are absolute: a group is known by the name of its file, also to instances that were started elsewhere. */
function filesOf(pattern: string): readonly string[] {
  const found = globFiles(pattern).flatMap(yamlFilesAt);
  if (found.length === 0) throw new Error(`there is no file ${pattern}`);
  return found.map((file) => resolve(file));
}

function warnOf(file: string, warnings: ReadAggregation['notes'], logger: Pick<Logger, 'warn'>): void {
  for (const { line, column, message } of warnings) {
    logger.warn({ reason: `${file}:${line}:${column}: ${message}` }, 'a part of a file is not read');
  }
}
