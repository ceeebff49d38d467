import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';

import { isDirectory } from '@tandem/runtime/config/text-file';

/** The equivalent of Go's `filepath.ErrBadPattern`. */
export class BadPattern extends Error {
  constructor() {
    super('syntax error in pattern');
  }
}

/**
 * Returns the sorted matches of a pattern, like Go's `filepath.Glob`. It supports `*`, `?`, `[…]` and backslash
 * escapes within a path segment, and skips unreadable directories.
 *
 * @throws {BadPattern}
 */
export function glob(pattern: string): readonly string[] {
  const { root } = path.parse(pattern);
  const names = pattern
    .slice(root.length)
    .split('/')
    .filter((name) => name !== '');
  const matchers = names.map(compile);
  let matches: readonly string[] = [root];
  for (const [index, name] of names.entries()) {
    matches = matches.flatMap((directory) => entries(directory, name, matchers[index] ?? /^$/u));
  }
  return names.length === 0 ? [] : matches.toSorted();
}

function entries(directory: string, name: string, matcher: RegExp): readonly string[] {
  if (!/[*?[\\]/u.test(name)) {
    const file = path.join(directory, name);
    return statSync(file, { throwIfNoEntry: false }) === undefined ? [] : [file];
  }
  try {
    return readdirSync(directory === '' ? '.' : directory)
      .filter((entry) => matcher.test(entry))
      .map((entry) => path.join(directory, entry));
  } catch {
    return [];
  }
}

const PIECE = /\*|\?|\[\^?(?:\\.|[^\\\]])+\]|\\.|[^*?[\\]/suy;

function compile(name: string): RegExp {
  let source = '';
  PIECE.lastIndex = 0;
  let end = 0;
  for (let piece = PIECE.exec(name)?.[0]; piece !== undefined; piece = PIECE.exec(name)?.[0]) {
    source += translate(piece);
    end = PIECE.lastIndex;
  }
  if (end < name.length) throw new BadPattern();
  try {
    return new RegExp(`^${source}$`, 'su');
  } catch {
    throw new BadPattern();
  }
}

function translate(piece: string): string {
  if (piece === '*') return '.*';
  if (piece === '?') return '.';
  if (piece.startsWith('[')) return piece;
  return escapeCharacter(piece.length > 1 ? piece.slice(1) : piece);
}

function escapeCharacter(character: string): string {
  return /[$()*+./?[\\\]^{|}]/u.test(character) ? `\\${character}` : character;
}

/** Expands a directory, such as a mounted ConfigMap, to its non-hidden YAML files. Other paths are kept. */
export function yamlFilesAt(fileOrDirectory: string): readonly string[] {
  if (!isDirectory(fileOrDirectory)) return [fileOrDirectory];
  const names = readdirSync(fileOrDirectory).filter((name) => /^[^.].*\.(ya?ml|rules|json)$/iu.test(name));
  if (names.length === 0) return [fileOrDirectory];
  return names.toSorted().map((name) => path.join(fileOrDirectory, name));
}

/** Expands a pattern, skipping directories such as the `..data` of a mounted ConfigMap. A plain path is kept. */
export function globFiles(pattern: string): readonly string[] {
  return isPattern(pattern) ? glob(pattern).filter((file) => !isDirectory(file)) : glob(pattern);
}

/**
 * Returns the rule files of a pattern, a directory or a path. As in Prometheus, a pattern may match none.
 *
 * @throws if a plain path names nothing
 */
export function ruleFilesAt(pattern: string): readonly string[] {
  const matches = globFiles(pattern);
  if (matches.length === 0 && !isPattern(pattern)) throw new Error(`there is no file ${pattern}`);
  return matches.flatMap(yamlFilesAt).filter((file) => !isDirectory(file));
}

function isPattern(text: string): boolean {
  return /[*?[]/u.test(text);
}

/** Expands patterns and directories, and never throws. A pattern that cannot be expanded stands for itself. */
export function filesMatching(patterns: readonly string[]): readonly string[] {
  return patterns.flatMap((pattern) => {
    try {
      return globFiles(pattern).flatMap(yamlFilesAt);
    } catch {
      return [pattern];
    }
  });
}
