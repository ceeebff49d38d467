import { readToBarrier, type RecordAppender } from '@tandem/log';
import { isFarAhead } from '@tandem/prometheus/series';
import { type Audit, auditRecord, clusterIdOf, clusterKey, type DifferingTarget, headersOf } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';

import type { HaTopics } from '../topics.ts';
import type { Budget } from './budget.ts';
import type { AuditMetrics } from './metrics.ts';
import { type AuditSource, PartitionAudit } from './partition-audit.ts';
import { hasFault, REMEMBERED_MS } from './results.ts';
import { WHOLE } from './slice.ts';
import type { AuditSettings, StreamAudit } from './stream-audit.ts';

export interface WatchContext extends AuditSource {
  readonly log: AuditSource['log'] & RecordAppender;
  readonly topics: Pick<HaTopics, 'samples' | 'deduped' | 'commands' | 'elections'>;
  readonly budget: Budget;
  readonly metrics: AuditMetrics;
  readonly logger: Logger;
  /** Unix ms. */
  readonly now: () => number;
  /** From 0 to 1. */
  readonly random: () => number;
}

/** Log times, Unix ms. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

interface Turn extends AuditSettings {
  /** The time around the partition's recent elections, which is audited even on credit. */
  readonly elections: Span | undefined;
  readonly maxPoints: number;
  /** Whether another partition waits for the budget. */
  readonly isContested: boolean;
  /** False while another partition's audit has paused, because many unfinished ones would check nothing. */
  readonly mayBegin: boolean;
}

/** What the gauges say of a cluster. */
interface Latest {
  readonly labels: { readonly user: string; readonly cluster: string };
  readonly checkedMs: number;
  readonly faultMs: number | undefined;
}

const MINUTE_MS = 60_000;
/** An audit begins at most this far back, so one that was cut off by a restart goes on where it was. */
export const REACH_MS = 15 * MINUTE_MS;
const LEAD_MS = 5 * MINUTE_MS;
/** A shorter audit would spend most of its budget on learning the series, so the budget is saved up for this much. */
const WORTHWHILE_MS = 22 * MINUTE_MS;
/** After this time other series or another partition have their turn. */
const TURN_MS = 60 * MINUTE_MS;
/** Results are stored this often, and more often while little has been checked. */
const STORE_EVERY_MS = 15 * MINUTE_MS;
const MAX_EXAMPLES = 10;
/** A result must fit into a record, whatever the labels. */
const MAX_SELECTOR_LENGTH = 4096;

/** Audits one partition for as long as the budget lasts, and stores the results. */
export class PartitionWatch {
  readonly latest = new Map<string, Latest>();
  /** The log time up to which it has been audited, with or without pauses. */
  untilMs = 0;
  readonly #context: WatchContext;
  readonly #partition: number;
  #isLoaded = false;
  #running: Running | undefined;
  #neededMs = 0;
  /** The end of the time around the newest election. */
  #electionsUntilMs = 0;

  constructor(context: WatchContext, partition: number) {
    this.#context = context;
    this.#partition = partition;
  }

  get series(): number {
    return [...(this.#running?.audit.streams.values() ?? [])].reduce((sum, { size }) => sum + size, 0);
  }

  /** Running audits get the budget first, the oldest before the others. Then comes the one that has waited longest. */
  get rank(): number {
    return this.#running === undefined ? this.untilMs : this.#running.beganMs - Number.MAX_SAFE_INTEGER;
  }

  get isPaused(): boolean {
    return this.#running?.isPaused === true;
  }

  get isWaiting(): boolean {
    return this.#running === undefined;
  }

  /** Frees the memory. The next turn begins anew. */
  reset(): void {
    this.#running = undefined;
  }

  /** @throws {LogError} */
  async turn(turn: Turn): Promise<void> {
    const { budget, metrics, now } = this.#context;
    if (!this.#isLoaded) await this.#load();
    const unchecked = turn.elections !== undefined && turn.elections.toMs > this.untilMs ? turn.elections : undefined;
    this.#electionsUntilMs = unchecked?.toMs ?? -Infinity;
    if (unchecked !== undefined && !budget.canBorrow) {
      metrics.skippedElections.inc();
      this.untilMs = unchecked.toMs;
      this.#running = undefined;
      return;
    }
    const mayBegin = unchecked !== undefined || (turn.mayBegin && budget.creditMs > this.#neededMs);
    if (this.#running === undefined && !mayBegin) return;
    const running = (this.#running ??= this.#begin(
      Math.max(this.untilMs, unchecked?.fromMs ?? now() - REACH_MS),
      turn,
    ));
    const { audit } = running;
    const creditMs = budget.creditMs;
    running.isPaused = !this.#mayGoOn() || !(await audit.advance(false));
    // After a clock that was ahead, the audit could tell nothing until that time came.
    if (isFarAhead(Math.max(audit.checkedUntilMs, this.untilMs), now())) {
      this.untilMs = now();
      this.reset();
      return;
    }
    const isSample = [...audit.streams.values()].some(({ slice }) => slice.bits > 0);
    const isTurnOver = unchecked === undefined && now() - running.beganMs > TURN_MS && (isSample || turn.isContested);
    // An audit that the budget cannot keep up with ends, and the next one begins once enough is saved up.
    const isBehind = unchecked === undefined && running.isPaused && now() - running.caughtUpMs >= REACH_MS;
    if (!running.isPaused) running.caughtUpMs = now();
    const isEnding = isBehind || isTurnOver;
    await this.#store(running, isEnding || audit.checkedUntilMs >= (unchecked?.toMs ?? Infinity));
    this.untilMs = Math.max(this.untilMs, audit.checkedUntilMs);
    running.spentMs += creditMs - budget.creditMs;
    // A short audit overstates the cost, because most of it goes into compiling the code.
    this.#neededMs = running.spentMs * Math.min(3, WORTHWHILE_MS / Math.max(1, audit.readMs));
    if (isEnding) this.reset();
  }

  #mayGoOn(): boolean {
    const { budget } = this.#context;
    const isAroundElection = this.#electionsUntilMs > (this.#running?.audit.checkedUntilMs ?? 0);
    return isAroundElection ? budget.canBorrowNow : budget.creditMs > 0;
  }

  #begin(fromMs: number, turn: Turn): Running {
    const { random, now } = this.#context;
    const audit = new PartitionAudit({
      ...this.#context,
      ...turn,
      partition: this.#partition,
      fromMs,
      toMs: Infinity,
      leadMs: LEAD_MS,
      slice: { ...WHOLE, ending: Math.floor(random() * 2 ** 31) },
      maxListed: MAX_EXAMPLES,
      goesOn: () => this.#mayGoOn(),
    });
    return {
      audit,
      fromMs,
      beganMs: now(),
      caughtUpMs: now(),
      isPaused: false,
      spentMs: 0,
      storedUntilMs: new WeakMap(),
    };
  }

  async #store({ audit, storedUntilMs, ...running }: Running, storesAll: boolean): Promise<void> {
    const { log, topics, metrics, logger } = this.#context;
    const results: (Audit & { readonly differing: readonly DifferingTarget[] })[] = [];
    for (const [streamId, stream] of audit.streams) {
      const { tenant, cluster, shard, lost, size } = stream;
      const { counts, listed } = stream.takeFaults();
      const startMs = Math.max(running.fromMs, stream.firstHeardMs);
      const fromMs = storedUntilMs.get(stream) ?? startMs;
      const toMs = Math.max(fromMs, Math.min(audit.checkedUntilMs, stream.heardMs));
      const isDue = storesAll || size === 0 || toMs - fromMs >= Math.min(STORE_EVERY_MS, fromMs - startMs);
      if (size === 0) audit.streams.delete(streamId);
      if (listed.length === 0 && !(isDue && toMs > fromMs)) continue;
      storedUntilMs.set(stream, toMs);
      for (const [kind, count] of Object.entries(counts)) metrics.faults.inc({ kind }, count);
      const faults = Object.values(counts).reduce((sum, count) => sum + count, 0);
      const examples = (await audit.name(listed)).map((fault) =>
        (fault.series?.length ?? 0) > MAX_SELECTOR_LENGTH ? { ...fault, series: null } : fault,
      );
      if (faults > 0) logger.warn({ tenant, cluster, faults, series: examples[0]?.series }, 'the audit found faults');
      const differing = stream.differing.slice(0, MAX_EXAMPLES);
      const oneIn = 2 ** stream.slice.bits;
      results.push({ tenant, cluster, shard, fromMs, toMs, oneIn, faults, lost, examples, differing });
    }
    for (const result of results) this.#note(result);
    const records = results.map(({ differing, ...result }) => {
      const { value, headers } = auditRecord.encode(result);
      const key = clusterKey(result.tenant, result.cluster);
      return {
        topic: topics.commands,
        partition: this.#partition,
        key,
        value,
        headers: { ...headers, ...headersOf({ differing }) },
      };
    });
    if (records.length > 0) await log.append(records);
  }

  async #load(): Promise<void> {
    const { log, topics, signal, now } = this.#context;
    const source = { topic: topics.commands, partition: this.#partition, signal };
    const from = await log.offsetAt(source.topic, source.partition, now() - REMEMBERED_MS);
    await readToBarrier(log, source, from, (record) => {
      const decoded = auditRecord.is(record.headers) ? auditRecord.decode(record) : undefined;
      if (decoded?.ok !== true || isFarAhead(decoded.value.toMs, now())) return;
      this.#note(decoded.value);
      this.untilMs = Math.max(this.untilMs, decoded.value.toMs);
    });
    this.#isLoaded = true;
  }

  #note(result: Audit): void {
    const { tenant: user, cluster, toMs } = result;
    const clusterId = clusterIdOf(user, cluster);
    const faultMs = hasFault(result) ? toMs : this.latest.get(clusterId)?.faultMs;
    this.latest.set(clusterId, { labels: { user, cluster }, checkedMs: toMs, faultMs });
  }
}

interface Running {
  readonly audit: PartitionAudit;
  readonly fromMs: number;
  readonly beganMs: number;
  readonly storedUntilMs: WeakMap<StreamAudit, number>;
  caughtUpMs: number;
  isPaused: boolean;
  spentMs: number;
}
