import { Buffer } from 'node:buffer';

import { rememberedOf, sortedNames, type LabelSet } from '../labels/label-set.ts';
import { hashOfBytes } from '../labels/xxh64.ts';

const SEPARATOR = Buffer.of(0xff);

/**
 * Returns an alert's ID in the notification log: the XXH64 (seed 0) of the same bytes as the fingerprint, as 16 hex
 * digits. It matches Alertmanager's hash so that its notification logs can be imported.
 */
export const alertHash = rememberedOf(computeHash);

function computeHash(labels: LabelSet): string {
  const parts: Buffer[] = [];
  for (const name of sortedNames(labels)) {
    parts.push(Buffer.from(name), SEPARATOR, Buffer.from(labels.get(name) ?? ''), SEPARATOR);
  }
  return hashOfBytes(Buffer.concat(parts)).toString(16).padStart(16, '0');
}
