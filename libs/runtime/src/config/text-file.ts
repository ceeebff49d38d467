import { isUtf8 } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';

/**
 * Reads a file that a person has saved: UTF-8 with or without a byte-order mark, or UTF-16 with one.
 *
 * @throws {Error} that names the file, and the line where the encoding is wrong, but never the content
 */
export function readTextFile(path: string): string {
  const bytes = readBytes(path);
  const line = firstUnreadableLine(bytes);
  if (line > 0) throw new Error(`${path}:${line}: unknown encoding: save the file as UTF-8`);
  const text = decode(bytes);
  // Go's YAML takes a carriage return alone for the end of a line. Ours would read one long line.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Reads certificates or a key. Bundles have comments in any encoding between the blocks, which do no harm. */
export function readPemFile(path: string): string {
  return decode(readBytes(path));
}

/** Reads a password or a token without the white space around it, as Prometheus does. */
export function readSecretFile(path: string): string {
  return readTextFile(path).trim();
}

/** Gives the present content of a file that is rotated. It is read again only when it has changed. */
export function followFile(path: string, read: (path: string) => string): () => Promise<string> {
  let known = { version: '', text: '' };
  return async () => {
    const { mtimeMs, size, ino } = await stat(path);
    const version = `${mtimeMs} ${size} ${ino}`;
    if (version !== known.version) known = { version, text: read(path) };
    return known.text;
  };
}

/** Follows links, which is what the entries of a mounted ConfigMap are. */
export function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

function readBytes(path: string): Buffer {
  // Node's own error does not name the path.
  if (isDirectory(path)) throw new Error(`${path} is a directory, not a file`);
  return readFileSync(path);
}

function encodingOf([first, second]: Buffer): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}

function decode(bytes: Buffer): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** Counts from 1, and is 0 where all is well. A null character gives away UTF-32, and UTF-16 without a mark. */
function firstUnreadableLine(bytes: Buffer): number {
  if (encodingOf(bytes) !== 'utf-8') {
    return (
      decode(bytes)
        .split('\n')
        .findIndex((line) => line.includes('\0') || line.includes('\uFFFD')) + 1
    );
  }
  const isText = (part: Buffer): boolean => isUtf8(part) && !part.includes(0);
  if (isText(bytes)) return 0;
  return (
    bytes
      .toString('latin1')
      .split('\n')
      .findIndex((line) => !isText(Buffer.from(line, 'latin1'))) + 1
  );
}
