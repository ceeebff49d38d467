import { type RuleGroup } from '../engine/plan/rule.ts';
import xxhash from 'xxhash-wasm';

const hasher = await xxhash();
const encoder = new TextEncoder();
const NS_PER_MS = 1_000_000;

/**
 * How long after each multiple of its interval a Prometheus 3 evaluates a group, ms: so that not all are evaluated at once, it
 * takes a hash of the group's file, by the path it has there, and its name. Seen with 3.14.
 */
export function prometheusOffsetOf({
  file,
  name,
  intervalMs,
}: Pick<RuleGroup, 'file' | 'name' | 'intervalMs'>): number {
  const labels = ['file', file, 'name', name].flatMap((text) => [...sized(encoder.encode(text))]);
  const offsetNs = hasher.h64Raw(Uint8Array.from(labels)) % BigInt(intervalMs * NS_PER_MS);
  return Math.floor(Number(offsetNs) / NS_PER_MS);
}

/** Bytes behind their number: one byte, or from 255 on three more, the lowest first. */
function* sized(bytes: Uint8Array): Generator<number, void, void> {
  const { length } = bytes;
  if (length < 255) yield length;
  else yield* [255, length & 255, (length >> 8) & 255, (length >> 16) & 255];
  yield* bytes;
}
