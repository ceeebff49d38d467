import type { z } from 'zod';

import { describeError } from '../errors/describe-error.ts';
import { settableKeys } from './config-key.ts';
import { ignoredKeysWarning } from './ignored-keys.ts';
import type { ConfigProblem } from './problem.ts';
import type { Secret } from './secret.ts';
import { emptyKeys } from './sources/empty-keys.ts';
import { readSecretFiles, resolveFilePaths } from './sources/file-references.ts';
import { ENV_CONFIG_FILE, type Flags, readEnv, readFlags } from './sources/flags-and-env.ts';
import { Origins } from './sources/origins.ts';
import { assign, coerce, isRawMap, type RawMap } from './sources/raw-tree.ts';
import { YamlSource } from './sources/yaml-source.ts';
import { readTextFile } from './text-file.ts';
import { problemsOf } from './zod-issues.ts';

/** Makes a type read-only recursively, except for secrets and URLs. */
export type DeepReadonly<Value> = Value extends Secret | URL | string | number | boolean | null | undefined
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly DeepReadonly<Item>[]
    : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

/** The compiled configuration of a schema. */
export type ConfigOf<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

/** The order of precedence is flags, environment, file, defaults. */
export interface ConfigSources {
  /** The file to read when neither `--config.file` nor `TANDEM_CONFIG_FILE` names one. */
  readonly file?: string;
  /** Replaces the file's content. `file` then only names it in messages. */
  readonly text?: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The flags, without program and command: `['--web.listen-address=:9460']`. */
  readonly argv: readonly string[];
  /** Reads a text file. Defaults to reading from disk. */
  readonly readFile?: (path: string) => string;
}

/** A valid configuration, or all of its problems. */
export type ConfigOutcome<Config> =
  | {
      readonly ok: true;
      readonly config: Config;
      readonly file: string | undefined;
      readonly warnings: readonly ConfigProblem[];
      /** Returns where the key at a path is set, or `undefined` if it has its default. */
      readonly sourceOf: (path: readonly string[]) => 'file' | 'flag or variable' | undefined;
    }
  | { readonly ok: false; readonly problems: readonly ConfigProblem[] };

/**
 * Reads a configuration from flags, environment and file, using a schema built with `section`. It applies defaults,
 * converts units, wraps secrets and freezes the result. All problems are reported at once, each with its location.
 */
export function parseConfig<Schema extends z.ZodType>(
  schema: Schema,
  sources: ConfigSources,
): ConfigOutcome<ConfigOf<Schema>> {
  const keys = settableKeys(schema);
  const flags = readFlags(keys, sources.argv);
  const env = readEnv(keys, sources.env);
  const problems: ConfigProblem[] = [...flags.problems];
  const file = readSource(schema, sources, flags, problems);
  const content = readContent(file, problems);
  const raw = coerce(content, schema) as RawMap;
  const origins = new Origins(file);
  for (const [rank, { assignments }] of [[1, env] as const, [2, flags] as const]) {
    for (const assignment of assignments) {
      assign(raw, assignment, schema);
      origins.record(assignment, rank);
    }
  }
  readSecretFiles(raw, schema, { origins, problems, readFile: sources.readFile ?? readTextFile });
  resolveFilePaths(raw, schema, origins);
  const result = schema.safeParse(raw);
  if (!result.success) {
    problems.push(...result.error.issues.flatMap((issue) => problemsOf(issue, { schema, raw, origins })));
  }
  const doubts = file?.doubts ?? [];
  if (!result.success || problems.length > 0) return { ok: false, problems: [...doubts, ...problems] };
  const message = ignoredKeysWarning(schema, raw);
  const ignoredKeys = message === undefined ? [] : [{ where: file?.file ?? 'configuration', message }];
  const warnings = [...env.problems, ...doubts, ...emptyKeys(content, schema, origins), ...ignoredKeys];
  const sourceOf = (path: readonly string[]): 'file' | 'flag or variable' | undefined => {
    if (origins.rank(path) > 0) return 'flag or variable';
    const value = path.reduce<unknown>((parent, key) => (isRawMap(parent) ? parent[key] : undefined), raw);
    return value === undefined ? undefined : 'file';
  };
  return { ok: true, config: deepFreeze(result.data), file: file?.file, warnings, sourceOf };
}

/** One key of a configuration that may be invalid. */
export interface PeekedKey {
  readonly file: string | undefined;
  /** The value as it is written, if it is found. */
  readonly value: unknown;
  /** Whether a flag or variable sets it. */
  readonly isOverridden: boolean;
}

export function peekConfig(schema: z.ZodType, sources: ConfigSources, path: readonly string[]): PeekedKey {
  const keys = settableKeys(schema);
  const flags = readFlags(keys, sources.argv);
  const file = readSource(schema, sources, flags, []);
  const assignments = [...readEnv(keys, sources.env).assignments, ...flags.assignments];
  const assigned = assignments.findLast((assignment) => assignment.path.join('.') === path.join('.'));
  return { file: file?.file, value: assigned?.text ?? file?.peek(path), isOverridden: assigned !== undefined };
}

function readSource(
  schema: z.core.$ZodType,
  sources: ConfigSources,
  flags: Flags,
  problems: ConfigProblem[],
): YamlSource | undefined {
  const fromEnv = sources.env[ENV_CONFIG_FILE];
  const named = flags.file ?? (fromEnv === '' ? undefined : fromEnv);
  const path = sources.text === undefined ? (named ?? sources.file) : (sources.file ?? 'configuration');
  if (path === undefined) return undefined;
  try {
    return new YamlSource(path, sources.text ?? (sources.readFile ?? readTextFile)(path), sources.env, schema);
  } catch (error) {
    problems.push({ where: path, message: `cannot read the configuration: ${describeError(error)}` });
    return undefined;
  }
}

/** Returns the file's content, or an empty map if the file is not a valid YAML map. */
function readContent(file: YamlSource | undefined, problems: ConfigProblem[]): RawMap {
  if (file === undefined) return {};
  const content = file.value() ?? {};
  problems.push(...file.problems);
  if (!isRawMap(content)) {
    problems.push({ where: file.file, message: 'expected sections of keys at the top' });
    return {};
  }
  return content;
}

/** Freezes plain objects and arrays recursively. Secrets and URLs are left alone. */
function deepFreeze<Value>(value: Value): DeepReadonly<Value> {
  freeze(value);
  return value as DeepReadonly<Value>;
}

function freeze(value: unknown): void {
  if (!isPlain(value) || Object.isFrozen(value)) return;
  Object.freeze(value);
  for (const item of Object.values(value)) freeze(item);
}

function isPlain(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === Array.prototype || prototype === null;
}
