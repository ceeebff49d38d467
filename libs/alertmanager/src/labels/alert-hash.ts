import { Buffer } from 'node:buffer';

import xxhash from 'xxhash-wasm';

import { type LabelSet, memoizeByLabels, sortedNames } from './label-set.ts';

const hasher = await xxhash();

/** Returns the XXH64 (seed 0) of a string's UTF-8 bytes. */
export function xxh64(text: string): bigint {
  return hasher.h64(text);
}

const SEPARATOR = Buffer.of(0xff);

/**
 * Returns an alert's ID in the notification log: the XXH64 (seed 0) of the same bytes as the fingerprint, as 16 hex
 * digits. It matches Alertmanager's hash so that its notification logs can be imported.
 */
export const alertHash = memoizeByLabels(computeHash);

function computeHash(labels: LabelSet): string {
  const parts: Buffer[] = [];
  for (const name of sortedNames(labels)) {
    parts.push(Buffer.from(name), SEPARATOR, Buffer.from(labels.get(name) ?? ''), SEPARATOR);
  }
  return hasher.h64Raw(Buffer.concat(parts)).toString(16).padStart(16, '0');
}
