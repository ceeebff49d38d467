import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { longReachOf, type PlannedGroup } from '@tandem/rules/groups';

import type { Checkpoint, StoredCheckpoint, WentBack } from '../checkpoint/checkpoint.ts';
import { encodeCheckpoint, NO_CHECKPOINT } from '../checkpoint/format.ts';
import { readCheckpoints } from '../checkpoint/read.ts';
import { WentAheadError } from '../checkpoint/went-back.ts';
import { LongWindows } from '../long-windows/long-windows.ts';
import { HISTORY_PARTITION, historyWriterOf } from '../long-windows/part-index.ts';
import { Past } from '../past/past.ts';
import { isReturn, type Progress, type SourcePartials } from '../pending/pending-evaluations.ts';
import { type Look, stalledInMs, withoutStalled } from '../pending/stalls.ts';
import { decodePartials } from '../records/partials.ts';
import type { GroupState } from './group-state.ts';
import { historyScopeOf } from './history-records.ts';
import type { MergeContext } from './merge-context.ts';
import { MergeOutbox } from './merge-outbox.ts';
import { PrimaryHistory } from './primary-history.ts';
import { QuietCommits } from './quiet-commits.ts';
import { TickOrder } from './tick-order.ts';
import { TickRecorder } from './tick-recorder.ts';
import { GroupVersions } from './versions/group-versions.ts';
import { withWakeUps } from './wake-ups.ts';

interface Restored {
  readonly checkpoint: StoredCheckpoint;
  readonly versions: GroupVersions;
  readonly past: Past;
  /** The committed offset in `partials`. */
  readonly offset: number;
  /** Aborts when the rules change or the claim ends. */
  readonly signal: AbortSignal;
}

/** Takes a merge partition from its checkpoint to the next change of the rules. */
export class MergeRun {
  readonly past: Past;
  readonly history: PrimaryHistory;
  readonly #context: MergeContext;
  readonly #versions: GroupVersions;
  readonly #signal: AbortSignal;
  readonly #outbox = new MergeOutbox();
  readonly #recorder: TickRecorder;
  readonly #order: TickOrder;
  #committed: number;
  #wentBack: WentBack | undefined;

  private constructor(context: MergeContext, { checkpoint, versions, past, offset, signal }: Restored) {
    this.#context = context;
    this.#versions = versions;
    this.past = past;
    this.#signal = signal;
    this.#committed = offset;
    this.#wentBack = checkpoint.wentBack;
    this.history = this.#createHistory(checkpoint);
    this.#order = new TickOrder(versions);
    this.#recorder = new TickRecorder(context, {
      versions,
      past,
      history: this.history,
      outbox: this.#outbox,
      commit: () => this.#commit(),
    });
  }

  /** Reads the checkpoints once, and gives each part its share of them. */
  static async restore(context: MergeContext, offset: number, signal: AbortSignal): Promise<MergeRun> {
    const { log, claim, settings, rules, alerts, tenants } = context;
    const { partition } = claim;
    const checkpoints = await readCheckpoints(log, { topic: settings.topics.rollups, signal: claim.signal });
    const checkpoint = checkpoints[partition] ?? NO_CHECKPOINT;
    context.lostHistory.lookForDeletion(checkpoint);
    // A primary may have moved, so the other partitions count too.
    tenants.restore(checkpoints.flatMap(({ silentTenants }) => silentTenants));
    await alerts.restore(rules, checkpoints);
    const versions = await GroupVersions.restore(context, checkpoints);
    const { onPrimary } = versions;
    const past = await Past.start(
      { ...context, partition, groups: rules.configured, onPrimary, signal, loadedAtMs: context.loadedAtMs() },
      { checkpoint, running: rules.groups, signal: claim.signal },
    );
    for (const planned of onPrimary) alerts.of(planned).sureFor = (tenant, timeMs) => past.sureFor(tenant, timeMs);
    return new MergeRun(context, { checkpoint, versions, past, offset, signal });
  }

  /** All versions of the groups that run. */
  get groups(): readonly PlannedGroup[] {
    return this.#versions.planned;
  }

  /** Records evaluations until the rules change or the claim ends. Returns the committed offset. */
  async consume(): Promise<number> {
    const { log, claim, rules, settings } = this.#context;
    const { topic, partition } = claim;
    await this.#recorder.endRemovedGroups();
    await this.#commit();
    await this.#releaseAlerts();
    const quiet = new QuietCommits(rules.groups, settings.quietCommitMs ?? 0);
    let position = this.#committed;
    const batches = log.read({ topic, partition, from: position, isTransient: true, signal: this.#signal });
    const wakeInMs = (): number => stalledInMs(this.#versions.all, this.#look());
    for await (const batch of withWakeUps(quiet.withPauses(batches), wakeInMs)) {
      if (typeof batch === 'object') {
        for (const record of batch.records) await this.#take(record, quiet);
        position = batch.nextOffset;
      }
      // In a backlog, the partials that a tick lacks may be among the next records.
      if (typeof batch !== 'object' || position >= batch.end)
        for (const [group, progress] of withoutStalled(this.#versions.all, this.#look()))
          await this.#record(group, progress);
      if (!this.#outbox.isEmpty || rules.isChanging) quiet.noteNews();
      if (batch === 'pause' || quiet.isDue()) await this.#commit(position);
      await this.#releaseAlerts();
    }
    if (!claim.signal.aborted) await this.#commit(position);
    return this.#committed;
  }

  async #take(record: LogRecord, quiet: QuietCommits): Promise<void> {
    const { observer, now } = this.#context;
    const decoded = decodePartials(record);
    if (!decoded.ok) {
      observer.unreadable('partials', decoded.problem);
      return;
    }
    const { partials, waits, lost } = decoded;
    const group = this.#versions.get(decoded.group);
    // Unknown groups come from instances with a different configuration.
    if (group === undefined) {
      quiet.noteNews();
      return;
    }
    const { doneMs } = group.pending;
    const isReplayed = record.offset < this.#versions.replayedUntil;
    if (!isReplayed && isReturn(partials, doneMs, Math.max(record.timestampMs, now()))) {
      await this.#goBack(partials.timeMs - 1, record.offset);
      throw new WentAheadError(doneMs);
    }
    if (hasWaits(group, partials)) group.waits.set(partials.source, waits);
    group.lost.note(partials.timeMs, lost);
    await this.#record(group, group.pending.add(partials, record.offset, record.timestampMs));
  }

  #look(): Look {
    const { settings, now } = this.#context;
    return { patienceMs: settings.stalledAfterMs ?? Infinity, elapsedMs: performance.now(), nowMs: now() };
  }

  async #record(group: GroupState, { complete, skipped }: Progress): Promise<void> {
    const { observer } = this.#context;
    // Until a new version starts, the old version records the evaluations that it misses.
    if (skipped > 0 && this.#versions.olderThan(group).length === 0) observer.skipped(group.planned, skipped);
    if (complete.length === 0) return;
    for (const evaluation of complete) await this.#recorder.record(group, evaluation);
    for (const [other, evaluation] of this.#order.after(group)) await this.#recorder.record(other, evaluation);
  }

  /** Resolves the alerts of removed groups, once the groups that might have taken them over have begun. */
  async #releaseAlerts(): Promise<void> {
    if (!(await this.#context.alerts.lookForHeirs())) return;
    this.#recorder.resolveAlertsOfGone();
    await this.#commit();
  }

  /**
   * Commits the output so far.
   *
   * @param position up to where `partials` has been read. By default the offset stays, because other evaluations that
   *   the current record completes may not have been recorded yet.
   */
  async #commit(position = this.#committed): Promise<void> {
    const { claim, lostHistory } = this.#context;
    const next = Math.min(position, ...this.#versions.all.map(({ pending }) => pending.from ?? Infinity));
    const { records, owesCheckpoint } = this.#outbox.take();
    const outputs = owesCheckpoint ? [...records, this.#checkpointRecord()] : records;
    if (outputs.length === 0 && next === this.#committed) return;
    if (owesCheckpoint) lostHistory.noteCheckpoint();
    await claim.commit(next, outputs, lostHistory.progress);
    this.#committed = next;
  }

  #checkpointRecord(): OutgoingRecord {
    const { claim, settings, alerts, tenants } = this.#context;
    const groups = this.#versions.all;
    const checkpoint: Checkpoint = {
      ...this.#versions.progress,
      waits: new Map(groups.map(({ planned, waits }) => [planned.id, [...waits.values()].flat()])),
      snapshotsMs: alerts.snapshotsMs,
      begunMs: this.past.beginnings.note(groups),
      silentTenants: tenants.silent,
      wentBack: this.#wentBack,
    };
    return { topic: settings.topics.rollups, partition: claim.partition, key: null, ...encodeCheckpoint(checkpoint) };
  }

  /** Takes back all that was recorded for later than a time, so that the next claim goes on from an offset. */
  async #goBack(timeMs: number, next: number): Promise<void> {
    const { log, claim, settings, alerts } = this.#context;
    await this.#commit();
    await this.history.goBack(timeMs);
    this.#wentBack = { offset: (await log.bounds(settings.topics.rollups, claim.partition)).end, timeMs };
    this.#versions.goBack(timeMs);
    this.past.beginnings.goBack(timeMs);
    await claim.commit(next, [...alerts.goBack(timeMs), this.#checkpointRecord()]);
  }

  #createHistory({ positions }: Checkpoint): PrimaryHistory {
    const { log, claim, settings, rules, parts, observer } = this.#context;
    const { partition, signal } = claim;
    const versions = this.#versions;
    const longWindows = new LongWindows({
      ...parts,
      log,
      signal,
      topics: settings.topics,
      progress: this.#context.lostHistory,
      owner: { stage: 'history', partition: HISTORY_PARTITION, writer: historyWriterOf(partition) },
      sharedReachMs: longReachOf(versions.offered.flatMap(({ historyLeaves }) => historyLeaves)),
      commit: (records) => {
        this.#outbox.addParts(records);
        return this.#commit();
      },
      unreadable: (problem) => observer.unreadable('windows', problem),
    });
    return new PrimaryHistory({
      engine: this.#context.engine,
      ended: this.#signal,
      log,
      settings,
      signal,
      partition,
      ...historyScopeOf(rules.configured, versions.onPrimary),
      warm: this.#context.warm,
      clusterLabels: rules.external.clusters?.labels,
      recordedMs: Math.max(...Array.from(positions.values(), ({ atMs }) => atMs)),
      longWindows,
      past: this.past,
      lostHistory: this.#context.lostHistory,
      positionOf: ({ id }) => versions.get(id)?.position,
      writerOf: (series) => versions.writerOf(series),
      commit: () => this.#commit(),
      unreadable: (problem) => observer.unreadable('rollups', problem),
    });
  }
}

/** A source names its waits at the end of a tick's first step, and only the group's primary passes them on. */
function hasWaits({ isPrimary }: GroupState, { position, isContinuation }: SourcePartials): boolean {
  return isPrimary && position !== undefined && isContinuation !== true;
}
