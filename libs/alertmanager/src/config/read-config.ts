import { type MatcherMode } from '../labels/label-name.ts';
import { anyValue, type AnyValue } from '../go-yaml/any-value.ts';
import { Decoding, isNull, ReadingStopped } from '../go-yaml/decoding.ts';
import { emitYaml } from '../go-yaml/emit.ts';
import { FAILED } from '../go-yaml/type.ts';
import { type Problem } from '../go-yaml/problem.ts';
import { readDocument } from '../go-yaml/read-document.ts';
import { type YamlNode } from '../go-yaml/node.ts';

import { configFile, type AlertmanagerConfig } from './alertmanager-config.ts';
import { withMailHeaders } from './inherit.ts';
import { resolvePaths, type ResolvePath } from './paths.ts';
import { globalConfig } from './schema/global.ts';

export interface ReadOptions {
  /** The matcher syntax. */
  readonly mode?: MatcherMode;
  /** Resolves paths relative to the file's directory. Without it, paths are left unchanged. */
  readonly resolvePath?: ResolvePath;
}

/** The configuration and its warnings, or all of its problems. Both lists are in file order. */
export type ConfigOutcome =
  | { readonly ok: true; readonly config: AlertmanagerConfig; readonly warnings: readonly Problem[] }
  | { readonly ok: false; readonly problems: readonly Problem[] };

const START = { line: 1, column: 1 };

/** Parses and validates an alertmanager.yml the way Alertmanager 0.34 does. */
export function readAlertmanagerConfig(text: string, options: ReadOptions = {}): ConfigOutcome {
  const document = readDocument(text);
  if (!document.ok) return refused([document.problem]);
  if (document.root === undefined || isNull(document.root)) {
    return refused([{ ...START, message: 'no route provided in config' }]);
  }
  const decoding = new Decoding(options.mode ?? 'default');
  decoding.warnings.push(...(document.warnings ?? []));
  try {
    return readRoot(document.root, decoding, options.resolvePath);
  } catch (stopped) {
    if (!(stopped instanceof ReadingStopped)) throw stopped;
    return refused([...decoding.problems, { ...stopped.at, message: stopped.message }]);
  }
}

/** Parses free-form YAML, such as a leaf of a webhook's `payload`. Returns `undefined` if it is invalid. */
export function readAnyValue(text: string): AnyValue | undefined {
  const document = readDocument(text);
  if (!document.ok) return undefined;
  if (document.root === undefined) return null;
  const decoding = new Decoding('default');
  try {
    const value = decoding.read(anyValue, document.root, null);
    return value === FAILED || decoding.problems.length > 0 ? undefined : value;
  } catch (stopped) {
    if (!(stopped instanceof ReadingStopped)) throw stopped;
    return undefined;
  }
}

function readRoot(root: YamlNode, decoding: Decoding, resolve: ResolvePath | undefined): ConfigOutcome {
  const value = decoding.read(configFile, root, configFile.zero());
  if (value === FAILED || value.route === undefined) return refused(decoding.problems);
  const config: AlertmanagerConfig = {
    ...value,
    global: value.global ?? globalConfig.initial(),
    route: value.route,
    receivers: withMailHeaders(value.receivers, value.route),
  };
  const resolved = resolve === undefined ? config : resolvePaths(config, resolve);
  return { ok: true, config: resolved, warnings: inOrder(decoding.warnings) };
}

function refused(problems: readonly Problem[]): ConfigOutcome {
  return { ok: false, problems: inOrder(problems) };
}

function inOrder(problems: readonly Problem[]): readonly Problem[] {
  return problems.toSorted((a, b) => a.line - b.line || a.column - b.column);
}

/** Prints the effective configuration with secrets as `<secret>`, like `config.original` in `/api/v2/status`. */
export function formatAlertmanagerConfig(config: AlertmanagerConfig): string {
  return emitYaml(configFile.encode(config));
}
