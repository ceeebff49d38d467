import { setImmediate as nextTurn } from 'node:timers/promises';

import {
  type Claim,
  type ConsumerGroups,
  firstRecordFrom,
  lastRecordBefore,
  type LogRecord,
  lostBefore,
  type LostRange,
  type OutgoingRecord,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';
import type { LagTracker } from '@tandem/log/lag';
import { hasWatermark, isWatermark, watermarkOf } from '@tandem/records';

import type { ActiveRules } from '../active-rules.ts';
import type { GroupPartial, PartialsByLeaf } from '../engine/aggregate/aggregator.ts';
import { type SourceEvaluation, SourceEvaluator } from '../engine/leaves/source-evaluator.ts';
import type { TenantWindows } from '../engine/leaves/tenant-windows.ts';
import { groupNameOf, homePartitionOf, type PlannedGroup } from '../engine/plan/planned-group.ts';
import { mergePartitionOf } from '../engine/results/merge-stage.ts';
import { LongWindows, type SharedParts } from '../long-windows/long-windows.ts';
import { encodePartials } from '../records/partials.ts';
import { readCommonProgress } from '../records/rollups.ts';
import { SerialQueue } from '../serial-queue.ts';
import type { RollupSettings } from '../settings.ts';
import { loadRecord, replaySamples, type ReplaySource, replayWindows, type SourceObserver } from './load-samples.ts';

/** A transaction is committed once it has this many records. */
const MAX_OUTPUTS = 500;

export interface PartitionObserver extends SourceObserver {
  lost(lost: LostRange): void;
  /** Records of a part of the long windows are missing or damaged. */
  unreadablePart(problem: string): void;
  /** Reports the number of selected series. */
  progress(series: number): void;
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
  /** The wall-clock time of the last samples or watermark. */
  #lastSeenMs: number;
  #mergePartitions = 1;
  /** Whether the partition has had samples or watermarks. Metadata, which senders repeat, does not count. */
  #isInUse = false;
  #evaluator: SourceEvaluator;
  #groups: readonly PlannedGroup[];
  #isReloading = false;
  readonly #longWindows: LongWindows;
  /** The partials that have not been committed yet. */
  readonly #outputs: OutgoingRecord[] = [];

  constructor(options: SourcePartitionOptions) {
    this.#options = options;
    this.#groups = options.rules.groups;
    this.#evaluator = new SourceEvaluator(this.#groups, { recordedMs: new Map() });
    this.#position = options.claim.position;
    this.#committed = options.claim.position;
    this.#lastSeenMs = options.now();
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
    const stopTicking = onInterval(() => {
      orFail(this.#queue.run(() => this.#tick()));
      orFail(this.#reloadRules());
    });
    try {
      const { topic, partition } = claim;
      const signal = AbortSignal.any([claim.signal, failed.signal]);
      for await (const batch of log.read({ topic, partition, from: claim.position, signal })) {
        await this.#queue.run(() => this.#consumeBatch(batch));
      }
    } finally {
      stopTicking();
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
    const recordedMs = await readCommonProgress(log, { topic: settings.topics.rollups, signal });
    const beginsAfterMs = last && last.timestampMs - settings.watermarkDelayMs - settings.usedIdleAfterMs;
    const replacedMs = progressOfReplaced(this.#groups, recordedMs);
    const evaluator = new SourceEvaluator(this.#groups, { watermarkMs, recordedMs, replacedMs, beginsAfterMs });
    this.#isInUse = last !== undefined && hasWatermark(last.headers);
    const fromMs = Math.min(watermarkMs ?? Math.min(...recordedMs.values()), ...replacedMs.values());
    if (last !== undefined) await replayWindows(evaluator, last, this.#replaySource, fromMs);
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
    const { observer, lag, now } = this.#options;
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
      this.#lastSeenMs = now();
      this.#isInUse = true;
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

  /** Emits the evaluations that a watermark makes due. If this is interrupted, reading resumes at its offset `at`. */
  async #advance(watermarkMs: number, at: number): Promise<void> {
    const { observer, claim } = this.#options;
    let hasEmitted = false;
    for (const due of this.#evaluator.advance(watermarkMs)) {
      hasEmitted = true;
      await this.#longWindows.prepare(this.#evaluator.windows, due);
      this.#outputs.push(...this.#encode(due.run()));
      // Either way, the process can serve requests between evaluations.
      await (this.#outputs.length < MAX_OUTPUTS ? nextTurn() : this.#commitMidway([]));
    }
    if (hasEmitted) {
      this.#committed = Math.max(at + 1, this.#position);
      await claim.commit(this.#committed, this.#outputs.splice(0));
    }
    observer.progress(this.#evaluator.windows.series);
  }

  /** Commits the partials so far with other records, but not yet the watermark that made them due. */
  #commitMidway(records: readonly OutgoingRecord[]): Promise<void> {
    return this.#options.claim.commit(this.#position, [...this.#outputs.splice(0), ...records]);
  }

  /** Encodes a record for every merge partition, because each waits to hear from every source. */
  #encode({ group, timeMs, tenants }: SourceEvaluation): readonly OutgoingRecord[] {
    const { claim, settings } = this.#options;
    const topic = settings.topics.partials;
    const partitions = Array.from(
      { length: this.#mergePartitions },
      () => new Map<string, Map<number, GroupPartial[]>>(),
    );
    for (const [tenant, partials] of tenants) {
      // The home partition emits constants, so it needs to know every tenant.
      partitions[homePartitionOf(group, partitions.length)]?.set(tenant, new Map());
      this.#distribute(group, tenant, partials, partitions);
    }
    return partitions.flatMap((partitionTenants, partition) =>
      encodePartials(group.id, { source: claim.partition, timeMs, tenants: partitionTenants }, topic, partition),
    );
  }

  #distribute(
    group: PlannedGroup,
    tenant: string,
    partials: PartialsByLeaf,
    partitions: readonly Map<string, Map<number, GroupPartial[]>>[],
  ): void {
    const home = homePartitionOf(group, partitions.length);
    for (const [index, groups] of partials) {
      const leaf = group.leaves[index];
      if (leaf === undefined) continue;
      for (const partial of groups) {
        const destination = partitions[mergePartitionOf(leaf, partial.labels, partitions.length, home)];
        const byLeaf = destination?.get(tenant) ?? new Map<number, GroupPartial[]>();
        destination?.set(tenant, byLeaf);
        const leafPartials = byLeaf.get(index);
        if (leafPartials === undefined) byLeaf.set(index, [partial]);
        else leafPartials.push(partial);
      }
    }
  }

  /** Advances an idle partition's watermark by the wall clock, and commits the offset. */
  async #tick(): Promise<void> {
    const { claim, settings, now } = this.#options;
    if (claim.signal.aborted) return;
    // A partition that has been in use waits for late samples as long as dedup does.
    const idleAfterMs = this.#isInUse ? settings.usedIdleAfterMs : settings.idleAfterMs;
    if (now() - this.#lastSeenMs >= idleAfterMs) {
      const watermarkMs = await idleWatermark(this.#options, this.#position, now());
      if (watermarkMs !== undefined) await this.#advance(watermarkMs, this.#position - 1);
    }
    if (this.#position === this.#committed) return;
    await claim.commit(this.#position);
    this.#committed = this.#position;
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

/**
 * Derives an idle partition's watermark from the wall clock, once dedup has read all its input and this stage has read
 * all of dedup's output. Returns `undefined` while anything is still unread.
 */
async function idleWatermark(
  { log, settings, claim: { partition, signal } }: SourcePartitionOptions,
  position: number,
  nowMs: number,
): Promise<number | undefined> {
  const { samples, deduped } = settings.topics;
  const received = await log.bounds(samples, partition);
  const dedupOffset = (await log.committed(settings.dedupGroup, samples, partition)) ?? received.start;
  if (dedupOffset < received.end) return undefined;
  // The end is fetched after dedup's offset, so it covers all output up to that offset. It may also include a
  // transaction marker, which readers never see.
  const { end } = await log.bounds(deduped, partition);
  const unread =
    position < end
      ? await firstRecordFrom(log, { topic: deduped, partition, signal }, { from: position, until: end })
      : undefined;
  return unread === undefined ? nowMs - settings.watermarkDelayMs : undefined;
}
