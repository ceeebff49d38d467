import { randomUUID } from 'node:crypto';
import { redisCommand, type RedisAddress } from '@tandem/testing';
import { openRedisLeaseStore, type RedisLeaseOptions, type RedisLeaseStore } from '../../src/redis/index.ts';

/** The timeout of a call in tests that wait for it to pass. */
export const TIMEOUT_MS = 5000;

/** No call times out on a busy machine, and no periodic resync makes up for a message that a watcher has missed. */
export const PATIENT = { timeoutMs: 60_000, resyncMs: 3_600_000 };

/** A store under a prefix of its own. */
export function opener(options: () => RedisLeaseOptions): () => Promise<RedisLeaseStore> {
  const keyPrefix = `test-${randomUUID()}`;
  return () => Promise.resolve(openRedisLeaseStore({ keyPrefix, ...PATIENT, ...options() }));
}

/** A server's clock, Unix ms. */
export async function serverTimeMs(address: RedisAddress): Promise<number> {
  const [seconds, micros] = (await redisCommand(address, 'TIME')) as [string, string];
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
}
