// Rollup goes on with the wall clock once dedup has read all of `samples`. A test that writes old samples straight to
// `deduped` therefore leaves a record in `samples`, and runs no dedup.
import type { Log } from '@tandem/log';
import { whenAborted } from '@tandem/runtime/time';
import { until } from '@tandem/testing';

import { committedOffsets, endOffsets } from './topics.ts';

/** Lets only the records in `deduped` move the time of rules. */
export async function holdTime(log: Log, samples: string): Promise<void> {
  const length = await log.partitions(samples);
  const record = { topic: samples, key: null, value: null, headers: { kind: 'unread' } };
  await log.append(Array.from({ length }, (_, partition) => ({ ...record, partition })));
}

/** Commits the end of `samples` for dedup's group, as a change of the layout requires. */
export async function releaseTime(log: Log, samples: string, group: string): Promise<void> {
  const ends = await endOffsets(log, samples);
  const membership = await log.join({
    group,
    topics: [samples],
    async onClaim(claim) {
      await claim.commit(ends[claim.partition] ?? 0);
      await whenAborted(claim.signal);
    },
  });
  const hasRead = async (): Promise<boolean> => (await committedOffsets(log, group, samples)).join() === ends.join();
  await until(hasRead, { what: `the offsets of ${group}` }).finally(() => membership.leave());
}
