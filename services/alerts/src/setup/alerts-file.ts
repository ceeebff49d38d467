import { createHash } from 'node:crypto';
import path from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { readOnce, type SeenFiles } from '@tandem/admin/last-good';
import type { MatcherMode } from '@tandem/alertmanager';
import { type AlertmanagerConfig, readAlertmanagerConfig } from '@tandem/alertmanager/config';
import type { Templates } from '@tandem/alertmanager/templates';
import type { Problem } from '@tandem/go/yaml';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError, TandemError } from '@tandem/runtime/errors';

import { createIntegrations } from '../receivers/create-integrations.ts';
import { unsupportedReceivers } from '../receivers/unsupported.ts';
import { loadTemplates } from './template-files.ts';

/** The values of `--enable-feature` that choose how the file's matchers are read. */
export const MATCHER_MODES: ReadonlyMap<string, MatcherMode> = new Map([
  ['classic-mode', 'classic'],
  ['utf8-strict-mode', 'utf8-strict'],
]);

export interface AlertsConfigFile {
  readonly config: AlertmanagerConfig;
  readonly templates: Templates;
  /** The value of the `alertmanager_config_hash` metric. */
  readonly hash: number;
  readonly warnings: readonly string[];
}

/**
 * Reads and validates an alertmanager.yml.
 *
 * @throws {TandemError} `TANDEM_ALERTS_CONFIG`, listing every problem with its position
 */
export function readAlertsConfigFile(file: string, mode: MatcherMode, seen?: SeenFiles): AlertsConfigFile {
  const checked = checkAlertsFile(file, mode, seen);
  const { config, templates, text, warnings } = checked;
  if (config === undefined || templates === undefined || !isUsable(checked)) {
    throw new TandemError('TANDEM_ALERTS_CONFIG', [...checked.problems, ...checked.templateProblems].join('; '));
  }
  return { config, templates, hash: configHashMetric(text), warnings };
}

/**
 * Validates the alertmanager.yml in `alerts.config_file`, if that is set, and returns its warnings.
 *
 * @throws {CommandExit} 2, listing every problem
 */
export function validateAlertsConfig(
  {
    alerts,
  }: {
    readonly alerts: { readonly config_file?: string | undefined };
  },
  seen?: SeenFiles,
): readonly string[] {
  if (alerts.config_file === undefined) return [];
  const refusal = (problems: readonly unknown[]): CommandExit =>
    CommandExit.usage(problems.map((problem) => `alerts.config_file: ${describeError(problem)}`).join('\n'));
  const checked = checkAlertsFile(alerts.config_file, 'default', seen);
  const { config, problems, templateProblems, warnings } = checked;
  if (config === undefined || !isUsable(checked)) throw refusal([...problems, ...templateProblems]);
  try {
    checkIntegrations(config);
  } catch (error) {
    throw refusal([error]);
  }
  return warnings;
}

/** Opens the receivers and their certificates without connecting. @throws {TandemError} if one is unusable */
export function checkIntegrations(config: AlertmanagerConfig): void {
  void createIntegrations(config, { externalUrl: '', version: '', environment: process.env }).close();
}

/** The result of checking an alertmanager.yml. Problems and warnings are printable lines. */
export interface CheckedFile {
  readonly file: string;
  /** Empty if the file could not be read. */
  readonly text: string;
  /** Undefined if the file could not be parsed. */
  readonly config: AlertmanagerConfig | undefined;
  /** Present whenever `config` is. */
  readonly templates?: Templates;
  readonly problems: readonly string[];
  readonly templateProblems: readonly string[];
  readonly warnings: readonly string[];
}

/** Checks an alertmanager.yml and its templates. It never throws: read errors are returned as problems. */
export function checkAlertsFile(file: string, mode: MatcherMode, seen?: SeenFiles): CheckedFile {
  let text: string;
  try {
    text = readOnce(seen?.texts, file, readTextFile);
  } catch (error) {
    return { file, text: '', config: undefined, problems: [describeError(error)], templateProblems: [], warnings: [] };
  }
  const directory = path.dirname(file);
  const resolvePath = (name: string): string => (path.isAbsolute(name) ? name : path.join(directory, name));
  const outcome = readAlertmanagerConfig(text, { mode, resolvePath });
  if (!outcome.ok) {
    const problems = outcome.problems.map((problem) => formatProblem(file, problem));
    return { file, text, config: undefined, problems, templateProblems: [], warnings: [] };
  }
  const { refused, unused } = unsupportedReceivers(outcome.config);
  const { templates, problems: templateProblems } = loadTemplates(
    outcome.config.templates,
    outcome.config.global.authored_labels,
    seen,
  );
  return {
    file,
    text,
    config: outcome.config,
    problems: refused,
    templates,
    templateProblems,
    warnings: [...outcome.warnings.map((warning) => formatProblem(file, warning)), ...unused],
  };
}

export function isUsable({ problems, templateProblems }: CheckedFile): boolean {
  return problems.length === 0 && templateProblems.length === 0;
}

function formatProblem(file: string, { line, column, message }: Problem): string {
  return `${file}:${line}:${column}: ${message}`;
}

/** Hashes the file like Alertmanager does: the first 48 bits of its MD5, little-endian. */
export function configHashMetric(text: string): number {
  return createHash('md5').update(text).digest().readUIntLE(0, 6);
}
