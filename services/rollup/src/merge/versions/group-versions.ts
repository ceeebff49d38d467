import type { OutgoingRecord } from '@tandem/log';
import {
  groupNameOf,
  hasAlertingRules,
  hasLanePerCluster,
  hasRecordingRules,
  isEvaluation,
  nextTick,
  originsAmong,
  type PlannedGroup,
  type PlannedRule,
  primaryPartitionOf,
} from '@tandem/rules/groups';
import { type Lane, notAfter, type Position, slowestOf } from '@tandem/rules/lanes';

import { findAddedGroups } from '../../checkpoint/added-groups.ts';
import type { Checkpoint, StoredCheckpoint } from '../../checkpoint/checkpoint.ts';
import { NO_CHECKPOINT } from '../../checkpoint/format.ts';
import type { CompleteEvaluation } from '../../pending/pending-evaluations.ts';
import type { Recorded } from '../../records/rollups.ts';
import type { GroupState } from '../group-state.ts';
import { readLastRecorded, type WrittenSeries } from '../last-recorded.ts';
import type { MergeContext } from '../merge-context.ts';
import { groupStatesOf } from './group-states.ts';
import { takeOver } from './handover.ts';
import { writesToHistory } from './moved-series.ts';
import { endRemovedGroups } from './removed-groups.ts';
import { type OldVersion, retireSeries, type Successor } from './retired-series.ts';
import { readUnknownVersion } from './unknown-versions.ts';

interface Restored {
  readonly checkpoint: StoredCheckpoint;
  readonly offered: readonly PlannedGroup[];
  readonly onPrimary: readonly PlannedGroup[];
  readonly running: ReadonlyMap<string, GroupState>;
  readonly addedMs: Checkpoint['addedMs'];
  readonly replayedUntil: number;
}

/** Stale markers for a lane of an old version, and the version that writes them. */
interface Ending {
  readonly writer: GroupState;
  readonly lane: Lane;
  readonly markers: Recorded;
}

/**
 * Owns the versions of the groups in one merge partition: those that are added, changed or removed, by a reload or by a
 * restart (see "Reloading rules" in SPEC.md).
 */
export class GroupVersions {
  /** The versions that the instance runs. This partition may have replaced some of them already. */
  readonly offered: readonly PlannedGroup[];
  /** Those among them whose primary is this partition. */
  readonly onPrimary: readonly PlannedGroup[];
  /** An earlier owner may have consumed the partials before this offset. */
  readonly replayedUntil: number;
  readonly #context: MergeContext;
  readonly #writtenAtMs: number | undefined;
  /** By id, newer versions first. */
  readonly #running: Map<string, GroupState>;
  /** The positions in the checkpoint, some of which are those of versions that no longer run. */
  #stored: Checkpoint['positions'];
  #addedMs: Checkpoint['addedMs'];
  #isChanging: boolean;

  private constructor(context: MergeContext, restored: Restored) {
    this.#context = context;
    this.offered = restored.offered;
    this.onPrimary = restored.onPrimary;
    this.replayedUntil = restored.replayedUntil;
    this.#writtenAtMs = restored.checkpoint.writtenAtMs;
    this.#running = new Map(restored.running);
    this.#stored = restored.checkpoint.positions;
    this.#addedMs = restored.addedMs;
    this.#isChanging = this.#hasSeveralOfAName();
  }

  /** @param checkpoints those of all partitions, in their order */
  static async restore(context: MergeContext, checkpoints: readonly StoredCheckpoint[]): Promise<GroupVersions> {
    const { log, claim, settings, rules, access } = context;
    const { deduped, partials } = settings.topics;
    const { partition } = claim;
    const checkpoint = checkpoints[partition] ?? NO_CHECKPOINT;
    const offered = rules.groups;
    const sources = await log.partitions(deduped);
    const partitions = await log.partitions(partials);
    const replayedUntil = (await log.bounds(partials, partition)).end;
    const added = await findAddedGroups(access, checkpoints, offered, context.loadedAtMs());
    const lastOf = await readLastRecorded(access, partition, checkpoint.positions, offered);
    const onPrimary = offered.filter((planned) => primaryPartitionOf(planned, partitions) === partition);
    const running = groupStatesOf({
      all: offered,
      onPrimary: new Set(onPrimary),
      recorded: checkpoint.positions,
      replayedUntil,
      common: { sources, limits: settings.pending, engine: context.engine },
    });
    for (const group of running.values()) group.restore(lastOf(group.planned));
    const { addedMs } = added;
    return new GroupVersions(context, { checkpoint, offered, onPrimary, running, addedMs, replayedUntil });
  }

  get all(): readonly GroupState[] {
    return [...this.#running.values()];
  }

  get planned(): readonly PlannedGroup[] {
    return Array.from(this.#running.values(), ({ planned }) => planned);
  }

  /** Whether any group runs in several versions. */
  get isChanging(): boolean {
    return this.#isChanging;
  }

  get(id: string): GroupState | undefined {
    return this.#running.get(id);
  }

  /** Returns the versions that a version has yet to replace. */
  olderThan(group: GroupState): readonly GroupState[] {
    if (!this.#isChanging) return [];
    const { all } = this;
    const name = groupNameOf(group.planned.id);
    return all.slice(all.indexOf(group) + 1).filter(({ planned }) => groupNameOf(planned.id) === name);
  }

  /**
   * Whether a version may begin with an evaluation. It takes over from older ones for all lanes at an evaluation of its
   * rules, so that their series continue.
   */
  mayBegin(group: GroupState, evaluation: CompleteEvaluation): boolean {
    if (!this.#isChanging) return true;
    const { timeMs } = evaluation;
    const older = this.#olderVersionsOf(group);
    if (older.length > 0 && !canReplace(group, older, evaluation)) return false;
    if (group.recorded !== undefined) return true;
    const originsOf = originsAmong(this.planned);
    if (this.#repeatsOrigins(group, originsOf(group.planned), evaluation)) return false;
    // A rule that it gives up would pause until the group that takes it begins.
    const allTakers = this.all.filter((each) => originsOf(each.planned).some((old) => older.includes(old)));
    const takers = allTakers.filter((each) => each.recorded === undefined);
    if (takers.some((taker) => this.#wouldPrecede(group, taker, timeMs))) return false;
    if (!isMoving(group, older) && allTakers.some((taker) => owesResults(group, taker))) return false;
    const hiding = [group, ...takers].flatMap((each) => this.#hidingFrom(each, originsOf(each.planned)));
    // If such an old version has recorded this tick on another primary, the history here lacks its results.
    const isHidden = hiding.some((each) => each !== group && !each.isAhead(timeMs));
    if (older.length === 0 && hasLanePerCluster(group.planned) && isHidden) return false;
    return [...takers, ...hiding].every((each) => each === group || each.canContinue());
  }

  /** Whether a version would give up a rule at a tick that the taker's old version has passed for its alerts. */
  #wouldPrecede(group: GroupState, taker: GroupState, timeMs: number): boolean {
    if (taker.planned.primary === undefined || taker.isAhead(timeMs)) return false;
    // Without a primary it waits for late samples, so all its ticks can come after the taker's.
    if (this.#olderVersionsOf(group).every(({ primary }) => primary === undefined)) return true;
    // Only a taker that moves too can begin in a recording lane.
    return !group.isAhead(timeMs) && !isMoving(taker, this.#olderVersionsOf(taker));
  }

  #olderVersionsOf(group: GroupState): readonly PlannedGroup[] {
    return this.olderThan(group).map(({ planned }) => planned);
  }

  /** Whether the versions that it has taken rules from have put an evaluation into its history, for it to read itself. */
  #repeatsOrigins(group: GroupState, origins: readonly PlannedGroup[], evaluation: CompleteEvaluation): boolean {
    const { primary, laneScheme } = group.planned;
    const hasRecorded = (old: PlannedGroup): boolean =>
      old.primary === primary && old.laneScheme === laneScheme && this.get(old.id)?.isNew(evaluation) === false;
    const isNewGroup = this.olderThan(group).length === 0;
    return isNewGroup && group.isPrimary && primary !== undefined && origins.length > 0 && origins.every(hasRecorded);
  }

  /**
   * Returns the versions whose older ones record what a group could not see. They do so on another primary, or have its
   * rules inlined.
   */
  #hidingFrom(group: GroupState, origins: readonly PlannedGroup[]): readonly GroupState[] {
    const { primary } = group.planned;
    if (primary === undefined) return [];
    const hides = ({ planned: old }: GroupState): boolean =>
      ![undefined, primary].includes(old.primary) || origins.includes(old);
    return this.all.filter((each) => each.planned.primary === primary && this.olderThan(each).some(hides));
  }

  /**
   * Returns the group that goes on with a series of the history, if this partition is its primary. Its rule may
   * have moved, so the name of the version that has written it only decides between groups that could both have.
   */
  writerOf({ group: id, tenant, labels }: WrittenSeries): GroupState | undefined {
    const writers = this.all.filter(({ planned, isPrimary }) => isPrimary && writesToHistory(planned, tenant, labels));
    return writers.find(({ planned }) => groupNameOf(planned.id) === groupNameOf(id)) ?? writers[0];
  }

  /** Returns the stale markers for the groups that the checkpoint lists and no version continues. */
  endRemoved(): Promise<readonly OutgoingRecord[]> {
    const { access, claim, now } = this.#context;
    return endRemovedGroups(access, {
      partition: claim.partition,
      recorded: this.#stored,
      recordedAtMs: this.#writtenAtMs,
      groups: this.planned,
      nowMs: now(),
    });
  }

  /** Gives a primary what earlier versions have recorded in all partitions. Its own output must be committed. */
  async takeOver(group: GroupState, first: CompleteEvaluation): Promise<void> {
    const { access, claim, rules, engine, observer } = this.#context;
    const { planned } = group;
    // After a restart a new group begins with their slowest lane, and would take the alerts of all others back in time.
    // If its edit has been taken back meanwhile, it is itself the old version of the rules that it shares.
    const originsOf = originsAmong(this.planned);
    const heirs = this.planned.filter((other) => originsOf(other).includes(planned));
    const origins = [...originsOf(planned), ...heirs].filter(
      (old) => hasAlertingRules(old) && old.group.queryOffsetMs === planned.group.queryOffsetMs,
    );
    group.follow(origins.flatMap(({ id }) => this.get(id)?.recorded ?? []));
    const earlier = await takeOver(planned, first, {
      ...access,
      rules,
      partition: claim.partition,
      readLimit: engine.readLimit,
      unreadable: (problem) => observer.unreadable('rollups', problem),
      continues: (series) => this.writerOf(series) === group,
      onLate: (partition) => observer.beganEarly(planned, partition),
    });
    if (earlier === undefined) return;
    group.inherit(earlier.output, first);
    group.passOver(earlier.passes);
  }

  /** Before a version's first tick, reads the series of the version that a restart has stopped in its favour. */
  async readStopped(group: GroupState, timeMs: number): Promise<OldVersion | undefined> {
    if (this.olderThan(group).length > 0) return undefined;
    const { access, claim } = this.#context;
    const { planned } = group;
    const tick = { planned, partition: claim.partition, recorded: this.#stored, timeMs };
    return readUnknownVersion(access, tick);
  }

  /**
   * Drops the older versions of a group that has recorded a tick, and yields the ends of their series.
   *
   * @param stopped what {@link readStopped} has found
   */
  *replaceOlder(successor: Successor, timeMs: number, stopped: OldVersion | undefined): Generator<Ending, void, void> {
    const { group } = successor;
    const older = this.olderThan(group);
    if (stopped !== undefined && !group.lost.has(timeMs)) yield* this.#endingsOf(stopped, successor, group);
    if (older.length === 0) return;
    for (const old of older)
      yield* this.#endingsOf({ lanes: old.retire(), rules: old.planned.rules, endOf: () => timeMs }, successor, old);
    const ended = older.map(({ planned }) => planned);
    for (const { id } of ended) this.#running.delete(id);
    this.#isChanging = this.#hasSeveralOfAName();
    this.#context.onEnded(ended, this.planned);
  }

  /** Takes back the ticks after a time, and counts them as skipped. Only {@link progress} is of use afterwards. */
  goBack(timeMs: number): void {
    const { all } = this;
    for (const { planned, recorded } of all) {
      const evaluations = Math.ceil(((recorded?.atMs ?? timeMs) - timeMs) / planned.group.intervalMs);
      if (evaluations > 0) this.#context.observer.skipped(planned, evaluations);
    }
    for (const group of all) group.goBack(timeMs);
    this.#stored = new Map(Array.from(this.#stored, ([id, position]) => [id, notAfter(position, timeMs)]));
    this.#addedMs = new Map(Array.from(this.#addedMs, ([name, addedMs]) => [name, Math.min(addedMs, timeMs)]));
  }

  /** Its share of the next checkpoint. */
  get progress(): Pick<Checkpoint, 'positions' | 'addedMs'> {
    const recorded = new Map<string, Position>();
    for (const [id, group] of this.#running) if (group.recorded !== undefined) recorded.set(id, group.recorded);
    // Until a group has recorded, the position of its previous version tells the sources where to resume.
    const waiting = new Set(Array.from(this.#running.keys(), groupNameOf));
    for (const id of recorded.keys()) waiting.delete(groupNameOf(id));
    const previous = [...this.#stored].filter(([id]) => waiting.has(groupNameOf(id)));
    return {
      positions: new Map([...previous, ...recorded]),
      addedMs: new Map([...this.#addedMs].filter(([name]) => waiting.has(name))),
    };
  }

  *#endingsOf(old: OldVersion, successor: Successor, writer: GroupState): Generator<Ending, void, void> {
    const { configured } = this.#context.rules;
    const arriving = new Set(
      this.all.flatMap((group) => (group.recorded === undefined ? this.#newRulesOf(group) : [])),
    );
    for (const [lane, markers] of retireSeries(old, { configured, arriving }, successor))
      yield { writer, lane, markers };
  }

  #newRulesOf(group: GroupState): readonly PlannedRule[] {
    const had = new Set(this.olderThan(group).flatMap(({ planned }) => planned.rules.map(({ rule }) => rule.record)));
    return group.planned.rules.filter(({ rule }) => !had.has(rule.record));
  }

  #hasSeveralOfAName(): boolean {
    return new Set(Array.from(this.#running.keys(), groupNameOf)).size < this.#running.size;
  }
}

/**
 * A version begins with a new tick. One that moves to another primary also does so with a tick that only a recording
 * lane lacks, or its old version would go on reading a history that the others have left.
 */
function canReplace(group: GroupState, older: readonly PlannedGroup[], evaluation: CompleteEvaluation): boolean {
  const { planned } = group;
  const { timeMs } = evaluation;
  const isDue = isMoving(group, older) && !hasLanePerCluster(planned) ? group.isNew(evaluation) : group.isAhead(timeMs);
  return isEvaluation(planned, timeMs) && isDue && group.canContinue(evaluation) && !group.awaitsCluster(evaluation);
}

/**
 * Checks whether a group's old version has yet to record ticks from before another group took one of its rules. After a
 * restart, the new version could take those ticks over, and would record them without that rule.
 */
function owesResults({ planned, position }: GroupState, { planned: taker, recordsAfterMs }: GroupState): boolean {
  if (position === undefined || recordsAfterMs === undefined || hasLanePerCluster(planned)) return false;
  return hasRecordingRules(taker) && nextTick(planned, slowestOf(position)) <= recordsAfterMs;
}

function isMoving({ planned }: GroupState, older: readonly PlannedGroup[]): boolean {
  return older.some(({ primary }) => primary !== undefined && primary !== planned.primary);
}
