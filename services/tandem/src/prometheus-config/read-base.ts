import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { copyNode, type Emitted, readDocument, ReadingStopped, type YamlNode } from '@tandem/alertmanager/go-yaml';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { CommandExit } from '../config/command-exit.ts';
import { clusterOf } from './fleet.ts';
import { at, itemsOf } from './tree.ts';

/**
 * Reads the configuration that servers are to share.
 *
 * @throws {CommandExit} 1 where it cannot be divided
 */
export function readBase(file: string, clusterLabel: string): Emitted {
  const refuse = (reason: string): never => {
    throw new CommandExit(EXIT_CODES.failed, `tandem: ${file}: ${reason}`);
  };
  const document = readDocument(readText(file, refuse));
  if (!document.ok) {
    const { line, column, message } = document.problem;
    return refuse(`${line}:${column}: ${message}`);
  }
  if (document.root === undefined) return refuse('there is nothing in it');
  const base = copy(document.root, refuse);
  if (clusterOf(base, clusterLabel) === undefined) {
    return refuse(`global.external_labels needs the label "${clusterLabel}": what the servers are called together`);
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
    if (!(error instanceof ReadingStopped)) throw error;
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
