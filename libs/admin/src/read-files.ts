import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import { CommandExit } from './command-exit.ts';
import { glob } from './glob.ts';

export interface NamedFile {
  readonly name: string;
  readonly text: string;
  /** Why it could not be read. */
  readonly problem?: string;
}

/** Reads files, patterns and folders. @throws {CommandExit} 2 if one does not exist */
export function readFiles(patterns: readonly string[]): readonly NamedFile[] {
  return patterns.flatMap(filesOf).map(readFile);
}

/** Expands a pattern, and the folders that it matches. A pattern without a match stands for itself. */
function filesOf(pattern: string): readonly string[] {
  try {
    const matches = existsSync(pattern) ? [pattern] : glob(pattern);
    return matches.length === 0 ? [pattern] : matches.flatMap((match) => filesIn(match, new Set()));
  } catch (error) {
    throw CommandExit.usage(`${pattern}: ${describeError(error)}`);
  }
}

/** Hidden names are passed over, such as `.git` and the `..data` of a mounted ConfigMap. */
function filesIn(path: string, visited: Set<string>): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  if (visited.size === visited.add(realpathSync(path)).size) return [];
  const names = readdirSync(path).filter((name) => !name.startsWith('.'));
  return names.sort().flatMap((name) => filesIn(join(path, name), visited));
}

function readFile(name: string): NamedFile {
  try {
    return { name, text: readTextFile(name) };
  } catch (error) {
    if (!existsSync(name)) throw CommandExit.usage(describeError(error));
    return { name, text: '', problem: describeError(error).replace(`${name}:`, '').trim() };
  }
}
