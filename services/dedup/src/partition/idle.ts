// Time passes in a partition only with its records. These two keep it going while no sender does.
import { firstRecordFrom } from '@tandem/log';
import { encodeSamplesHeaders, type SamplesHeaders, tenantKey } from '@tandem/records';
import { compress } from '@tandem/remote-write';
import { sleep } from '@tandem/runtime/time';

import { sourceOf } from '../context.ts';
import { LOOK_MS } from '../election/cluster-silences.ts';
import { SWEEP_INTERVAL_MS } from '../election/election-table.ts';
import type { ClaimContext } from './claim-state.ts';
import type { ElectionKeeper } from './election-keeper.ts';
import { sweepCommand } from './operator-commands.ts';

const IDLE_MS = 1000;

/** Checks whether a record of `samples` only moves log time on. */
export function isClockRecord({ pair, samples }: SamplesHeaders, value: Uint8Array | null): boolean {
  return pair === undefined && samples === 0 && value?.length === 1;
}

/** A tick has work for a tenant from a log time on, Unix ms. */
export interface DueWork {
  readonly tenant: string;
  readonly atMs: number;
}

/**
 * Appends an empty request to an idle partition once work is due in it. That goes by log time so that every replay does
 * the same, and without a record it would never come.
 *
 * @returns a function that starts counting the idle time again
 */
export function idleClock(
  context: ClaimContext,
  { state }: ElectionKeeper,
  dueWork: () => DueWork | undefined,
): () => void {
  const { appender, loop, clock, now, logger, signal } = context;
  const { topic, partition } = sourceOf(context);
  let cancel = (): void => undefined;
  const restart = (): void => {
    cancel();
    if (!signal.aborted) cancel = clock.schedule(append, IDLE_MS);
  };
  const append = (): void => {
    // A partition that is still at work commits again, which restarts the clock.
    const due = loop.isIdle && now() > state.elections.nowMs ? dueWork() : undefined;
    if (due === undefined) return;
    const { tenant, atMs } = due;
    if (now() < atMs) {
      cancel = clock.schedule(append, Math.max(IDLE_MS, atMs - now()));
      return;
    }
    const headers = encodeSamplesHeaders({ tenant, protocol: '1.0', samples: 0, receivedAtMs: now(), downTargets: [] });
    const record = { topic, partition, key: tenantKey(tenant), value: compress(new Uint8Array()), headers };
    appender.append([record]).catch((error: unknown) => {
      if (signal.aborted) return;
      logger.warn({ error, partition }, 'cannot move log time on, so samples that are due stay in the log');
      restart();
    });
  };
  signal.addEventListener('abort', restart, { once: true });
  restart();
  return restart;
}

/**
 * Lets the silence of clusters grow in a partition that gets no records, for as long as the log confirms that there
 * are none and Tandem could receive some. Once a cluster is due to become vacant or to be forgotten, it appends a
 * record, so that every replay does that at the same offset. It ends with the commit loop.
 */
export async function watchIdle(context: ClaimContext, keeper: ElectionKeeper): Promise<void> {
  const { appender, loop, clock, now, isReceiving, logger } = context;
  const { topic, partition } = sourceOf(context);
  const { state } = keeper;
  if (isReceiving === undefined) return;
  let sweptAtMs = -Infinity;
  while (await sleep(LOOK_MS / 4, loop.signal, clock)) {
    const nowMs = now();
    const { position } = loop;
    if (!keeper.hasClusters || !loop.isIdle || Math.abs(nowMs - state.silences.nowMs) < LOOK_MS) continue;
    try {
      if (!(await isReceiving()) || !(await hasNothingFrom(position, context))) continue;
    } catch {
      // The commit loop reports a log that is away.
      continue;
    }
    loop.writeIfIdle((transaction) => keeper.listen(nowMs, loop.position - 1, transaction));
    // A clock that is ahead of the log's would otherwise append a record at every look.
    if (nowMs < state.elections.nextSweepMs() || Math.abs(nowMs - sweptAtMs) < SWEEP_INTERVAL_MS) continue;
    sweptAtMs = nowMs;
    await appender.append([{ topic, partition, ...sweepCommand(nowMs) }]).catch((error: unknown) => {
      if (!loop.signal.aborted) logger.warn({ error, topic, partition }, 'cannot sweep silent clusters, will retry');
    });
  }
}

async function hasNothingFrom(from: number, context: ClaimContext): Promise<boolean> {
  const source = sourceOf(context);
  const { end } = await context.reader.bounds(source.topic, source.partition);
  // The remaining offsets may hold nothing but transaction markers.
  return from >= end || (await firstRecordFrom(context.reader, source, { from, until: end })) === undefined;
}
