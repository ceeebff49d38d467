import { setImmediate as nextTurn } from 'node:timers/promises';

import { type ConsumerGroups, lostBefore, type RecordBatch, type RecordReader } from '@tandem/log';
import type { LagTracker } from '@tandem/log/lag';
import { isFarAhead } from '@tandem/prometheus/series';
import { isWatermark, readHeader, watermarkOf } from '@tandem/records';
import type { RuleWindows } from '@tandem/rules/source';
import { SerialQueue } from '@tandem/runtime/time';

import { WentAheadError } from '../checkpoint/went-back.ts';
import { LongWindows, type SharedParts } from '../long-windows/long-windows.ts';
import { isStillToCome } from '../sample-times.ts';
import { SourceSaves } from '../saves/source-saves.ts';
import type { Waiting } from '../schedule/lane-clocks.ts';
import { checkIntervalOf } from '../settings.ts';
import type { ActiveRules } from '../versions/active-rules.ts';
import { ephemeralAmong } from './incomplete.ts';
import { loadNews, loadRecord, type ReplaySource } from './load-samples.ts';
import { Losses } from './losses.ts';
import type { Metronome } from './metronome.ts';
import { resume, type Resumed, type ResumeOptions, timesOf } from './resume.ts';
import { SourceChecks, type SourcePeer } from './source-checks.ts';
import { SourceClock } from './source-clock.ts';
import { SourceCommits } from './source-commits.ts';
import { SourceEmitter } from './source-emitter.ts';
import { SourceLead } from './source-lead.ts';
import type { SourceObserver } from './source-observer.ts';
import { SourceRules } from './source-rules.ts';
import { WarmWindows } from './warm-windows.ts';

/** Other partitions need a turn for each evaluation, so they get one after such a record, not only after its batch. */
const LARGE_RECORD_SAMPLES = 1000;

export interface SourcePartitionOptions extends Omit<ReplaySource, 'counting'> {
  readonly log: RecordReader & Pick<ConsumerGroups, 'committed'>;
  readonly rules: ActiveRules;
  readonly parts: SharedParts;
  readonly observer: SourceObserver;
  readonly lag: Pick<LagTracker, 'advance'>;
  /** Returns when this instance began to run its present rules, Unix ms. */
  readonly loadedAtMs: () => number;
  /** Resolves to whether senders can deliver samples. */
  readonly isReceiving: () => Promise<boolean>;
  /** The running sources of this instance. */
  readonly peers: Set<SourcePeer>;
  readonly metronome: Metronome;
  /** Called once the partition's windows have been rebuilt. */
  readonly onRebuilt: () => void;
}

/** What a source has once its windows have been rebuilt. */
interface RunningSource {
  readonly source: ReplaySource;
  readonly rules: SourceRules;
  readonly emitter: SourceEmitter;
  readonly checks: SourceChecks;
  readonly saves: SourceSaves;
}

/**
 * Runs the source stage on one claimed partition of `deduped` (see "Two stages" in SPEC.md). Records, checks and the
 * switch to other rules take turns in one queue.
 */
export class SourcePartition {
  readonly #options: SourcePartitionOptions;
  readonly #queue = new SerialQueue();
  readonly #failed = new AbortController();
  /** Aborts when the claim ends, or any work of this source fails. */
  readonly #signal: AbortSignal;
  readonly #startedAtMs: number;
  readonly #checksPerTick: number;
  readonly #clock: SourceClock;
  readonly #lead: SourceLead;
  readonly #losses: Losses;
  readonly #commits: SourceCommits;
  /** It is absent while the windows are being rebuilt. */
  #running: RunningSource | undefined;

  constructor(options: SourcePartitionOptions) {
    const { claim, settings, present } = options;
    this.#options = options;
    this.#signal = AbortSignal.any([claim.signal, this.#failed.signal]);
    this.#startedAtMs = present.now();
    this.#checksPerTick = Math.ceil(settings.tickMs / checkIntervalOf(settings));
    this.#clock = new SourceClock(options);
    this.#lead = new SourceLead({ ...options, signal: this.#signal });
    this.#losses = new Losses(options);
    this.#commits = new SourceCommits(claim, this.#losses);
  }

  get windows(): RuleWindows | undefined {
    return this.#running?.rules.evaluator.windows;
  }

  /** Reads the windows in place of running, for a claim that only stands for the owner's last commit. */
  async warmUp(committed: () => Promise<number | undefined>): Promise<WarmWindows> {
    const recorded = await this.#lead.refresh();
    const saves = this.#createSaves();
    const longWindows = this.#createLongWindows();
    const { evaluator, source, needed } = await this.#resume({ recorded, longWindows, saves, warm: undefined });
    this.#signal.throwIfAborted();
    return new WarmWindows({ evaluator, source, saves, has: needed, committed });
  }

  /**
   * Runs until the claim ends. Rejects when a commit fails.
   *
   * @param warm what another source's `warmUp` has read
   */
  async run(warm?: WarmWindows): Promise<void> {
    const { log, claim, peers, observer, onRebuilt } = this.#options;
    const { topic, partition } = claim;
    const running = await this.#rebuild(warm);
    this.#running = running;
    onRebuilt();
    peers.add(running.rules);
    const stopBeats = this.#followBeats(running);
    try {
      const request = { topic, partition, from: claim.position, isTransient: true, signal: this.#signal };
      for await (const batch of log.read(request)) await this.#queue.run(() => this.#consume(batch, running));
    } finally {
      stopBeats();
      peers.delete(running.rules);
      observer.ended();
    }
    this.#failed.signal.throwIfAborted();
  }

  async #rebuild(warm: WarmWindows | undefined): Promise<RunningSource> {
    const { log, claim, settings, present, observer, peers, metronome } = this.#options;
    const queue = this.#queue;
    const commits = this.#commits;
    const lead = this.#lead;
    const losses = this.#losses;
    const partitions = await log.partitions(settings.topics.partials);
    const recorded = await lead.refresh();
    const isDeleted = await losses.lookForDeletion(Math.max(...timesOf(recorded)));
    // This pins the starting offset for later owners if nothing has been committed yet.
    await (isDeleted ? commits.midway() : claim.commit(claim.position, [], claim.progress));
    const longWindows = this.#createLongWindows();
    const waiting = (): Waiting => this.#waiting();
    const saves = this.#createSaves();
    const resumed = await this.#resume({ recorded, longWindows, saves, warm });
    const { evaluator, source, reachedMs } = resumed;
    const { groups } = resumed.needed;
    commits.kept = resumed.kept;
    if (resumed.isInUse) this.#clock.heard();
    await losses.lookForRestore(evaluator.senders, reachedMs);
    await saves.saveIfDue(evaluator.windows, resumed.wholeFromMs, true);
    const rules = new SourceRules({ source, queue, commits, losses, waiting }, groups, evaluator);
    const emitter = new SourceEmitter(
      {
        destination: { source: claim.partition, topic: settings.topics.partials, partitions },
        rules,
        commits,
        lead,
        longWindows,
        losses,
        present,
        observer,
        isEphemeral: ephemeralAmong(settings.ephemeralClusters),
        waiting,
        startedAtMs: this.#startedAtMs,
        failed: this.#failed.signal,
      },
      reachedMs,
    );
    const checks = new SourceChecks({
      queue,
      rules,
      emitter,
      commits,
      clock: this.#clock,
      lead,
      present,
      peers,
      currentTick: () => Math.floor(metronome.beats / this.#checksPerTick),
      signal: this.#signal,
    });
    return { source, rules, emitter, checks, saves };
  }

  #resume(parts: Pick<ResumeOptions, 'recorded' | 'longWindows' | 'saves' | 'warm'>): Promise<Resumed> {
    const { rules, loadedAtMs } = this.#options;
    return resume({
      ...this.#options,
      ...parts,
      loadedAtMs: loadedAtMs(),
      groups: rules.groups,
      losses: this.#losses,
      waiting: () => this.#waiting(),
    });
  }

  #createLongWindows(): LongWindows {
    const { log, claim, settings, parts, observer } = this.#options;
    return new LongWindows({
      ...parts,
      log,
      topics: settings.topics,
      progress: this.#losses,
      owner: { stage: 'source', partition: claim.partition },
      commit: (records) => this.#commits.midway(records),
      signal: claim.signal,
      unreadable: (problem) => observer.unreadablePart(problem),
    });
  }

  #createSaves(): SourceSaves {
    const { log, claim, settings, parts, observer } = this.#options;
    return new SourceSaves({
      ...parts,
      log,
      topics: settings.topics,
      partition: claim.partition,
      commit: (records) => this.#commits.midway(records),
      signal: claim.signal,
      onProblem: (problem) => observer.unsaved(problem),
    });
  }

  #waiting(): Waiting {
    const { settings, rules } = this.#options;
    const { watermarkDelayMs, usedIdleAfterMs: patienceMs, alertDelayMs = Infinity } = settings;
    const stopMs = rules.external.clusters?.stopMs ?? 0;
    return { watermarkDelayMs, patienceMs, alertDelayMs, stopMs, lead: this.#lead };
  }

  /** Starts what happens at every beat of the metronome. Returns what stops that. */
  #followBeats(running: RunningSource): () => void {
    const { claim, metronome, present, rules } = this.#options;
    const orFail = (work: Promise<void>): void => {
      work.catch((error: unknown) => {
        if (!claim.signal.aborted) this.#failed.abort(error);
      });
    };
    let beats = 0;
    return metronome.listen(() => {
      // A check may wait for the log, and that time must not look like a leap of the clock.
      present.now();
      if (++beats % this.#checksPerTick === 0) orFail(this.#refuseFuture(running));
      orFail(running.checks.request());
      orFail(running.rules.follow(rules.groups, running.checks.count % this.#checksPerTick === 0));
    });
  }

  /**
   * Rejects if a clock that was ahead has taken this source into the future. If it has evaluated 13:00, and both the
   * clock and the senders now say 12:00, only a new claim, which begins anew from the log, leads back.
   */
  async #refuseFuture({ rules, emitter }: RunningSource): Promise<void> {
    const { log, settings, observer, present } = this.#options;
    const nowMs = present.now();
    observer.ahead(isFarAhead(emitter.reachedMs, nowMs) ? emitter.reachedMs - nowMs : 0);
    const reachedMs = Math.max(this.#startedAtMs, emitter.reachedMs, rules.senders.horizonMs);
    if (await isStillToCome(reachedMs, nowMs, { log, settings, signal: this.#signal }))
      throw new WentAheadError(reachedMs);
  }

  async #consume(batch: RecordBatch, { source, rules, emitter, checks, saves }: RunningSource): Promise<void> {
    const { observer, lag, present } = this.#options;
    const { evaluator } = rules;
    const losses = this.#losses;
    const lost = lostBefore(batch);
    if (lost !== undefined) {
      observer.lost(lost);
      losses.removed(evaluator.senders, batch.records[0]?.timestampMs ?? present.now());
    }
    const { reachMs } = evaluator;
    for (const { timestampMs } of batch.records) losses.read(timestampMs, reachMs);
    let isActive = false;
    for (const record of await source.counting(batch.records)) {
      const watermarkMs = isWatermark(record.headers) ? watermarkOf(record.headers) : undefined;
      const lostUntilMs = readHeader(record.headers, 'lostUntilMs');
      if (lostUntilMs !== undefined) {
        losses.removed(evaluator.senders, lostUntilMs, watermarkMs);
      } else if (watermarkMs !== undefined) {
        const isRequest = loadNews(record, evaluator, source, losses);
        if (!isRequest) await emitter.advance(watermarkMs, record.offset);
        isActive = true;
      } else if (rules.isEmpty || loadRecord(record, evaluator, source, observer, losses)) {
        // Without rules nothing is kept, since later rules replay the log.
        isActive = true;
      }
      this.#commits.position = record.offset + 1;
      if ((readHeader(record.headers, 'samples') ?? 0) >= LARGE_RECORD_SAMPLES) await nextTurn();
    }
    this.#commits.position = batch.nextOffset;
    const neededMs = Math.min(evaluator.senders.watermarkMs, this.#commits.kept?.fromMs ?? Infinity) - evaluator.lagMs;
    await saves.saveIfDue(evaluator.windows, neededMs);
    if (isActive) checks.heard();
    lag.advance({ next: batch.nextOffset, end: batch.end, timestampMs: batch.records.at(-1)?.timestampMs });
    observer.progress(evaluator.windows.series);
  }
}
