import { type Claim, firstRecordFrom, type RecordReader } from '@tandem/log';
import { type Clock, sleep } from '@tandem/runtime/time';

import type { ClaimState } from '../clusters/restore-elections.ts';
import { LOOK_MS } from '../election/cluster-silences.ts';
import type { CommitLoop } from './commit-loop.ts';
import type { ElectionKeeper } from './election-keeper.ts';

interface IdleWatchOptions {
  readonly reader: Pick<RecordReader, 'read' | 'bounds'>;
  readonly claim: Claim;
  readonly loop: CommitLoop;
  readonly state: ClaimState;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Resolves to whether senders can deliver samples. */
  readonly isReceiving?: (() => Promise<boolean>) | undefined;
}

/**
 * Lets the silence of clusters grow in a partition that gets no records, for as long as the log confirms that there
 * are none and Tandem could receive some. It ends with the commit loop.
 */
export async function watchIdle(options: IdleWatchOptions, keeper: ElectionKeeper): Promise<void> {
  const { loop, state, clock, now, isReceiving } = options;
  if (isReceiving === undefined) return;
  while (await sleep(LOOK_MS / 4, loop.signal, clock)) {
    const nowMs = now();
    const { position } = loop;
    if (state.names.size === 0 || !loop.isIdle || nowMs < state.silences.nowMs + LOOK_MS) continue;
    try {
      if (!(await isReceiving()) || !(await hasNothingFrom(position, options))) continue;
    } catch {
      // The commit loop reports a log that is away.
      continue;
    }
    loop.writeIfIdle((transaction) => keeper.listen(nowMs, loop.position - 1, transaction));
  }
}

async function hasNothingFrom(from: number, { reader, claim, loop }: IdleWatchOptions): Promise<boolean> {
  const { topic, partition } = claim;
  const { end } = await reader.bounds(topic, partition);
  if (from >= end) return true;
  // The remaining offsets may hold nothing but transaction markers.
  const first = await firstRecordFrom(reader, { topic, partition, signal: loop.signal }, { from, until: end });
  return first === undefined;
}
