// Rollup goes on with the wall clock once dedup has read all of `samples`. A test that writes old samples straight to
// `deduped` therefore leaves a record in `samples`, and runs no dedup.
import type { Log } from '@tandem/log';
import { whenAborted } from '@tandem/runtime/time';
import { delay, until } from '@tandem/testing';

import { committedOffsets, endOffsets } from './topics.ts';

/** Rollup asks this rarely whether `samples` is sealed. */
const RECEPTION_MS = 2000;

/** Lets only the records in `deduped` move the time of rules. */
export async function holdTime(log: Log, samples: string): Promise<void> {
  const length = await log.partitions(samples);
  const record = { topic: samples, key: null, value: null, headers: { kind: 'unread' } };
  await log.append(Array.from({ length }, (_, partition) => ({ ...record, partition })));
}

/** Lets a change of the layout drain `samples`. It waits for the command's seal, which holds the time meanwhile. */
export async function releaseTime(log: Log, samples: string, group: string): Promise<void> {
  await until(() => log.isSealed(samples), { what: `the seal of ${samples}` });
  await delay(RECEPTION_MS);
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
