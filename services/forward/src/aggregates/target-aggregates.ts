import { aggregatorGroup } from '@tandem/admin/log/target-registry';
import type { Claim, LogRecord, Membership, ReadRequest, RecordBatch } from '@tandem/log';
import { HEADER, isAggregates, isBody } from '@tandem/records';
import { entryOf } from '@tandem/runtime/maps';
import { sleep, whenAborted, withTimeout } from '@tandem/runtime/time';

import { Aggregator, SNAPSHOT_MS } from './aggregator.ts';
import type { AggregatesContext } from './context.ts';
import { reachedMsOf } from './journal.ts';
import { RawFilter } from './raw-filter.ts';
import { StoredSchedule } from './stored-schedule.ts';

const LOOK_MS = 1000;
/** At a stop, the aggregator has this long to write a snapshot, which saves the next one its reading. */
const STOP_MS = 4000;
/** An aggregator that has no results commits only its snapshots. One whose last commit is older than this is behind. */
const UP_TO_DATE_MS = SNAPSHOT_MS + 30_000;
/** The gauge of raw metrics names this many for each reason. */
const MAX_NAMED = 20;

/** All that forwarding to one target has to do with aggregates (see "Aggregates" in the README). */
export class TargetAggregates {
  readonly #context: AggregatesContext;
  readonly #stored: StoredSchedule;
  readonly #filter: RawFilter;
  readonly #configuredAtMs: number;
  #joining: Promise<Membership | undefined> | undefined;
  #running: { readonly aggregator: Aggregator; readonly done: Promise<void> } | undefined;
  #named: Readonly<Record<'target' | 'reason' | 'metric', string>>[] = [];

  constructor(context: AggregatesContext) {
    this.#context = context;
    this.#stored = new StoredSchedule(context);
    this.#filter = new RawFilter(this.#stored.schedule, context.now);
    this.#configuredAtMs = context.now();
  }

  /** The topic `aggregates`, if the target has any or has had some. Another instance may have begun with them. */
  get sources(): readonly string[] {
    const { target, topics } = this.#context;
    const { exists, schedule } = this.#stored;
    const isWanted = target.aggregate !== undefined || schedule.versions.length > 0;
    return exists && isWanted ? [topics.aggregates] : [];
  }

  /** Reads the schedule. @throws {LogError} */
  refresh(): Promise<void> {
    return this.#stored.refresh();
  }

  /** Returns what leaves the aggregated samples out of a topic's records. */
  filterOf(topic: string): RawFilter | undefined {
    return topic === this.#context.topics.deduped ? this.#filter : undefined;
  }

  /** Reads the log so that the target's aggregates are bodies like any other, and the schedule covers every sample. */
  async *read(request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    const { log, topics, stopping } = this.#context;
    for await (const batch of log.read(request)) {
      if (request.topic !== topics.deduped) yield { ...batch, records: batch.records.map(this.asBody) };
      else {
        if (batch.records.some(({ headers }) => isBody(headers))) await this.#stored.keepFresh();
        // A stop cuts the reading of the schedule short.
        if (stopping.aborted) return;
        yield batch;
      }
    }
  }

  /** Returns how far the aggregator has got, if it is behind. Its next results will be that old. @throws {LogError} */
  async head(): Promise<(Pick<Claim, 'topic' | 'partition'> & { readonly timeMs: number }) | undefined> {
    const { log, groupPrefix, id, now } = this.#context;
    const [topic] = this.sources;
    if (topic === undefined) return undefined;
    const committed = await log.committedProgress(aggregatorGroup(groupPrefix, id), topic, 0);
    const timeMs = reachedMsOf(committed?.progress) ?? Infinity;
    return timeMs < now() - UP_TO_DATE_MS ? { topic, partition: 0, timeMs } : undefined;
  }

  /**
   * Offers to run the target's aggregator as soon as it needs one.
   *
   * @param onSources called before, because {@link sources} may have changed
   */
  start(onSources: () => Promise<void>): void {
    const { target, supervisor, stopping: signal } = this.#context;
    const problem = 'cannot start aggregating; retrying';
    const task = { name: `aggregates of ${target.name}`, problem, fields: { target: target.name }, signal };
    this.#joining = supervisor.run(task, async () => {
      if (target.aggregate !== undefined && !this.#stored.exists) {
        await this.refresh();
        if (this.sources.length === 0)
          throw new Error(
            'the topics of aggregates are missing, so all series are sent raw: run "tandem topics create"',
          );
      }
      while (this.sources.length === 0) if (!(await sleep(LOOK_MS, signal))) return undefined;
      await onSources();
      return this.#join();
    });
  }

  /** Its signal must have aborted. */
  async stop(): Promise<void> {
    const membership = await this.#joining;
    const done = this.#running?.done.catch(() => undefined);
    if (done !== undefined) await withTimeout(done, STOP_MS, () => undefined);
    await membership?.leave();
    this.collect();
  }

  /** Updates the gauges. */
  collect(): void {
    const { metrics, now } = this.#context;
    const target = this.#context.target.name;
    const aggregator = this.#running?.aggregator;
    const reachedMs = aggregator?.reachedMs;
    if (reachedMs === undefined) metrics.aggregateLag.remove({ target });
    else metrics.aggregateLag.set({ target }, Math.max(0, now() - reachedMs) / 1000);
    for (const labels of this.#named.splice(0)) metrics.rawMetrics.remove(labels);
    const byReason = new Map<string, Map<string, number>>();
    for (const [name, reason] of aggregator?.misfits() ?? []) {
      const counts = entryOf(byReason, reason, () => new Map<string, number>());
      const metric = counts.has(name) || counts.size < MAX_NAMED ? name : '';
      counts.set(metric, (counts.get(metric) ?? 0) + 1);
    }
    for (const [reason, counts] of byReason) {
      for (const [metric, count] of counts) {
        this.#named.push({ target, reason, metric });
        metrics.rawMetrics.set({ target, reason, metric }, count);
      }
    }
  }

  #join(): Promise<Membership> {
    const { log, groups = log, groupPrefix, id, topics, target, supervisor, stopping: signal } = this.#context;
    const problem = 'aggregating interrupted; resuming from its last snapshot';
    return groups.join({
      group: aggregatorGroup(groupPrefix, id),
      topics: [topics.aggregates],
      onClaim: (claim) => this.#hold(claim),
      onError: supervisor.watch({
        name: `aggregator of ${target.name}`,
        problem,
        fields: { target: target.name },
        signal,
      }),
    });
  }

  async #hold(claim: Claim): Promise<void> {
    if (claim.partition === 0) {
      const aggregator = new Aggregator(this.#context, this.#stored, claim, this.#configuredAtMs);
      const running = { aggregator, done: aggregator.run() };
      this.#running = running;
      try {
        await running.done;
      } catch (error) {
        if (!claim.signal.aborted) throw error;
      } finally {
        if (this.#running === running) this.#running = undefined;
      }
    }
    await whenAborted(claim.signal);
  }

  /** Returns a record of the target's aggregates as a body like any other, and every other record as it is. */
  readonly asBody = (record: LogRecord): LogRecord => {
    if (!isAggregates(record.headers) || record.headers[HEADER.target] !== this.#context.id) return record;
    const { [HEADER.kind]: _, ...headers } = record.headers;
    return { ...record, headers };
  };
}
