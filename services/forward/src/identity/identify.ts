import { createHash, scrypt } from 'node:crypto';
import { hostname } from 'node:os';

import { targetGroup, type TargetRegistry } from '@tandem/admin/log/target-registry';
import { type ConsumerGroups, type ProgressReader, topicName } from '@tandem/log';

import { startTimeMs } from '../config/start-from.ts';
import type { Target } from '../config/target.ts';
import type { Candidate } from './match-targets.ts';

export type IdentityLog = ProgressReader & Pick<ConsumerGroups, 'committed'>;

const STORE_BYTES = 9;
const PLACE_BYTES = 3;
const HASH_COST = 4096;

export function configuredIn(registry: TargetRegistry): TargetRegistry {
  return registry.filter(({ isRemoved }) => !isRemoved);
}

/** @param nowMs when the targets were configured, Unix ms. @throws {LogError} */
export function candidatesOf(
  log: IdentityLog,
  prefix: string,
  targets: readonly Target[],
  nowMs: number,
): Promise<readonly Candidate[]> {
  const candidates = targets.map(async ({ name, destination, startFrom }): Promise<Candidate> => {
    const position = await log.committed(targetGroup(prefix, name), topicName(prefix, 'deduped'), 0);
    return {
      name,
      store: await hashOf(destination.place + destination.selection, STORE_BYTES),
      place: await hashOf(destination.place, PLACE_BYTES),
      address: await hashOf(destination.address, PLACE_BYTES),
      host: destination.isLocal ? createHash('sha256').update(hostname()).digest('base64url').slice(0, 6) : '',
      startFrom: startFrom ?? '',
      startMs: Math.min(nowMs, startTimeMs(startFrom ?? 'oldest', nowMs) ?? 0),
      hasPosition: position !== undefined,
    };
  });
  return Promise.all(candidates);
}

/** The hash is a slow one, because the text can hold a token. */
function hashOf(text: string, bytes: number): Promise<string> {
  return new Promise((resolve, reject) => {
    scrypt(text, 'tandem target', bytes, { cost: HASH_COST }, (error, hash) => {
      if (error === null) resolve(hash.toString('base64url'));
      else reject(error);
    });
  });
}
