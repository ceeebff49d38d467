import path from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { copyNode, DecodingAborted, type Emitted, oddCharacters, readDocument, type YamlNode } from '@tandem/go/yaml';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import { clusterOf } from './fleet.ts';
import { at, itemsOf } from './yaml-tree.ts';

/**
 * Reads the base configuration.
 *
 * @param clusterLabelOf the name of the label may depend on the tenant that the base writes as
 * @throws {CommandExit} 1 if it cannot be sharded
 */
export function readBase(file: string, clusterLabelOf: (base: Emitted) => string): Emitted {
  const refuse = (reason: string): never => {
    throw CommandExit.failed(`tandem: ${file}: ${reason}`);
  };
  const text = readText(file, refuse);
  const document = readDocument(text);
  if (!document.ok) {
    const { line, column, message } = oddCharacters(text, 'settings')[0] ?? document.problem;
    return refuse(`${line}:${column}: ${message}`);
  }
  if (document.root === undefined) return refuse('the file is empty');
  const base = copy(document.root, refuse);
  const clusterLabel = clusterLabelOf(base);
  const cluster = clusterOf(base, clusterLabel);
  if (cluster === undefined) {
    return refuse(`global.external_labels needs the label "${clusterLabel}", which names the cluster`);
  }
  if (cluster.includes('$')) {
    return refuse(`Prometheus would not expand "${cluster}" in a URL: write the value of "${clusterLabel}" out`);
  }
  if (itemsOf(at(base, 'scrape_config_files')).length > 0) {
    return refuse('the jobs of scrape_config_files would be scraped by all servers: put them into scrape_configs');
  }
  return base;
}

function copy(root: YamlNode, refuse: (reason: string) => never): Emitted {
  try {
    return copyNode(root);
  } catch (error) {
    if (!(error instanceof DecodingAborted)) throw error;
    return refuse(`${error.at.line}:${error.at.column}: ${error.message}`);
  }
}

function readText(file: string, refuse: (reason: string) => never): string {
  try {
    return readTextFile(file);
  } catch (error) {
    return refuse(describeError(error));
  }
}

/** The maps under these keys have user-defined keys, which must not be mistaken for file settings. */
const USER_KEYED_MAPS: ReadonlySet<string> = new Set(['labels', 'external_labels', 'params', 'headers']);
/** Matches keys such as `rule_files`, `files` and `ca_file`. */
const FILE_KEY = /(?:^|_)files?$/u;

/** Rewrites relative paths for a configuration that moves to another directory. */
export function movePaths(tree: Emitted, from: string, to: string): Emitted {
  const move = (text: string): string =>
    text === '' || path.isAbsolute(text) ? text : path.relative(to, path.resolve(from, text));
  const visit = (value: Emitted, isPath: boolean): Emitted => {
    if (value.kind === 'scalar') return isPath ? { ...value, text: move(value.text) } : value;
    if (value.kind === 'list') return { ...value, items: value.items.map((item) => visit(item, isPath)) };
    return {
      ...value,
      entries: value.entries.map((entry) => {
        const key = entry.key.kind === 'scalar' ? entry.key.text : '';
        return USER_KEYED_MAPS.has(key) ? entry : { ...entry, value: visit(entry.value, FILE_KEY.test(key)) };
      }),
    };
  };
  return visit(tree, false);
}
