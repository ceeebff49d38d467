import { X509Certificate } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

import { CommandExit } from '@tandem/admin/command-exit';
import { type ConfigProblem, type ConfigSources, formatProblem, parseConfig } from '@tandem/runtime/config';
import { readPemFile, readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import { DEFAULT_CONFIG_FILE } from './default-file.ts';
import { idleSettings } from './idle-settings.ts';
import { type TandemConfig, tandemSchema } from './schema.ts';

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
  /** It is set in spite of problems if those are only files that cannot be read. */
  readonly loaded: LoadedConfig | undefined;
  readonly problems: readonly string[];
}

/** Like {@link loadConfig}, but returns the problems. */
export function inspectConfig(argv: readonly string[], file?: string): InspectedConfig {
  const configFile = file ?? (existsSync(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined);
  const inspected = inspect({ argv, env: process.env, ...(configFile === undefined ? {} : { file: configFile }) });
  const { loaded } = inspected;
  if (loaded === undefined || loaded.file !== undefined) return inspected;
  return { ...inspected, loaded: { ...loaded, warnings: [...loaded.warnings, ...unreadDefaultFile(existsSync)] } };
}

/** Prometheus' files end in `.yml`, so people give this one the same extension. */
export function unreadDefaultFile(exists: (file: string) => boolean): readonly string[] {
  const advice = `tandem.yml: this file is not read: rename it to ${DEFAULT_CONFIG_FILE}, or add --config.file=tandem.yml`;
  return exists('tandem.yml') ? [advice] : [];
}

/** Parses a configuration from YAML text, ignoring flags and the environment. */
export function configFromText(text: string): TandemConfig {
  return orExit(inspect({ argv: [], env: {}, text })).config;
}

function inspect(sources: ConfigSources): InspectedConfig {
  const outcome = parseConfig(tandemSchema, sources);
  if (!outcome.ok) return { loaded: undefined, problems: outcome.problems.map(formatProblem) };
  const { config, file, warnings } = outcome;
  const problems = unreadableFiles(config).map(formatProblem);
  return { loaded: { config, file, warnings: [...warnings, ...idleSettings(config)].map(formatProblem) }, problems };
}

function orExit({ loaded, problems }: InspectedConfig): LoadedConfig {
  if (loaded === undefined || problems.length > 0) throw CommandExit.usage(problems.join('\n'));
  return loaded;
}

/** The sibling keys of a `_file` key. */
interface Section {
  readonly enabled?: boolean;
  readonly cert_file?: string;
}

const PEM_KEYS: ReadonlySet<string> = new Set(['ca_file', 'cert_file', 'key_file']);

const PEM_PATH = /\.azuread\.certificate\.\w+_path$/u;
const TEXT_PATH = /_file(?:_path)?$|\.http_headers\..+\.files\[\d+\]$/u;
/** The user chooses the keys of these maps, so a label such as `log_file` names no file. */
const USERS_KEYS = /(?:labels|\.(?:tenant_ids|tags|claims|extensions|endpoint_params|headers))$/u;

/** Opens the file of every key that names one, and returns the problems. */
export function unreadableFiles(config: unknown, path = ''): readonly ConfigProblem[] {
  if (typeof config !== 'object' || config === null || USERS_KEYS.test(path)) return [];
  return Object.entries(config).flatMap(([key, value]: [string, unknown]) => {
    const where = Array.isArray(config) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`;
    if (typeof value !== 'string') return unreadableFiles(value, where);
    try {
      if (PEM_PATH.test(where)) readPemFile(value);
      else if (TEXT_PATH.test(where)) checkReadable(value, key, config);
      return [];
    } catch (error) {
      return [{ where, message: `cannot read the file: ${describeError(error)}` }];
    }
  });
}

function checkReadable(file: string, key: string, section: Section): void {
  // A pipe can be read only once.
  if (statSync(file).isFIFO() || section.enabled === false) return;
  if (PEM_KEYS.has(key)) checkPem(file, key === 'key_file', section);
  else readTextFile(file);
}

function checkPem(file: string, isKey: boolean, { cert_file: certFile }: Section): void {
  const pem = readPemFile(file);
  try {
    if (isKey) createSecureContext({ key: pem, cert: certFile && readPemFile(certFile) });
    else new X509Certificate(pem);
  } catch (cause) {
    throw new Error(`${file} has no ${isKey ? 'key for cert_file' : 'certificate'} in PEM form`, { cause });
  }
}
