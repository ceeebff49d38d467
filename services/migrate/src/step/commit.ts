import { type Claim, LogError, type OutgoingRecord, partitionKey } from '@tandem/log';
import { whenAborted } from '@tandem/runtime/time';

import type { MigrationContext } from './step.ts';

/** A group's new position in one partition. It is stored in one transaction with its `outputs`. */
export interface Commit {
  readonly topic: string;
  readonly partition: number;
  readonly position: number;
  readonly progress?: string | undefined;
  readonly outputs?: readonly OutgoingRecord[];
}

/** Joins a group, commits each partition once, and leaves. On Kafka, joining takes some seconds. @throws {LogError} */
export async function commitAll(
  { log, signal }: Pick<MigrationContext, 'log' | 'signal'>,
  group: string,
  commits: readonly Commit[],
): Promise<void> {
  if (commits.length === 0) return;
  const due = new Map(commits.map((commit) => [partitionKey(commit), commit]));
  const done = Promise.withResolvers<undefined>();
  const onClaim = async (claim: Claim): Promise<void> => {
    const commit = due.get(partitionKey(claim));
    if (commit !== undefined) await claim.commit(commit.position, commit.outputs, commit.progress);
    due.delete(partitionKey(claim));
    if (due.size === 0) done.resolve(undefined);
    await whenAborted(claim.signal);
  };
  // The driver claims the partition again after an outage. Other failures would repeat for ever.
  const onError = (error: unknown): void => {
    const passes = error instanceof LogError && (error.reason === 'unavailable' || error.reason === 'fenced');
    if (!passes) done.reject(error);
  };
  const topics = [...new Set(commits.map(({ topic }) => topic))];
  const membership = await log.join({ group, topics, onClaim, onError });
  try {
    await Promise.race([done.promise, whenAborted(signal)]);
    signal.throwIfAborted();
  } finally {
    await membership.leave();
  }
}
