import xxhash from 'xxhash-wasm';

import type { RuleGroup } from '../plan/rule.ts';

const hasher = await xxhash();
const encoder = new TextEncoder();
const NS_PER_MS = 1_000_000;

/**
 * Returns how many ms after each multiple of its interval Prometheus 3 evaluates a group. Prometheus staggers groups
 * by a hash of the file path and the group name. This was verified against 3.14.
 */
export function prometheusOffsetOf({
  file,
  name,
  intervalMs,
}: Pick<RuleGroup, 'file' | 'name' | 'intervalMs'>): number {
  const labels = ['file', file, 'name', name].flatMap((text) => [...lengthPrefixed(encoder.encode(text))]);
  const offsetNs = hasher.h64Raw(Uint8Array.from(labels)) % BigInt(intervalMs * NS_PER_MS);
  return Math.floor(Number(offsetNs) / NS_PER_MS);
}

/** Prefixes bytes with their length: one byte below 255, and otherwise 255 followed by three little-endian bytes. */
function* lengthPrefixed(bytes: Uint8Array): Generator<number, void, void> {
  const { length } = bytes;
  if (length < 255) yield length;
  else yield* [255, length & 255, (length >> 8) & 255, (length >> 16) & 255];
  yield* bytes;
}
