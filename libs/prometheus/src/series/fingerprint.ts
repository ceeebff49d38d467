import type { Label } from './label.ts';
import { sharedLabel } from './shared-label.ts';

/** A 64-bit hash in two signed 32-bit halves. */
export interface Fingerprint {
  readonly high: number;
  readonly low: number;
}

/**
 * Computes a series fingerprint. It skips empty labels, and skips the replica label so that all replicas get the same
 * result. It is quick for shared labels. The codecs run a `LabelHasher` directly on the wire bytes.
 */
export function fingerprintOf(labels: readonly Label[], replicaLabel?: string | null): Fingerprint {
  let high = 0;
  let low = 0;
  for (const label of labels) {
    if (label.value === '' || label.name === replicaLabel) continue;
    const hash = sharedLabel(label);
    high = (high + hash.high) | 0;
    low = (low + hash.low) | 0;
  }
  return { high, low };
}

/** Formats a fingerprint as 16 hex digits. */
export function toHex({ high, low }: Fingerprint): string {
  return (high >>> 0).toString(16).padStart(8, '0') + (low >>> 0).toString(16).padStart(8, '0');
}

/** At this limit, a request of 2,000 samples becomes records of about 31 samples. */
export const MAX_SHARDS = 64;

/**
 * Returns a series' shard in a cluster that is spread by series. The fingerprint excludes the replica label, so all
 * replicas agree. Only the lowest bits of the high half are used. Hash tables use the other bits, so a shard still
 * fills all slots.
 *
 * @param shards a power of two, at most {@link MAX_SHARDS}
 */
export function shardOf({ high }: Pick<Fingerprint, 'high'>, shards: number): number {
  return high & (shards - 1);
}
