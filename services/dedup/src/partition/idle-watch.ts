import { type Claim, firstRecordFrom, type RecordAppender, type RecordReader } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { type Clock, sleep } from '@tandem/runtime/time';

import type { ClaimState } from '../clusters/restore-elections.ts';
import { LOOK_MS } from '../election/cluster-silences.ts';
import { SWEEP_INTERVAL_MS } from '../election/election-table.ts';
import type { CommitLoop } from './commit-loop.ts';
import type { ElectionKeeper } from './election-keeper.ts';
import { sweepCommand } from './operator-commands.ts';

interface IdleWatchOptions {
  readonly reader: Pick<RecordReader, 'read' | 'bounds'>;
  readonly appender: RecordAppender;
  readonly logger: Logger;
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
 * are none and Tandem could receive some. Once a cluster is due to become vacant or to be forgotten, it appends a
 * record, so that every replay does that at the same offset. It ends with the commit loop.
 */
export async function watchIdle(options: IdleWatchOptions, keeper: ElectionKeeper): Promise<void> {
  const { loop, state, clock, now, isReceiving } = options;
  if (isReceiving === undefined) return;
  let sweptAtMs = -Infinity;
  while (await sleep(LOOK_MS / 4, loop.signal, clock)) {
    const nowMs = now();
    const { position } = loop;
    if (state.names.size === 0 || !loop.isIdle || Math.abs(nowMs - state.silences.nowMs) < LOOK_MS) continue;
    try {
      if (!(await isReceiving()) || !(await hasNothingFrom(position, options))) continue;
    } catch {
      // The commit loop reports a log that is away.
      continue;
    }
    loop.writeIfIdle((transaction) => keeper.listen(nowMs, loop.position - 1, transaction));
    // A clock that is ahead of the log's would otherwise append a record at every look.
    if (nowMs < state.elections.nextSweepMs() || Math.abs(nowMs - sweptAtMs) < SWEEP_INTERVAL_MS) continue;
    sweptAtMs = nowMs;
    await askForSweep(nowMs, options);
  }
}

async function askForSweep(nowMs: number, { appender, claim, loop, logger }: IdleWatchOptions): Promise<void> {
  const { topic, partition } = claim;
  await appender.append([{ topic, partition, ...sweepCommand(nowMs) }]).catch((error: unknown) => {
    if (!loop.signal.aborted) logger.warn({ error, topic, partition }, 'cannot sweep silent clusters, will retry');
  });
}

async function hasNothingFrom(from: number, { reader, claim, loop }: IdleWatchOptions): Promise<boolean> {
  const { topic, partition } = claim;
  const { end } = await reader.bounds(topic, partition);
  if (from >= end) return true;
  // The remaining offsets may hold nothing but transaction markers.
  const first = await firstRecordFrom(reader, { topic, partition, signal: loop.signal }, { from, until: end });
  return first === undefined;
}
