import { existsSync } from 'node:fs';

import { CommandExit } from '@tandem/admin/command-exit';
import { unreadableFiles } from '@tandem/admin/unreadable-files';
import { type ConfigSources, formatProblem, parseConfig } from '@tandem/runtime/config';

import { DEFAULT_CONFIG_FILE, UNREAD_CONFIG_FILE } from './default-file.ts';
import { idleSettings, missingLines } from './idle-settings.ts';
import { type TandemConfig, tandemSchema } from './schema.ts';
import { labelTenantWarnings } from './label-tenants.ts';
import { leftBehindProblems, storagePlace } from './storage-place.ts';
import { entryProblems, targetWarnings, topicProblems } from './target-warnings.ts';

export interface LoadedConfig {
  readonly config: TandemConfig;
  /** The file that was read, if any. */
  readonly file: string | undefined;
  readonly warnings: readonly string[];
}

/**
 * Loads the configuration from flags, environment and file.
 *
 * @param argv the flags, without the program and command names
 * @throws {CommandExit} 2, listing every problem
 */
export function loadConfig(argv: readonly string[], file?: string): LoadedConfig {
  return orExit(inspectConfig(argv, file));
}

export interface InspectedConfig {
  /** It is set in spite of problems if those are only files that cannot be read, or lines that are missing. */
  readonly loaded: LoadedConfig | undefined;
  readonly problems: readonly string[];
}

/** Like {@link loadConfig}, but returns the problems. */
export function inspectConfig(argv: readonly string[], file?: string): InspectedConfig {
  return withUnreadFile(inspect(sourcesOf(argv, file)));
}

/** Like {@link loadConfig}, but leaves alertmanager.yml to the alerts service, so that its lack stops no other. */
export function loadServiceConfig(sources: ConfigSources): LoadedConfig {
  return orExit(withUnreadFile(inspect(sources, 'alerts.config_file')));
}

export function sourcesOf(argv: readonly string[], file?: string): ConfigSources {
  const configFile = file ?? (existsSync(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined);
  return { argv, env: process.env, ...(configFile === undefined ? {} : { file: configFile }) };
}

function withUnreadFile(inspected: InspectedConfig): InspectedConfig {
  const { loaded } = inspected;
  if (loaded === undefined || loaded.file !== undefined) return inspected;
  return { loaded, problems: [...inspected.problems, ...unreadDefaultFile(existsSync)] };
}

export function unreadDefaultFile(exists: (file: string) => boolean): readonly string[] {
  const advice = `${UNREAD_CONFIG_FILE}: this file is not read: rename it to ${DEFAULT_CONFIG_FILE}, or add --config.file=${UNREAD_CONFIG_FILE}`;
  return exists(UNREAD_CONFIG_FILE) ? [advice] : [];
}

/** Parses a configuration from YAML text, ignoring flags and the environment. */
export function configFromText(text: string): TandemConfig {
  return orExit(inspect({ argv: [], env: {}, text })).config;
}

function inspect(sources: ConfigSources, unopenedKey?: string): InspectedConfig {
  const outcome = parseConfig(tandemSchema, sources);
  if (!outcome.ok) return { loaded: undefined, problems: outcome.problems.map(formatProblem) };
  const { file, warnings, sourceOf } = outcome;
  const written = outcome.config.storage.path;
  const path = storagePlace(written, sourceOf(['storage', 'path']) === 'flag or variable' ? undefined : file);
  const config = Object.freeze({ ...outcome.config, storage: Object.freeze({ ...outcome.config.storage, path }) });
  // A text comes from the program, and not from an operator who may have forgotten a line.
  const missing = sources.text === undefined ? missingLines(config, (key) => sourceOf(key) !== undefined) : [];
  const unreadable = unreadableFiles(config).filter(({ where }) => where !== unopenedKey);
  const problems = [
    ...unreadable,
    ...missing,
    ...leftBehindProblems(written, path),
    ...entryProblems(config),
    ...topicProblems(config),
  ].map(formatProblem);
  const all = [
    ...warnings,
    ...idleSettings(config),
    ...targetWarnings(config, Date.now()),
    ...labelTenantWarnings(config),
  ];
  return { loaded: { config, file, warnings: all.map(formatProblem) }, problems };
}

function orExit({ loaded, problems }: InspectedConfig): LoadedConfig {
  if (loaded === undefined || problems.length > 0) throw CommandExit.usage(problems.join('\n'));
  return loaded;
}
