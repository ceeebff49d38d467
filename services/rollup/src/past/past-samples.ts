import { setImmediate as nextTurn } from 'node:timers/promises';

import { firstRecordFrom, type LogRecord, type RecordHeaders } from '@tandem/log';
import type { TimeRange } from '@tandem/promql/window';
import { decodeDedupedHeaders, HEADER, isBody, isSubquerySteps, isWatermark } from '@tandem/records';
import type { RuleWindows } from '@tandem/rules/source';
import { LOOKBACK_MS } from '@tandem/rules/groups';

import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import { readerInto } from '../records/stage-reader.ts';
import type { LogAccess } from '../settings.ts';

/** By stage, the time since which the log has all its samples (Unix ms), or −∞ if it has lost none. */
export type LogStarts = Readonly<Record<string, number>>;

export function hasLostNothing(starts: LogStarts): boolean {
  return Object.values(starts).every((startMs) => startMs === -Infinity);
}

/** @param hasOwnStart whether a log that has lost nothing begins with its first record, as it does beside a store */
export async function readLogStarts({ log, settings, signal }: LogAccess, hasOwnStart = false): Promise<LogStarts> {
  const startOf = async (topic: string): Promise<number> => {
    let startMs = -Infinity;
    for (let partition = (await log.partitions(topic)) - 1; partition >= 0; partition--) {
      const { start: from, end: until } = await log.bounds(topic, partition);
      if (from === until || (from === 0 && !hasOwnStart)) continue;
      const first = await firstRecordFrom(log, { topic, partition, signal }, { from, until });
      startMs = Math.max(startMs, first?.timestampMs ?? -Infinity);
    }
    return startMs;
  };
  return { source: await startOf(settings.topics.deduped), history: await startOf(settings.topics.rollups) };
}

/** Whether `deduped` has samples that were appended before a time, Unix ms. */
export async function hasSamplesBefore({ log, settings, signal }: LogAccess, timeMs: number): Promise<boolean> {
  const topic = settings.topics.deduped;
  for (let partition = (await log.partitions(topic)) - 1; partition >= 0; partition--) {
    const until = await log.offsetAt(topic, partition, timeMs);
    if (until === 0) continue;
    for await (const { records } of log.read({ topic, partition, from: 0, until, signal })) {
      if (records.some(({ headers }) => !isWatermark(headers))) return true;
    }
  }
  signal.throwIfAborted();
  return false;
}

/** Divides a range at the multiples of five minutes. */
export function* piecesOf({ fromMs, toMs }: TimeRange): Generator<TimeRange & { readonly number: number }, void, void> {
  for (let number = Math.floor(fromMs / LOOKBACK_MS); number * LOOKBACK_MS < toMs; number++) {
    yield { number, fromMs: Math.max(fromMs, number * LOOKBACK_MS), toMs: Math.min(toMs, (number + 1) * LOOKBACK_MS) };
  }
}

/** Reads the samples of a stage by their own time, however late they were appended. It keeps only their offsets. */
export class PastSamples {
  readonly tenants = new Set<string>();
  readonly #access: LogAccess;
  readonly #topic: string;
  readonly #isWanted: (headers: RecordHeaders) => boolean;
  /** For each partition and piece of time, the offsets of the records that have samples in it. */
  readonly #offsets: Map<number, { readonly from: number; until: number }>[] = [];

  /** @param withSteps whether the history includes the steps of subqueries */
  constructor(access: LogAccess, stage: string, withSteps = true) {
    const { deduped, rollups } = access.settings.topics;
    this.#access = access;
    this.#topic = stage === 'source' ? deduped : rollups;
    this.#isWanted = (headers) =>
      stage === 'source' || isBody(headers) || HEADER.withheld in headers || (withSteps && isSubquerySteps(headers));
  }

  /** Finds the samples of a range from the headers of their records. Only those can be loaded. */
  async scan(range: TimeRange): Promise<this> {
    const { log } = this.#access;
    const partitions = await log.partitions(this.#topic);
    for (let partition = 0; partition < partitions; partition++) {
      const offsets = (this.#offsets[partition] = new Map<number, { readonly from: number; until: number }>());
      const from = await log.offsetAt(this.#topic, partition, range.fromMs - CLOCK_SKEW_MS);
      const { end: until } = await log.bounds(this.#topic, partition);
      await this.#read(partition, { from, until }, range, ({ offset }, overlap, tenant) => {
        this.tenants.add(tenant);
        for (const { number } of piecesOf(overlap)) {
          offsets.set(number, { from: offsets.get(number)?.from ?? offset, until: offset + 1 });
        }
      });
    }
    return this;
  }

  /** Whether any partition has samples in a range. */
  has(range: TimeRange): boolean {
    return [...piecesOf(range)].some(({ number }) => this.#offsets.some((offsets) => offsets.has(number)));
  }

  /** Adds the samples of a range to windows, from one partition or from all. */
  async load(range: TimeRange, windows: RuleWindows, only?: number): Promise<void> {
    for (const [partition, offsets] of this.#offsets.entries()) {
      const known = [...piecesOf(range)].flatMap(({ number }) => offsets.get(number) ?? []);
      if (known.length === 0 || (only ?? partition) !== partition) continue;
      const from = Math.min(...known.map((each) => each.from));
      const until = Math.max(...known.map((each) => each.until));
      await this.#read(partition, { from, until }, range, (record) => this.add(record, range, windows));
    }
  }

  /** Adds a record's samples in a time range. It skips an unreadable record, which rollup has already counted. */
  add(record: Pick<LogRecord, 'headers' | 'value'>, { fromMs, toMs }: TimeRange, windows: RuleWindows): void {
    readBody(
      record,
      this.#access.settings.maxDecodedBytes,
      ({ tenant, pair, noSender }, { minTimestampMs, maxTimestampMs }) => {
        const stage = windows.stageOf(tenant);
        stage.markSeen(minTimestampMs, maxTimestampMs);
        if (pair !== undefined && noSender === undefined)
          stage.clusters.markSeen(pair.cluster, minTimestampMs, maxTimestampMs);
        const reader = readerInto(stage, { cluster: pair?.cluster ?? '', unreadable: () => undefined });
        const isIn = (timeMs: number): boolean => timeMs > fromMs && timeMs <= toMs;
        return {
          metrics: reader.metrics,
          series: (...identity) => reader.series(...identity),
          sample: (series, timeMs, value) => {
            if (isIn(timeMs)) reader.sample(series, timeMs, value);
          },
          stale: (series, timeMs) => {
            if (isIn(timeMs)) reader.stale(series, timeMs);
          },
          histogram: (series, timeMs, message) => {
            if (isIn(timeMs)) reader.histogram(series, timeMs, message);
          },
        };
      },
    );
  }

  async #read(
    partition: number,
    offsets: { readonly from: number; readonly until: number },
    { fromMs, toMs }: TimeRange,
    onRecord: (record: LogRecord, overlap: TimeRange, tenant: string) => void,
  ): Promise<void> {
    const { log, signal } = this.#access;
    for await (const batch of log.read({ topic: this.#topic, partition, ...offsets, isTransient: true, signal })) {
      for (const record of batch.records) {
        const decoded = this.#isWanted(record.headers) ? decodeDedupedHeaders(record.headers) : undefined;
        if (decoded?.ok !== true || decoded.headers.span === undefined) continue;
        const { tenant, span } = decoded.headers;
        const overlap = {
          fromMs: Math.max(fromMs, span.minTimestampMs - 1),
          toMs: Math.min(toMs, span.maxTimestampMs),
        };
        if (overlap.fromMs < overlap.toMs) onRecord(record, overlap, tenant);
      }
      // Evaluations get their turn between batches.
      await nextTurn();
    }
    signal.throwIfAborted();
  }
}
