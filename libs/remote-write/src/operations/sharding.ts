// Chooses the shard of a series in a spread cluster. Stored records depend on the choice, so it must never change.
import { fingerprintOf, type Label, shardOf } from '@tandem/prometheus/series';

import type { Protocol } from '../protocol.ts';
import { WalkError } from '../wire/walk-error.ts';
import { encode } from './encode.ts';
import { targetRunsOfSeries } from './target-runs.ts';

export interface Sharding {
  /** A power of two. */
  readonly shards: number;
  /** What is hashed. The default is `series`. */
  readonly by?: 'target' | 'series';
}

/** Returns the shard that `split` gives to a series. */
export function shardOfLabels(labels: readonly Label[], replicaLabel: string | null, sharding: Sharding): number {
  const { shards, by } = sharding;
  if (by !== 'target') return shardOf(fingerprintOf(labels, replicaLabel), shards);
  const [key = 0] = targetsOfSeries('v1', encode('v1', [{ labels, samples: [] }]), replicaLabel);
  return shardOfTarget(key, shards);
}

/** The lowest two bits of a key set `up` and `scrape_*` apart, and they belong in the shard of their target. */
export function shardOfTarget(key: number, shards: number): number {
  return Math.floor(key / 4) % shards;
}

/**
 * Returns the target key of each series of an uncompressed request.
 *
 * @throws {WalkError}
 */
export function targetsOfSeries(protocol: Protocol, data: Uint8Array, replicaLabel: string | null): readonly number[] {
  const runs = targetRunsOfSeries(protocol, data, replicaLabel);
  if (!runs.ok) throw new WalkError(runs.problem.code, runs.problem.message);
  const keys: number[] = [];
  for (const [at, key] of runs.keys.entries()) for (let left = runs.counts[at] ?? 0; left > 0; left--) keys.push(key);
  return keys;
}
