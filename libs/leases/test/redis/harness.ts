import { randomUUID } from 'node:crypto';

import { type RedisAddress, redisCommand } from '@tandem/testing';

import { openRedisLeaseStore, type RedisLeaseOptions, type RedisLeaseStore } from '../../src/redis/index.ts';

/** The timeout of a call in tests that wait for it to pass. */
export const TIMEOUT_MS = 5000;

/** These settings keep calls from timing out on a busy machine and keep resyncs from hiding missed messages. */
export const LONG_TIMEOUTS = { timeoutMs: 60_000, resyncMs: 3_600_000 };

/** Returns a function that opens clients under one unique key prefix. */
export function opener(options: () => RedisLeaseOptions): () => Promise<RedisLeaseStore> {
  const keyPrefix = `test-${randomUUID()}`;
  return () => Promise.resolve(openRedisLeaseStore({ keyPrefix, ...LONG_TIMEOUTS, ...options() }));
}

/** A server's clock, Unix ms. */
export async function serverTimeMs(address: RedisAddress): Promise<number> {
  const [seconds, micros] = (await redisCommand(address, 'TIME')) as [string, string];
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
}
