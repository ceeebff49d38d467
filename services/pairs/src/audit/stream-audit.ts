import type { LogRecord } from '@tandem/log';
import { FAR_AHEAD_MS } from '@tandem/prometheus/series';
import type { DedupedHeaders, SamplesHeaders } from '@tandem/records';
import { inflate, type ItemView, observe, targetRuns } from '@tandem/remote-write';

import { AuditedSeries, type Terms } from './audited-series.ts';
import { AuditedTarget, WEIGHTS } from './audited-target.ts';
import type { Fault, FaultKind, Point } from './judge.ts';
import { DIVISIBLE_SERIES, halved, isInSlice, type Slice } from './slice.ts';

export interface AuditSettings {
  /** The label of the tenants that have none of their own. */
  readonly replicaLabel: string;
  readonly seamWindowMs: number;
  readonly maxDecodedBytes: number;
}

export interface StreamOptions extends AuditSettings, Pick<Terms, 'fromMs' | 'toMs'> {
  readonly slice: Slice;
  /** Further faults are only counted. */
  readonly maxListed: number;
}

/** The way to the labels of a series. */
export interface FoundSeries {
  readonly seriesId: number;
  readonly offset: number;
}

export interface FoundFault extends FoundSeries {
  readonly fault: Fault;
  readonly replica: string;
}

export type FaultCounts = Partial<Record<FaultKind, number>>;

/** The lowest bits select slices, and a double has no room for them. */
export function seriesId(high: number, low: number): number {
  return high * 2 ** 21 + (low >>> 11);
}

/** Dedup keeps far fewer replicas at a time. */
const MAX_REPLICAS = 256;
/** No series has a sample of a replica that has been silent for this long beyond the seam window. */
const GONE_MS = 3_600_000;
/** One request of a replica in so much time shows that it was sending. Half an hour of these is kept. */
const HEARD_EVERY_MS = 5000;
const MAX_HEARD = 360;

/** Audits a slice of one stream, which is a cluster or a shard. */
export class StreamAudit {
  readonly tenant: string;
  readonly cluster: string;
  readonly shard: number | null;
  /** The newest record of `samples` that has had output. */
  sourceOffset = -1;
  /** The log times of the oldest and the newest input. */
  firstHeardMs = Infinity;
  heardMs = -Infinity;
  /** The memory in use, counted in points. */
  points = 0;
  /** The series seen so far. One that pauses for long counts again. */
  seen = 0;
  /** The series that have had no output since their fault. */
  lost = 0;
  unreadable = 0;
  readonly #options: StreamOptions;
  readonly #targets = new Map<number, AuditedTarget>();
  readonly #replicas: { readonly name: string; readonly usedMs: number }[] = [];
  readonly #heardMs: number[][] = [];
  #slice: Slice;
  /** The replica whose samples last passed without a fill, and their epoch. */
  #elected: { readonly replica: number; readonly epoch: number | undefined } | undefined;
  #listed: FoundFault[] = [];
  #counts: FaultCounts = {};

  constructor(name: Pick<StreamAudit, 'tenant' | 'cluster' | 'shard'>, options: StreamOptions) {
    ({ tenant: this.tenant, cluster: this.cluster, shard: this.shard } = name);
    this.#options = options;
    this.#slice = options.slice;
  }

  get slice(): Slice {
    return this.#slice;
  }

  /** The number of series. */
  get size(): number {
    return [...this.#targets.values()].reduce((sum, { series }) => sum + series.size, 0);
  }

  /** The newest series of each target that differs by replica. */
  get differing(): readonly FoundSeries[] {
    return [...this.#targets.values()].flatMap(({ differs, series }) => {
      const sent = differs ? Array.from(series, ([id, { offset }]) => ({ seriesId: id, offset })) : [];
      return sent.sort((a, b) => b.offset - a.offset).slice(0, 1);
    });
  }

  addSent(record: LogRecord, headers: SamplesHeaders, atMs: number): void {
    const replica = this.#numberOf(headers.pair?.replica ?? '', atMs);
    if (replica < 0) return;
    this.firstHeardMs = Math.min(this.firstHeardMs, atMs);
    this.heardMs = atMs;
    const heardMs = (this.#heardMs[replica] ??= []);
    if (atMs >= (heardMs.at(-1) ?? 0) + HEARD_EVERY_MS && heardMs.push(atMs) > MAX_HEARD) heardMs.shift();
    this.#walk(record, headers, headers.replicaLabel ?? this.#options.replicaLabel, (series, timeMs, item) => {
      if (series.offset < 0) series.isCounter = item.monotonic;
      series.offset = record.offset;
      series.addSent({ timeMs, value: item.value, isStale: item.stale, replica, atMs });
    });
  }

  /** Carried records repeat the output from before a change of the shards, whose input is not here. */
  addOutput(record: LogRecord, headers: DedupedHeaders, atMs: number, isCarried: boolean): void {
    const replica = isCarried ? -1 : this.#numberOf(headers.pair?.replica ?? '', atMs);
    const { epoch, fill, reason } = headers;
    const isPrompt = !isCarried && fill === undefined && reason === undefined;
    const isStandby = fill !== undefined && this.#elected?.epoch === epoch && this.#elected?.replica !== replica;
    const elected = { replica, epoch };
    const origin = { replica, atMs, isPrompt, isStandby };
    this.#walk(record, headers, null, (series, timeMs, item, id, { scrapes }) => {
      const point: Point = { timeMs, value: item.value, isStale: item.stale, replica, atMs };
      if (!point.isStale && timeMs <= atMs + FAR_AHEAD_MS) scrapes.addSample(timeMs, origin);
      if (!point.isStale && isPrompt) this.#elected = elected;
      const fault = series.addOutput(point, isCarried || headers.outOfOrder === true, this.#options);
      if (fault !== undefined) this.#report(fault, id, series);
    });
  }

  sweep(decidedMs: number, isLast: boolean): void {
    const { seamWindowMs, fromMs, toMs } = this.#options;
    const terms = { decidedMs, seamWindowMs, fromMs, toMs, heardMs: this.#heardMs };
    this.points = 0;
    this.lost = 0;
    for (const [key, target] of this.#targets) {
      target.sweep(terms, isLast, (fault, id, series) => this.#report(fault, id, series));
      if (target.series.size === 0) this.#targets.delete(key);
      else this.points += target.points;
      for (const series of target.series.values()) this.lost += Number(series.isLost);
    }
  }

  /** Gives up about half of the series. */
  halve(): void {
    const large = [...this.#targets].filter(
      ([, { series, points }]) => series.size >= DIVISIBLE_SERIES && points > this.points / 8,
    );
    this.#slice = halved(
      this.#slice,
      large.map(([key]) => key),
    );
    this.points = 0;
    for (const [key, target] of this.#targets) {
      for (const [id, { low }] of target.series) if (!isInSlice(this.#slice, key, low)) target.series.delete(id);
      if (target.series.size === 0) this.#targets.delete(key);
      else this.points += target.points;
    }
  }

  /** Returns the faults found since the last call. */
  takeFaults(): { readonly counts: FaultCounts; readonly listed: readonly FoundFault[] } {
    const taken = { counts: this.#counts, listed: this.#listed };
    this.#counts = {};
    this.#listed = [];
    return taken;
  }

  #report(fault: Fault, id: number, { offset }: AuditedSeries): void {
    this.#counts[fault.kind] = (this.#counts[fault.kind] ?? 0) + 1;
    if (this.#listed.length >= this.#options.maxListed) return;
    this.#listed.push({ fault, seriesId: id, offset, replica: this.#replicas[fault.proof.replica]?.name ?? '' });
  }

  /** Each series has a list for each number, so a new replica takes the number of one that is gone. */
  #numberOf(name: string, atMs: number): number {
    const replicas = this.#replicas;
    const goneMs = atMs - this.#options.seamWindowMs - GONE_MS;
    let number = replicas.findIndex((replica) => replica.name === name);
    if (number < 0) number = replicas.findIndex(({ usedMs }) => usedMs < goneMs);
    if (number < 0 && replicas.length < MAX_REPLICAS) number = replicas.length;
    if (number >= 0) replicas[number] = { name, usedMs: atMs };
    return number;
  }

  #walk(
    { value }: LogRecord,
    { protocol }: Pick<SamplesHeaders, 'protocol'>,
    replicaLabel: string | null,
    add: (series: AuditedSeries, timeMs: number, item: ItemView, id: number, target: AuditedTarget) => void,
  ): void {
    const version = protocol === '1.0' ? 'v1' : 'v2';
    const walked = inflate(value ?? new Uint8Array(), this.#options.maxDecodedBytes, (data) => {
      const runs = targetRuns(version, data, replicaLabel);
      if (!runs.ok) return runs;
      let run = -1;
      let left = 0;
      const advance = (high: number, low: number, timeMs: number, item: ItemView): boolean => {
        if (left === 0) left = runs.counts[++run] ?? 0;
        left--;
        const key = runs.keys[run] ?? 0;
        if (!isInSlice(this.#slice, key, low)) return true;
        const id = seriesId(high, low);
        const target = this.#targets.get(key) ?? this.#follow(key);
        let series = target.series.get(id);
        if (series === undefined) {
          target.series.set(id, (series = new AuditedSeries(low)));
          this.seen++;
          this.points += WEIGHTS.series;
        }
        this.points++;
        add(series, timeMs, item, id, target);
        return true;
      };
      return observe(version, data, { replicaLabel, series: { advance } });
    });
    if (!walked.ok || !walked.value.ok) this.unreadable++;
  }

  #follow(key: number): AuditedTarget {
    const target = new AuditedTarget();
    this.#targets.set(key, target);
    this.points += WEIGHTS.target;
    return target;
  }
}
