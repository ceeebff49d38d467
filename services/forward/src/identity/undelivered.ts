// A store that leaves the configuration in an outage leaves a backlog behind, which nobody sends unless asked to.
import { type Backlog, type KnownTarget, readTargetRegistry, targetGroup } from '@tandem/admin/log/target-registry';
import { type ConsumerGroups, type LogRecord, type ProgressReader, type RecordReader, topicName } from '@tandem/log';
import { isBody, readHeader, type Replay } from '@tandem/records';

import { readReplays, scopeOf } from '../replay-records.ts';

type BacklogLog = Pick<ConsumerGroups, 'committed'> & Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;

export interface Undelivered extends Backlog {
  /** The name of the store that was removed. */
  readonly target: string;
  /** The name of a store that began in the backlog or at its end, and has probably taken its place. */
  readonly successor: string | undefined;
}

interface Removal {
  readonly log: BacklogLog;
  readonly groupPrefix: string;
  /** The targets that are new in the same configuration. */
  readonly added: readonly KnownTarget[];
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

/** A store that keeps up still lacks the last moments, which is no news to somebody who only removes it. */
const UP_TO_DATE_MS = 30_000;

/** Returns what a target that is being removed lacks, unless no operator would miss it. @throws {LogError} */
export async function backlogOf(id: string, removal: Removal): Promise<Backlog | undefined> {
  const { added, nowMs } = removal;
  const firsts = await firstUnsent(id, removal);
  const appendedMs = Math.min(...firsts.map(({ timestampMs }) => timestampMs));
  const isMissed =
    added.length === 0 ? nowMs - appendedMs >= UP_TO_DATE_MS : added.some(({ startMs }) => startMs > appendedMs);
  if (!isMissed) return undefined;
  const fromMs = Math.min(
    appendedMs,
    ...firsts.map(({ headers }) => readHeader(headers, 'minTimestampMs') ?? Infinity),
  );
  return { fromMs, untilMs: nowMs };
}

/** Lists the backlogs that were left behind after `sinceMs`, and that no replay has sent. @throws {LogError} */
export async function readUndelivered(
  log: ProgressReader & RecordReader,
  prefix: string,
  sinceMs: number,
  signal: AbortSignal,
): Promise<readonly Undelivered[]> {
  const registry = await readTargetRegistry(log, prefix);
  const all = registry.flatMap(({ name, backlog }): readonly Undelivered[] => {
    if (backlog === undefined || backlog.untilMs < sinceMs) return [];
    const successor = registry.find(
      ({ isRemoved, startMs }) => !isRemoved && startMs > backlog.fromMs && startMs <= backlog.untilMs,
    );
    return [{ target: name, successor: successor?.name, ...backlog }];
  });
  if (all.length === 0) return [];
  const replays = await readReplays(log, topicName(prefix, 'rejects'), signal);
  return all.filter((undelivered) => !replays.some((replay) => hasSent(replay, undelivered)));
}

function hasSent(replay: Replay, { successor, fromMs, untilMs }: Undelivered): boolean {
  const { target, isWhole } = scopeOf(replay);
  const covers = replay.fromMs <= fromMs && replay.toMs >= untilMs;
  return replay.finished && covers && isWhole && target === (successor ?? target);
}

/** Returns the first body that a target has not passed, of each partition that has one. */
async function firstUnsent(id: string, { log, groupPrefix, signal }: Removal): Promise<readonly LogRecord[]> {
  const topic = topicName(groupPrefix, 'deduped');
  const firsts = Array.from({ length: await log.partitions(topic) }, async (_, partition) => {
    const from = (await log.committed(targetGroup(groupPrefix, id), topic, partition)) ?? 0;
    const { end: until } = await log.bounds(topic, partition);
    if (from >= until) return [];
    for await (const { records } of log.read({ topic, partition, from, until, withMoved: true, signal })) {
      const first = records.find(({ headers }) => isBody(headers));
      if (first !== undefined) return [first];
    }
    return [];
  });
  return (await Promise.all(firsts)).flat();
}
