import { randomBytes } from 'node:crypto';

import { idOfTarget, readTargetRegistry } from '@tandem/admin/log/target-registry';
import { hasRecords, firstRecordFrom, type LogRecord } from '@tandem/log';
import { HEADER, readHeader, type Replay } from '@tandem/records';

import type { Target } from '../config/target.ts';
import { commandOf } from '../replay-records.ts';
import { oldSamplesWarning } from './old-samples.ts';
import { findUnfinished } from './replay-state.ts';
import type { ResendContext } from './resender.ts';

export interface ReplayRequest {
  readonly target: Target;
  /** The inclusive range of sample times, Unix ms. A resumed replay keeps its original range. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The range as it was typed. Unlike a resolved relative time, it is the same when the request is repeated. */
  readonly rangeText: string;
  readonly tenant?: string | undefined;
  readonly cluster?: string | undefined;
  /** How far a sample's time can be ahead of its arrival. */
  readonly maxFutureMs: number;
  /** Ignores an unfinished replay of the same request. */
  readonly restart?: boolean | undefined;
}

export interface ReplayRange {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
  /** Where an earlier run stopped, or else `from`. */
  readonly position: number;
  /** The end of the partition, because samples can arrive any time after their timestamp. */
  readonly until: number;
  /** The first offset of each layout, oldest first. */
  readonly layoutStarts: readonly number[];
}

export interface ReplayPlan {
  readonly request: ReplayRequest;
  /** The ID by which the log knows the target. */
  readonly targetId: string;
  readonly state: Replay;
  readonly group: string;
  readonly isResumed: boolean;
  readonly ranges: readonly ReplayRange[];
  readonly warnings: readonly string[];
}

/** Works out what a replay has to read. It neither writes nor sends anything. */
export async function planReplay(context: ResendContext, request: ReplayRequest): Promise<ReplayPlan> {
  const { log, groupPrefix } = context;
  const { target, fromMs, toMs } = request;
  const command = commandOf(target.name, request.rangeText, request.tenant, request.cluster);
  const unfinished = request.restart === true ? undefined : await findUnfinished(context, command);
  const id = randomBytes(6).toString('hex');
  const state = unfinished ?? { command, id, fromMs, toMs, positions: {}, finished: false };
  const group = `${groupPrefix}forward-replay.${target.name}.${state.id}`;
  const rangeOf = async (topic: string, partition: number): Promise<ReplayRange> => {
    const from = await log.offsetAt(topic, partition, Math.max(0, state.fromMs - request.maxFutureMs));
    const { end: until } = await log.bounds(topic, partition);
    const committed = unfinished && (await log.committed(group, topic, partition));
    const position = committed ?? state.positions[`${topic}/${partition}`] ?? from;
    const layoutStarts = await log.layoutStarts(topic, partition);
    return { topic, partition, from: Math.min(from, position), position, until, layoutStarts };
  };
  const ranges: ReplayRange[] = [];
  for (const topic of await sourcesOf(context)) {
    const length = await log.partitions(topic);
    ranges.push(...(await Promise.all(Array.from({ length }, (_, partition) => rangeOf(topic, partition)))));
  }
  const oldestMs = Math.max(state.fromMs, await firstSampleMs(context, ranges));
  const warnings = [
    await retentionWarning(context, ranges, state.fromMs),
    await oldSamplesWarning(context, target.name, oldestMs),
  ].filter((warning) => warning !== undefined);
  const targetId = idOfTarget(await readTargetRegistry(log, groupPrefix), target.name);
  return { request, targetId, state, group, isResumed: unfinished !== undefined, ranges, warnings };
}

async function sourcesOf({ log, settings }: ResendContext): Promise<readonly string[]> {
  const { sources } = settings.topics;
  const topic = settings.aggregation?.topics.aggregates;
  return topic !== undefined && (await hasRecords(log, topic)) ? [...sources, topic] : sources;
}

/** Whether a record overlaps the replay's range. One without samples goes by its append time. */
export function isSelected({ request, state }: ReplayPlan, { headers, timestampMs }: LogRecord): boolean {
  return (
    (request.tenant === undefined || headers[HEADER.tenant] === request.tenant) &&
    (request.cluster === undefined || (headers[HEADER.cluster] ?? headers[HEADER.ofCluster]) === request.cluster) &&
    (readHeader(headers, 'maxTimestampMs') ?? timestampMs) >= state.fromMs &&
    (readHeader(headers, 'minTimestampMs') ?? timestampMs) <= state.toMs
  );
}

/** Returns the oldest sample time in the first record that each range has yet to send, or infinity without records. */
async function firstSampleMs({ log, signal }: ResendContext, ranges: readonly ReplayRange[]): Promise<number> {
  let oldestMs = Infinity;
  for (const { topic, partition, position: from, until } of ranges) {
    const first = await firstRecordFrom(log, { topic, partition, withMoved: true, signal }, { from, until });
    if (first !== undefined)
      oldestMs = Math.min(oldestMs, readHeader(first.headers, 'minTimestampMs') ?? first.timestampMs);
  }
  return oldestMs;
}

async function retentionWarning(
  { log, settings: { retention }, replayableFromMs, now, signal }: ResendContext,
  ranges: readonly ReplayRange[],
  fromMs: number,
): Promise<string | undefined> {
  const expiredMs = now() - retention.timeMs;
  let completeFromMs = Math.max(fromMs, replayableFromMs ?? fromMs);
  for (const { topic, partition, until } of ranges) {
    const { start } = await log.bounds(topic, partition);
    if (start === 0) continue;
    const oldest = await firstRecordFrom(log, { topic, partition, withMoved: true, signal }, { from: start, until });
    const oldestMs = oldest?.timestampMs ?? expiredMs;
    // Without a size limit, a partition that begins later than the retention time was merely quiet.
    completeFromMs = Math.max(completeFromMs, retention.bytes === undefined ? Math.min(oldestMs, expiredMs) : oldestMs);
  }
  if (completeFromMs === fromMs) return undefined;
  return `retention or lack of space has removed samples from before ${new Date(completeFromMs).toISOString()}, so they cannot be replayed`;
}
