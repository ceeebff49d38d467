// Rebuilds a source from the log when it gets its partition.
import { lastRecordBefore } from '@tandem/log';
import { watermarkOf } from '@tandem/records';
import { groupNameOf, hasLanePerCluster, isFor, nextTick, type PlannedGroup, usesHistory } from '@tandem/rules/groups';
import { joinPositions, levelAt, notAfter, type Position, timeOf } from '@tandem/rules/lanes';

import { type AddedGroups, findAddedGroups } from '../checkpoint/added-groups.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { readCheckpoints } from '../checkpoint/read.ts';
import type { LongWindows } from '../long-windows/long-windows.ts';
import { isStillToCome } from '../sample-times.ts';
import type { SourceSaves } from '../saves/source-saves.ts';
import type { Waiting } from '../schedule/lane-clocks.ts';
import { SourceEvaluator } from '../schedule/source-evaluator.ts';
import { type Kept, parseKept, withLanesBehind } from './kept-windows.ts';
import type { ReplaySource } from './load-samples.ts';
import type { Losses } from './losses.ts';
import { rebuildWindows } from './rebuild-windows.ts';
import type { SourceObserver } from './source-observer.ts';
import { withoutTakenBack } from './taken-back.ts';
import type { NeededSamples, WarmWindows } from './warm-windows.ts';

export interface ResumeOptions extends Omit<ReplaySource, 'counting'> {
  readonly groups: readonly PlannedGroup[];
  /** What all merge partitions have recorded, by group id. */
  readonly recorded: ReadonlyMap<string, Position>;
  /** When this instance began to run its present rules, Unix ms. */
  readonly loadedAtMs: number;
  readonly longWindows: LongWindows;
  readonly saves: SourceSaves;
  /** What has been read while the previous owner was still at work. */
  readonly warm: WarmWindows | undefined;
  readonly losses: Pick<Losses, 'lookForShortLog'>;
  readonly waiting: () => Waiting;
  readonly observer: Pick<SourceObserver, 'takenBack'>;
}

export interface Resumed {
  readonly evaluator: SourceEvaluator;
  /** For all further records of this claim. */
  readonly source: ReplaySource;
  /** What the evaluations after the committed ones need. */
  readonly kept: Kept | undefined;
  readonly needed: NeededSamples;
  /** A partition that has inherited only watermarks from an earlier layout has no sender to wait for. */
  readonly isInUse: boolean;
  /** The latest time that earlier owners have evaluated, Unix ms. */
  readonly reachedMs: number;
  /** The windows of all lanes are whole for the evaluations from this time on, Unix ms. */
  readonly wholeFromMs: number;
}

/** Replays the samples that the next evaluations need. Those that were due before the committed offset are emitted. */
export async function resume(options: ResumeOptions): Promise<Resumed> {
  const { log, claim, settings, groups, present, longWindows, saves } = options;
  const { topic, partition, position, signal } = claim;
  const last = await lastRecordBefore(log, { topic, partition, signal }, position);
  const lastMarkMs = last === undefined ? undefined : watermarkOf(last.headers);
  const sealedAtMs = await longWindows.lastSealedAtMs(groups);
  const reachedMs = Math.max(lastMarkMs ?? -Infinity, sealedAtMs, ...timesOf(options.recorded));
  const nowMs = present.now();
  // A clock that was ahead may have made them evaluate the future.
  const untilMs = (await isStillToCome(reachedMs, nowMs, { log, settings, signal })) ? nowMs : Infinity;
  if (sealedAtMs > untilMs) await longWindows.goBack(untilMs);
  const watermarkMs = lastMarkMs !== undefined && lastMarkMs <= untilMs ? lastMarkMs : undefined;
  const recorded = new Map(Array.from(options.recorded, ([id, each]) => [id, notAfter(each, untilMs)]));
  const beginsAfterMs =
    last && Math.min(last.timestampMs, nowMs) - settings.watermarkDelayMs - settings.usedIdleAfterMs;
  const checkpoints = await readCheckpoints(log, { topic: settings.topics.rollups, signal });
  const added = await findAddedGroups({ log, settings, signal }, checkpoints, groups, options.loadedAtMs);
  const replaced = new Map([
    ...progressOfOnceSlower(groups, recorded),
    ...Array.from(
      progressOfReplaced(groups, recorded, checkpoints, added),
      ([id, each]) => [id, notAfter(each, untilMs)] as const,
    ),
  ]);
  const addedMs = new Map(Array.from(added.addedMs, ([name, timeMs]) => [name, Math.min(timeMs, untilMs)]));
  const progress = { watermarkMs, recorded, replaced, beginsAfterMs, addedMs };
  const fromMs = Math.min(watermarkMs ?? Math.min(untilMs, ...timesOf(recorded)), ...timesOf(replaced));
  // The commit says nothing about a new version's lanes, nor after a change of the layout.
  const isKeptKnown = claim.progress !== undefined && untilMs === Infinity;
  const kept = withLanesBehind(parseKept(claim.progress), (isKeptKnown ? replaced : recorded).values());
  // The clock is read after the end, because the log may have stalled, and what came meanwhile is not ahead.
  const { end } = await log.bounds(topic, partition);
  const counted = withoutTakenBack(log, { topic, partition, signal }, end, present.latest(), (samples) =>
    options.observer.takenBack(samples),
  );
  const counting: ReplaySource['counting'] = async (records) => saves.note(await counted(records));
  const source = { ...options, counting };
  const needed = { groups, position, fromMs: Math.min(fromMs, last?.timestampMs ?? Infinity), kept };
  // Windows that were read before a clock was set back, or from a topic that has been deleted, are of no use.
  const warm = await options.warm?.complete(
    untilMs === Infinity && claim.reset === undefined ? needed : undefined,
    saves,
  );
  warm?.resumeFrom(progress, options.waiting);
  const evaluator = warm ?? new SourceEvaluator(groups, progress, options.waiting, { memory: options.memory, signal });
  if (warm === undefined && last !== undefined)
    await rebuildWindows(evaluator, source, { groups, saves, last, fromMs, kept });
  await options.losses.lookForShortLog(Math.min(fromMs, kept?.fromMs ?? nowMs) - evaluator.reachMs);
  const positionsOf = (tenant: string): readonly Position[] =>
    groups
      .filter((planned) => !hasLanePerCluster(planned) && isFor(planned.group, tenant))
      .flatMap(({ id }) => recorded.get(id) ?? replaced.get(id) ?? []);
  const recordedOf = (tenant: string): readonly number[] => positionsOf(tenant).map((each) => timeOf(each, tenant));
  evaluator.senders.recall(recordedOf, workedUntilMs(groups, recorded));
  const isInUse = watermarkMs !== undefined || evaluator.senders.size > 0;
  const wholeFromMs = Math.min(fromMs, last?.timestampMs ?? nowMs) - evaluator.lagMs;
  return { evaluator, source, kept, needed, isInUse, reachedMs: Math.min(reachedMs, untilMs), wholeFromMs };
}

/** Returns until when all sources were at work, Unix ms. Groups for each cluster go on without one, but no others. */
function workedUntilMs(groups: readonly PlannedGroup[], recorded: ReadonlyMap<string, Position>): number {
  const stoppedMs = groups.flatMap((planned) => {
    const position = hasLanePerCluster(planned) ? undefined : recorded.get(planned.id);
    return position === undefined ? [] : nextTick(planned, position.atMs) + planned.group.queryOffsetMs;
  });
  return Math.min(Math.max(...timesOf(recorded)), ...stoppedMs);
}

export function timesOf(positions: ReadonlyMap<string, Position>): number[] {
  return Array.from(positions.values(), ({ atMs }) => atMs);
}

/**
 * A group with a history may have run with the longest query offset of all such groups, as each did in formats 1 to 6.
 * So rollup cannot tell from the watermark up to which time it has evaluated a group whose own offset is shorter.
 */
function progressOfOnceSlower(
  groups: readonly PlannedGroup[],
  recorded: ReadonlyMap<string, Position>,
): ReadonlyMap<string, Position> {
  const withHistory = groups.filter(usesHistory);
  const longestMs = Math.max(...withHistory.map(({ group }) => group.queryOffsetMs));
  return new Map(
    withHistory.flatMap(({ id, group }) => {
      const position = recorded.get(id);
      return position === undefined || group.queryOffsetMs === longestMs ? [] : [[id, position] as const];
    }),
  );
}

/**
 * Finds the groups whose last results come from a version that this instance does not run, as after an upgrade or a
 * restart with other rules. Returns the position of those results by the new id, so that nothing is left out. Each
 * merge partition may list the group under another id.
 */
function progressOfReplaced(
  groups: readonly PlannedGroup[],
  recorded: ReadonlyMap<string, Position>,
  checkpoints: readonly Checkpoint[],
  { continued }: AddedGroups,
): ReadonlyMap<string, Position> {
  const running = new Set(groups.filter(({ id }) => recorded.has(id)).map(({ id }) => groupNameOf(id)));
  const replaced = new Map<string, Position>();
  for (const { id, laneScheme } of groups) {
    const name = groupNameOf(id);
    if (running.has(name)) continue;
    const isOwn = (other: string): boolean => groupNameOf(other) === name || other === continued.get(name);
    const all = checkpoints.map(({ positions }) => {
      const own = [...positions].filter(([other]) => isOwn(other)).map(([, each]) => laneScheme.adopt(each));
      return own.reduce((a, b) => joinPositions(a, b, Math.max), levelAt(-Infinity));
    });
    const least = all.reduce((a, b) => joinPositions(a, b, Math.min));
    if (least.atMs > -Infinity) replaced.set(id, least);
  }
  return replaced;
}
