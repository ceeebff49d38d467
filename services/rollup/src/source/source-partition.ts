import { setImmediate as nextTurn } from 'node:timers/promises';

import {
  type Claim,
  type ConsumerGroups,
  lastRecordBefore,
  type LogRecord,
  lostBefore,
  type LostRange,
  type OutgoingRecord,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';
import type { LagTracker } from '@tandem/log/lag';
import { isWatermark, watermarkOf } from '@tandem/records';

import type { ActiveRules } from '../active-rules.ts';
import { type SenderName, USUAL_DELAY_MS } from '../engine/leaves/sender.ts';
import type { Horizon } from '../engine/leaves/senders.ts';
import { type DueEvaluation, SourceEvaluator } from '../engine/leaves/source-evaluator.ts';
import type { TenantWindows } from '../engine/leaves/tenant-windows.ts';
import { groupNameOf, isEvaluation, type PlannedGroup } from '../engine/plan/planned-group.ts';
import { longReachOf } from '../engine/plan/program.ts';
import { LongWindows, type SharedParts } from '../long-windows/long-windows.ts';
import { readAddedGroups } from '../records/added-groups.ts';
import { SerialQueue } from '../serial-queue.ts';
import { checkIntervalOf, type RollupSettings } from '../settings.ts';
import { loadRecord, replaySamples, type ReplaySource, replayWindows } from './load-samples.ts';
import { PartialsOutbox } from './partials-outbox.ts';
import { SourceClock } from './source-clock.ts';
import { SourceLead } from './source-lead.ts';
import type { SourceObserver } from './source-observer.ts';

export interface PartitionObserver extends SourceObserver {
  lost(lost: LostRange): void;
  /** Records of a part of the long windows are missing or damaged. */
  unreadablePart(problem: string): void;
  /** Reports the number of selected series. */
  progress(series: number): void;
  /** A sender has been silent for so long that evaluations no longer count as lacking it. */
  forgotten(sender: SenderName): void;
  /** The claim on the partition has ended. */
  ended(): void;
}

interface SourcePartitionOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'> & Pick<ConsumerGroups, 'committed'>;
  readonly claim: Claim;
  readonly settings: RollupSettings;
  readonly rules: ActiveRules;
  readonly parts: SharedParts;
  readonly observer: PartitionObserver;
  readonly lag: Pick<LagTracker, 'advance'>;
  /** Unix ms. */
  readonly now: () => number;
  /** Returns when this instance began to run its present rules, Unix ms. */
  readonly loadedAtMs: () => number;
  /** Resolves to whether senders can deliver samples. */
  readonly isReceiving: () => Promise<boolean>;
  /** The running sources of this instance. */
  readonly peers: Set<SourcePartition>;
  /** Calls `step` periodically. Returns a function that stops it. */
  readonly onInterval: (step: () => void) => () => void;
  /** Called once the partition's windows have been rebuilt. */
  readonly onRebuilt: () => void;
}

/** Runs the source stage on one claimed partition of `deduped` (see "Two stages" in SPEC.md). */
export class SourcePartition {
  readonly #options: SourcePartitionOptions;
  readonly #queue = new SerialQueue();
  /** All records before this offset have been consumed, and the evaluations they made due have been emitted. */
  #position: number;
  #committed: number;
  readonly #startedAtMs: number;
  readonly #clock: SourceClock;
  readonly #lead: SourceLead;
  #checks = 0;
  #isChecking = false;
  /** Whether samples or watermarks have come since the last check. */
  #hasHeard = false;
  #mergePartitions = 1;
  #evaluator: SourceEvaluator;
  #groups: readonly PlannedGroup[];
  #isReloading = false;
  readonly #longWindows: LongWindows;
  readonly #outbox = new PartialsOutbox();

  constructor(options: SourcePartitionOptions) {
    this.#options = options;
    this.#groups = options.rules.groups;
    this.#evaluator = new SourceEvaluator(this.#groups, { recordedMs: new Map() });
    this.#position = options.claim.position;
    this.#committed = options.claim.position;
    this.#startedAtMs = options.now();
    this.#clock = new SourceClock(options);
    this.#lead = new SourceLead({ ...options, signal: options.claim.signal });
    const { log, claim, settings, parts, observer } = options;
    this.#longWindows = new LongWindows({
      ...parts,
      log,
      topics: settings.topics,
      owner: { stage: 'source', partition: claim.partition },
      commit: (records) => this.#commitMidway(records),
      signal: claim.signal,
      unreadable: (problem) => observer.unreadablePart(problem),
    });
  }

  get windows(): TenantWindows {
    return this.#evaluator.windows;
  }

  /** Runs until the claim ends. Rejects when a commit fails. */
  async run(): Promise<void> {
    const { log, claim, settings, onInterval } = this.#options;
    this.#mergePartitions = await log.partitions(settings.topics.partials);
    // This pins the starting offset for later owners if nothing has been committed yet.
    await claim.commit(claim.position);
    this.#evaluator = await this.#rebuild();
    this.#options.onRebuilt();
    const failed = new AbortController();
    const orFail = (work: Promise<void>): void => {
      work.catch((error: unknown) => {
        if (!claim.signal.aborted) failed.abort(error);
      });
    };
    this.#options.peers.add(this);
    const stopTicking = onInterval(() => {
      orFail(this.#queueCheck());
      orFail(this.#reloadRules());
    });
    try {
      const { topic, partition } = claim;
      const signal = AbortSignal.any([claim.signal, failed.signal]);
      for await (const batch of log.read({ topic, partition, from: claim.position, isTransient: true, signal })) {
        await this.#queue.run(() => this.#consumeBatch(batch));
      }
    } finally {
      stopTicking();
      this.#options.peers.delete(this);
      this.#options.observer.ended();
    }
    failed.signal.throwIfAborted();
  }

  /**
   * Replays the samples that the next evaluations need. Evaluations due before the committed offset were already
   * emitted.
   */
  async #rebuild(): Promise<SourceEvaluator> {
    const { log, claim, settings } = this.#options;
    const { topic, partition, position, signal } = claim;
    const last = await lastRecordBefore(log, { topic, partition, signal }, position);
    const watermarkMs = last === undefined ? undefined : watermarkOf(last.headers);
    const recordedMs = await this.#lead.refresh();
    const beginsAfterMs = last && last.timestampMs - settings.watermarkDelayMs - settings.usedIdleAfterMs;
    const replacedMs = progressOfReplaced(this.#groups, recordedMs);
    const rollups = { topic: settings.topics.rollups, signal };
    const addedMs = await readAddedGroups(log, rollups, this.#groups, this.#options.loadedAtMs(), settings);
    const progress = { watermarkMs, recordedMs, replacedMs, beginsAfterMs, addedMs };
    const evaluator = new SourceEvaluator(this.#groups, progress);
    const fromMs = Math.min(watermarkMs ?? Math.min(...recordedMs.values()), ...replacedMs.values());
    if (last !== undefined) await replayWindows(evaluator, last, this.#replaySource, fromMs);
    // A partition that has inherited only watermarks from an earlier layout has no sender to wait for.
    if (watermarkMs !== undefined || evaluator.senders.size > 0) this.#clock.heard();
    evaluator.senders.recall([...recordedMs.values()]);
    return evaluator;
  }

  get #replaySource(): ReplaySource {
    const { log, claim, settings } = this.#options;
    return { log, claim, maxDecodedBytes: settings.maxDecodedBytes };
  }

  /** Switches to reloaded rules. The old rules keep running while missing windows are read. */
  async #reloadRules(): Promise<void> {
    const { groups } = this.#options.rules;
    if (groups === this.#groups || this.#isReloading) return;
    this.#isReloading = true;
    const isDone = await this.#queue.run(() => {
      const hasWindows = this.#evaluator.change(groups);
      if (hasWindows) this.#groups = groups;
      return Promise.resolve(hasWindows);
    });
    if (!isDone) await this.#replaceEvaluator(groups);
    this.#isReloading = false;
  }

  async #replaceEvaluator(groups: readonly PlannedGroup[]): Promise<void> {
    const { topic, partition, signal } = this.#options.claim;
    const next = new SourceEvaluator(groups, { recordedMs: new Map() });
    const position = this.#position;
    const last = await lastRecordBefore(this.#options.log, { topic, partition, signal }, position);
    if (last !== undefined) await replayWindows(next, last, this.#replaySource, watermarkOf(last.headers));
    await this.#queue.run(async () => {
      await replaySamples(next, { from: position, until: this.#position }, this.#replaySource);
      signal.throwIfAborted();
      next.takeOver(this.#evaluator, groups);
      this.#evaluator = next;
      this.#groups = groups;
    });
  }

  async #consumeBatch(batch: RecordBatch): Promise<void> {
    const { observer, lag } = this.#options;
    const lost = lostBefore(batch);
    if (lost !== undefined) observer.lost(lost);
    let isActive = false;
    for (const record of batch.records) {
      const watermarkMs = isWatermark(record.headers) ? watermarkOf(record.headers) : undefined;
      if (watermarkMs !== undefined) {
        await this.#advance(watermarkMs, record.offset);
        isActive = true;
      } else if (this.#consume(record)) isActive = true;
      this.#position = record.offset + 1;
    }
    this.#position = batch.nextOffset;
    if (isActive) {
      this.#clock.heard();
      this.#hasHeard = true;
    }
    lag.advance({ next: batch.nextOffset, end: batch.end, timestampMs: batch.records.at(-1)?.timestampMs });
    observer.progress(this.#evaluator.windows.series);
  }

  /** Returns whether the record has samples. Without rules nothing is kept, since later rules replay the log. */
  #consume(record: LogRecord): boolean {
    const { observer, settings } = this.#options;
    if (this.#groups.length === 0) return true;
    return loadRecord(record, this.#evaluator, settings.maxDecodedBytes, observer);
  }

  /** Emits the evaluations that are due. If this is interrupted, reading resumes at the offset `at`. */
  async #advance(watermarkMs: number, at: number, horizon?: Horizon): Promise<void> {
    const { observer, claim, settings } = this.#options;
    const { senders } = this.#evaluator;
    const destination = { source: claim.partition, topic: settings.topics.partials, partitions: this.#mergePartitions };
    const nowMs = this.#options.now();
    let hasEmitted = false;
    for (const due of this.#evaluator.advance(watermarkMs, horizon)) {
      hasEmitted = true;
      await this.#prepare(due, watermarkMs);
      const isPrompt = due.timeMs >= this.#startedAtMs && senders.isPrompt(due.group, due.timeMs, nowMs);
      await this.#outbox.add(due.run(), { ...destination, dueAtMs: isPrompt ? nowMs : undefined }, () =>
        this.#commitMidway([]),
      );
      const missing = isEvaluation(due.group, due.timeMs) ? senders.missing(due.group, due.timeMs) : [];
      for (const sender of missing) observer.incomplete(sender);
      // Either way, other partitions get their turn between evaluations.
      await (this.#outbox.isFull ? this.#commitMidway([]) : nextTurn());
    }
    for (const sender of senders.pass(watermarkMs)) observer.forgotten(sender);
    if (hasEmitted) {
      this.#committed = Math.max(at + 1, this.#position);
      await claim.commit(this.#committed, this.#outbox.take());
    }
    observer.progress(this.#evaluator.windows.series);
  }

  async #prepare(due: DueEvaluation, watermarkMs: number): Promise<void> {
    if (this.#lead.isTooFar(due)) {
      await this.#commitMidway([]);
      await this.#lead.waitFor(due);
    }
    const { windows } = this.#evaluator;
    // A group that runs ahead must not seal samples that the groups with long windows still wait for.
    const isAhead = due.timeMs > watermarkMs && windows.longReachMs > 0 && longReachOf(due.group.leaves) === 0;
    if (!isAhead) await this.#longWindows.prepare(windows, due);
  }

  /** Commits the partials so far with other records, but not yet the watermark that made them due. */
  #commitMidway(records: readonly OutgoingRecord[]): Promise<void> {
    return this.#options.claim.commit(this.#position, [...this.#outbox.take(), ...records]);
  }

  /** At most one check waits in the queue. */
  async #queueCheck(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    await this.#queue.run(() => this.#check());
    this.#isChecking = false;
  }

  /** Emits the evaluations that are due without a watermark from dedup, and now and then commits the offset. */
  async #check(): Promise<void> {
    const { claim, settings, now } = this.#options;
    if (claim.signal.aborted) return;
    const isTick = ++this.#checks % Math.ceil(settings.tickMs / checkIntervalOf(settings)) === 0;
    const nowMs = now();
    const { senders } = this.#evaluator;
    const clockMs = this.#clock.watermarkAt(nowMs);
    const sequels = senders.sequelsIn(
      Array.from(this.#options.peers, (peer) => peer.#evaluator.senders),
      nowMs,
    );
    // Asking the log costs requests, so it is left to the ticks unless an evaluation waits for the answer.
    const isWanted =
      !this.#hasHeard && (isTick || sequels.size > 0 || this.#evaluator.hasDue(clockMs, this.#horizonAt(nowMs)));
    const isConfirmed = isWanted && (await this.#clock.confirm(this.#position, nowMs));
    this.#hasHeard = false;
    if (isConfirmed) {
      senders.reach(nowMs);
      senders.follow(sequels);
    }
    const horizon = this.#horizonAt(Math.min(nowMs, senders.horizonMs));
    if (isConfirmed || this.#evaluator.hasDue(-Infinity, horizon))
      await this.#advance(isConfirmed ? clockMs : -Infinity, this.#position - 1, horizon);
    if (!isTick || this.#position === this.#committed) return;
    await claim.commit(this.#position);
    this.#committed = this.#position;
  }

  /** A new sender is expected to be as fast as the fastest that this instance knows. */
  #horizonAt(atMs: number): Horizon | undefined {
    const { settings, peers } = this.#options;
    const { isEarly, alertDelayMs = Infinity } = settings;
    if (!isEarly && alertDelayMs === Infinity) return undefined;
    const delays = Array.from(peers, (peer) => peer.#evaluator.senders.shortestDelayMs);
    return { atMs, alertDelayMs, newcomerDelayMs: isEarly ? Math.min(USUAL_DELAY_MS, ...delays) : Infinity };
  }
}

/**
 * Finds the groups whose last results come from a version that this instance does not run, as after an upgrade or a
 * restart with other rules. Returns the time of those results by the new id, so that no evaluation is left out.
 */
function progressOfReplaced(
  groups: readonly PlannedGroup[],
  recordedMs: ReadonlyMap<string, number>,
): ReadonlyMap<string, number> {
  const byName = new Map(Array.from(recordedMs, ([id, timeMs]) => [groupNameOf(id), timeMs]));
  for (const { id } of groups) if (recordedMs.has(id)) byName.delete(groupNameOf(id));
  return new Map(
    groups.flatMap(({ id }) => {
      const timeMs = byName.get(groupNameOf(id));
      return timeMs === undefined ? [] : [[id, timeMs] as const];
    }),
  );
}
