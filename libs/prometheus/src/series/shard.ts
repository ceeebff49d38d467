import { type Fingerprint } from './fingerprint.ts';

/** At this limit, a request of 2,000 samples becomes records of about 31 samples. */
export const MAX_SHARDS = 64;

/**
 * Returns a series' shard in a spread cluster. The fingerprint excludes the replica label, so all replicas agree. Only
 * the lowest bits of the high half are used. Hash tables use the other bits, so a shard still fills all slots.
 *
 * @param shards a power of two, at most {@link MAX_SHARDS}
 */
export function shardOf({ high }: Pick<Fingerprint, 'high'>, shards: number): number {
  return high & (shards - 1);
}
