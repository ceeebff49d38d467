import { isUtf8 } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';

/**
 * Reads a hand-edited file in UTF-8. The text has no byte-order mark, and its lines end in `\n`.
 *
 * @throws {Error} naming the file and the badly encoded line, but never the content
 */
export function readTextFile(path: string): string {
  const bytes = readBytes(path);
  // A file in UTF-16 without a byte-order mark is valid UTF-8, but it is full of NULs.
  if (!isUtf8(bytes) || bytes.includes(0)) throw encodingError(path, bytes);
  return decode(bytes);
}

/** Reads certificates or a key. Invalid UTF-8 is accepted, because bundles have comments in Latin-1. */
export function readPemFile(path: string): string {
  const bytes = readBytes(path);
  if (bytes.includes(0)) throw encodingError(path, bytes);
  return decode(bytes);
}

/** Reads a password or a token without the white space around it, as Prometheus does. */
export function readSecretFile(path: string): string {
  return readTextFile(path).trim();
}

/** Follows symlinks, because the entries of a mounted ConfigMap are symlinks. */
export function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

function readBytes(path: string): Buffer {
  // Node's own error does not name the path.
  if (isDirectory(path)) throw new Error(`${path} is a directory, not a file`);
  return readFileSync(path);
}

function decode(bytes: Buffer): string {
  return new TextDecoder().decode(bytes).replaceAll(/\r\n?/gu, '\n');
}

function encodingError(path: string, bytes: Buffer): Error {
  const lines = decode(bytes).split('\n');
  const line = lines.findIndex((text) => text.includes('\0') || text.includes('\uFFFD')) + 1;
  return new Error(`${path}:${line}: the file is not in UTF-8: if it is in UTF-16 or Latin-1, save it as UTF-8`);
}
