import { entryFinder, isQuantile } from '@tandem/aggregates/entries';
import { firstRecordFrom, lastRecordBefore, type RecordReader } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { type AggregatePeriod, readHeader } from '@tandem/records';
import { Relabeler } from '@tandem/remote-write';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';

import type { Target } from '../config/target.ts';

/** The series that one period's aggregates stand for. */
export interface Aggregated {
  readonly has: (labels: readonly Label[]) => boolean;
  /** Removes them from a request. */
  readonly remover: Relabeler;
  readonly period: AggregatePeriod;
}

interface AggregatedTimesOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds'>;
  /** The topic `rollups`. */
  readonly topic: string;
  readonly target: Pick<Target, 'name' | 'expectsRollup'>;
  /** The ID by which the log knows the target. */
  readonly id: string;
  readonly logger: Logger;
  readonly supervisor: Supervisor;
  readonly signal: AbortSignal;
}

const REFRESH_MS = 1000;
/** If the configuration runs no rollup, forward sends raw samples again this long after rollup's last evaluation. */
const UNCONFIGURED_MS = 180_000;
/** Each period that is in use has a cache of series. */
const MAX_CACHED = 3;

/**
 * Knows which samples a target gets as aggregates. It goes by what rollup has announced and not by the configuration,
 * so a sample is sent as it is unless an aggregate stands for it, however old it is and whenever each service has
 * reloaded.
 */
export class AggregatedTimes {
  readonly #options: AggregatedTimesOptions;
  #periods: readonly AggregatePeriod[] = [];
  readonly #cached = new Map<string, Omit<Aggregated, 'period'>>();
  #end: number | undefined;
  #hasWarned = false;
  #loaded: Promise<void> | undefined;

  constructor(options: AggregatedTimesOptions) {
    this.#options = options;
  }

  /** Resolves once the log has been read, or the signal has aborted. It then keeps reading in the background. */
  load(): Promise<void> {
    return (this.#loaded ??= new Promise((resolve) => void this.#follow(resolve).finally(resolve)));
  }

  /** Returns the series whose samples of a time (Unix ms) are left out for a sender, if there are any. */
  at(timeMs: number, tenant: string, cluster = ''): Aggregated | undefined {
    if (this.#periods.length === 0) return undefined;
    const aheadMs = this.#options.target.expectsRollup === true ? Infinity : UNCONFIGURED_MS;
    const period = this.#periods.findLast(
      (each) => timeMs > startOf(each, tenant, cluster) && timeMs <= each.lastMs + (each.isOpen ? aheadMs : 0),
    );
    if (period === undefined) {
      this.#warnIfAbandoned(timeMs - aheadMs);
      return undefined;
    }
    if (this.#cached.size >= MAX_CACHED && !this.#cached.has(period.id)) this.#cached.clear();
    const scope = this.#cached.get(period.id) ?? scopeOf(period);
    this.#cached.set(period.id, scope);
    return { period, ...scope };
  }

  /**
   * Logs one warning if rollup's last evaluation of an open period is older than `timeMs`. Forward has then dropped raw
   * samples for which rollup never wrote aggregates.
   */
  #warnIfAbandoned(timeMs: number): void {
    const last = this.#periods.at(-1);
    if (this.#hasWarned || last?.isOpen !== true || last.entries.length === 0 || timeMs <= last.lastMs) return;
    this.#hasWarned = true;
    const [from, to] = [last.lastMs, last.lastMs + UNCONFIGURED_MS].map((atMs) => new Date(atMs).toISOString());
    const message = 'rollup stopped before it ended the aggregates, so the target lacks their series for this time';
    this.#options.logger.warn({ target: this.#options.target.name, from, to }, message);
  }

  #follow(onRead: () => void): Promise<void> {
    const { log, topic, target, supervisor, signal } = this.#options;
    const problem = 'cannot read which samples are aggregated; retrying';
    const task = { name: `aggregates of ${target.name}`, problem, fields: { target: target.name }, signal };
    const source = { topic, partition: 0, failsPastEnd: true, signal };
    return supervisor.repeat(task, { firstMs: 0, intervalMs: REFRESH_MS }, async () => {
      const known = this.#end;
      this.#end = undefined;
      let { end } = await log.bounds(topic, 0);
      if (end === known) {
        // Waiting for a record costs no request of its own.
        await firstRecordFrom(log, source, { from: end, until: Infinity });
        ({ end } = await log.bounds(topic, 0));
      }
      await this.#read(end);
      onRead();
    });
  }

  async #read(end: number): Promise<void> {
    const { log, topic, id, signal } = this.#options;
    const progress = await lastRecordBefore(log, { topic, partition: 0, signal }, end);
    this.#periods = (readHeader(progress?.headers, 'aggregated') ?? []).filter((each) => each.target === id);
    this.#end = end;
  }
}

/** Returns the time (Unix ms) after which a period applies to a sender. */
export function startOf({ fromMs, starts }: AggregatePeriod, tenant: string, cluster = ''): number {
  return starts[`${tenant}\n${cluster}`] ?? fromMs;
}

function scopeOf(period: AggregatePeriod): Omit<Aggregated, 'period'> {
  const entryOf = entryFinder(period.entries);
  const has: Aggregated['has'] = (labels) => entryOf(labels) !== undefined && !isQuantile(labels);
  return {
    has,
    remover: new Relabeler((labels) => (has(labels) ? undefined : labels)),
  };
}
