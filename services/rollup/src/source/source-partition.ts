import { setImmediate as nextTurn } from 'node:timers/promises';

import { hasWatermark, isWatermark, watermarkOf } from '@tandem/records';
import { HOME, placeOf } from '../engine/merge/place.ts';
import { SourceEvaluator, type SourceEvaluation } from '../engine/source/source-evaluator.ts';
import { type GroupPart } from '../engine/aggregate/part.ts';
import { type PartsByLeaf } from '../engine/merge/merge-stage.ts';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';
import {
  type Claim,
  type ConsumerGroups,
  lastRecordBefore,
  lostBefore,
  type LogRecord,
  type LostRange,
  type OutgoingRecord,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';

import { encodeParts } from '../parts-record.ts';
import { progressOfAll } from '../progress.ts';
import { type RulesInForce } from '../rules-in-force.ts';
import { type RollupSettings } from '../settings.ts';
import { Turns } from '../turns.ts';
import { takeRecord, type SourceObserver } from './read-record.ts';
import { type PartitionPast, readSamples, readWindows } from './read-windows.ts';
import { silentWatermark } from './silent-watermark.ts';

/** A transaction is committed once it has this many records. */
const MOST_OUTPUTS = 500;

export interface PartitionObserver extends SourceObserver {
  evaluated(evaluation: SourceEvaluation): void;
  lost(lost: LostRange): void;
  /** Reports the number of selected series and the consumer lag. */
  stands(series: number, lagRecords: number, watermarkMs: number | undefined): void;
  /** The claim on the partition has ended. */
  ended(): void;
}

export interface SourcePartitionOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'> & Pick<ConsumerGroups, 'committed'>;
  readonly claim: Claim;
  readonly settings: RollupSettings;
  readonly rules: RulesInForce;
  readonly observer: PartitionObserver;
  /** Unix ms. */
  readonly now: () => number;
  /** Calls `step` periodically. Returns a function that stops it. */
  readonly everySoOften: (step: () => void) => () => void;
  /** Called once the partition's windows have been rebuilt. */
  readonly onRebuilt: () => void;
}

/** Runs the source stage on one claimed partition of `deduped` (see "Two stages" in SPEC.md). */
export class SourcePartition {
  readonly #options: SourcePartitionOptions;
  readonly #turns = new Turns();
  /** All records before this offset have been consumed, and the evaluations they made due have been emitted. */
  #position: number;
  #committed: number;
  /** The wall-clock time of the last samples or watermark. */
  #heardMs: number;
  #places = 1;
  /** Whether the partition has had samples or watermarks. Metadata, which senders repeat, does not count. */
  #isInUse = false;
  #evaluator: SourceEvaluator;
  #groups: readonly PlannedGroup[];
  #isFollowing = false;

  constructor(options: SourcePartitionOptions) {
    this.#options = options;
    this.#groups = options.rules.groups;
    this.#evaluator = new SourceEvaluator(this.#groups, { recordedMs: new Map() });
    this.#position = options.claim.position;
    this.#committed = options.claim.position;
    this.#heardMs = options.now();
  }

  /** Runs until the claim ends. Rejects when a commit fails. */
  async run(): Promise<void> {
    const { log, claim, settings, everySoOften } = this.#options;
    this.#places = await log.partitions(settings.topics.partials);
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
    const endLooking = everySoOften(() => {
      orFail(this.#turns.take(() => this.#lookAround()));
      orFail(this.#followRules());
    });
    try {
      const { topic, partition } = claim;
      const signal = AbortSignal.any([claim.signal, failed.signal]);
      for await (const batch of log.read({ topic, partition, from: claim.position, signal })) {
        await this.#turns.take(() => this.#takeBatch(batch));
      }
    } finally {
      endLooking();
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
    const recordedMs = await progressOfAll(log, { topic: settings.topics.rollups, signal });
    const beginsAfterMs = last && last.timestampMs - settings.watermarkDelayMs - settings.patienceMs;
    const evaluator = new SourceEvaluator(this.#groups, { watermarkMs, recordedMs, beginsAfterMs });
    this.#isInUse = last !== undefined && hasWatermark(last.headers);
    if (last !== undefined) await readWindows(evaluator, last, this.#past, Math.min(...recordedMs.values()));
    return evaluator;
  }

  get #past(): PartitionPast {
    const { log, claim, settings } = this.#options;
    return { log, claim, maxDecodedBytes: settings.maxDecodedBytes };
  }

  /** Switches to reloaded rules. The old rules keep running while missing windows are read. */
  async #followRules(): Promise<void> {
    const { groups } = this.#options.rules;
    if (groups === this.#groups || this.#isFollowing) return;
    this.#isFollowing = true;
    const isDone = await this.#turns.take(() => {
      const hasWindows = this.#evaluator.change(groups);
      if (hasWindows) this.#groups = groups;
      return Promise.resolve(hasWindows);
    });
    if (!isDone) await this.#replaceEvaluator(groups);
    this.#isFollowing = false;
  }

  async #replaceEvaluator(groups: readonly PlannedGroup[]): Promise<void> {
    const { topic, partition, signal } = this.#options.claim;
    const next = new SourceEvaluator(groups, { recordedMs: new Map() });
    const position = this.#position;
    const last = await lastRecordBefore(this.#options.log, { topic, partition, signal }, position);
    if (last !== undefined) await readWindows(next, last, this.#past);
    await this.#turns.take(async () => {
      await readSamples(next, { from: position, until: this.#position }, this.#past);
      signal.throwIfAborted();
      next.succeed(this.#evaluator, groups);
      this.#evaluator = next;
      this.#groups = groups;
    });
  }

  async #takeBatch(batch: RecordBatch): Promise<void> {
    const { observer, now } = this.#options;
    const lost = lostBefore(batch);
    if (lost !== undefined) observer.lost(lost);
    let isHeard = false;
    for (const record of batch.records) {
      const watermarkMs = isWatermark(record.headers) ? watermarkOf(record.headers) : undefined;
      if (watermarkMs !== undefined) {
        await this.#advance(watermarkMs, record.offset);
        isHeard = true;
      } else if (this.#take(record)) isHeard = true;
      this.#position = record.offset + 1;
    }
    this.#position = batch.nextOffset;
    if (isHeard) {
      this.#heardMs = now();
      this.#isInUse = true;
    }
    observer.stands(this.#evaluator.series, batch.end - batch.nextOffset, undefined);
  }

  /** Returns whether the record has samples. Without rules nothing is kept, since later rules replay the log. */
  #take(record: LogRecord): boolean {
    const { observer, settings } = this.#options;
    if (this.#groups.length === 0) return true;
    return takeRecord(record, this.#evaluator, { observer, maxDecodedBytes: settings.maxDecodedBytes });
  }

  /** Emits the evaluations that a watermark makes due. If this is interrupted, reading resumes at its offset `at`. */
  async #advance(watermarkMs: number, at: number): Promise<void> {
    const { observer, claim } = this.#options;
    let outputs: OutgoingRecord[] = [];
    let isGiven = false;
    for (const evaluation of this.#evaluator.advance(watermarkMs)) {
      isGiven = true;
      outputs.push(...this.#encode(evaluation));
      observer.evaluated(evaluation);
      if (outputs.length < MOST_OUTPUTS) {
        // This lets the process serve requests between evaluations.
        await nextTurn();
        continue;
      }
      await claim.commit(this.#position, outputs);
      outputs = [];
    }
    if (isGiven) {
      this.#committed = Math.max(at + 1, this.#position);
      await claim.commit(this.#committed, outputs);
    }
    observer.stands(this.#evaluator.series, 0, watermarkMs);
  }

  /** Encodes a record for every merge partition, because each waits to hear from every source. */
  #encode({ group, timeMs, tenants }: SourceEvaluation): readonly OutgoingRecord[] {
    const { claim, settings } = this.#options;
    const topic = settings.topics.partials;
    const places = Array.from({ length: this.#places }, () => new Map<string, Map<number, GroupPart[]>>());
    for (const [tenant, parts] of tenants) {
      // The home partition emits constants, so it needs to know every tenant.
      places[HOME]?.set(tenant, new Map());
      this.#share(group.leaves, { tenant, parts }, places);
    }
    return places.flatMap((own, partition) =>
      encodeParts(group.id, { source: claim.partition, timeMs, tenants: own }, { topic, partition }),
    );
  }

  #share(
    leaves: SourceEvaluation['group']['leaves'],
    { tenant, parts }: { readonly tenant: string; readonly parts: PartsByLeaf },
    places: readonly Map<string, Map<number, GroupPart[]>>[],
  ): void {
    for (const [index, groups] of parts) {
      const leaf = leaves[index];
      if (leaf === undefined) continue;
      for (const part of groups) {
        const place = places[placeOf(leaf, part.labels, this.#places)];
        const ofTenant = place?.get(tenant) ?? new Map<number, GroupPart[]>();
        place?.set(tenant, ofTenant);
        const ofLeaf = ofTenant.get(index);
        if (ofLeaf === undefined) ofTenant.set(index, [part]);
        else ofLeaf.push(part);
      }
    }
  }

  /** Advances an idle partition's watermark by the wall clock, and commits the offset. */
  async #lookAround(): Promise<void> {
    const { log, claim, settings, now } = this.#options;
    if (claim.signal.aborted) return;
    // A partition that has been in use waits for late samples as long as dedup does.
    const patienceMs = this.#isInUse ? settings.patienceMs : settings.idleAfterMs;
    if (now() - this.#heardMs >= patienceMs) {
      const watermarkMs = await silentWatermark({
        log,
        settings,
        claim,
        position: this.#position,
        nowMs: now(),
      });
      if (watermarkMs !== undefined) await this.#advance(watermarkMs, this.#position - 1);
    }
    if (this.#position === this.#committed) return;
    await claim.commit(this.#position);
    this.#committed = this.#position;
  }
}
