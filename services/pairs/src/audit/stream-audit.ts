import type { LogRecord } from '@tandem/log';
import type { DedupedHeaders, DifferingTarget, SamplesHeaders } from '@tandem/records';
import { inflate, type ItemView, type SampleVisitor, type SeriesView, visitSamples } from '@tandem/remote-write';

import { AuditedSeries } from './audited-series.ts';
import type { Fault, FaultKind, Terms } from './evidence.ts';
import type { Point } from './point-list.ts';
import { Replicas } from './replicas.ts';
import { SeriesGroup, WEIGHTS } from './series-group.ts';
import { DIVISIBLE_SERIES, halved, isInSlice, type Slice } from './slice.ts';

export interface AuditSettings {
  /** The label of the tenants that have none of their own. */
  readonly replicaLabel: string;
  readonly maxDecodedBytes: number;
}

export interface StreamOptions extends AuditSettings, Pick<Terms, 'fromMs' | 'toMs'> {
  readonly slice: Slice;
  /** Further faults are only counted. */
  readonly maxListed: number;
}

export interface FoundFault {
  readonly fault: Fault;
  readonly replica: string;
  /** The way to the labels of the series. */
  readonly seriesId: number;
  readonly offset: number;
}

export type FaultCounts = Partial<Record<FaultKind, number>>;

/** The lowest bits select slices, and a double has no room for them. */
export function seriesId(high: number, low: number): number {
  return high * 2 ** 21 + (low >>> 11);
}

const NAME = Buffer.from('__name__');
const JOB = Buffer.from('job');
const INSTANCE = Buffer.from('instance');
/** The arrival of at most so many requests is kept until output has passed them. */
const MAX_WAITING = 10_000;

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
  readonly #groups = new Map<number, SeriesGroup>();
  readonly #replicas = new Replicas();
  #slice: Slice;
  /** The requests after the last one that had output. */
  readonly #waiting: { readonly offset: number; readonly atMs: number }[] = [];
  /** The arrival of that last one. A shard that waits for its election is behind the rest of its partition. */
  #reachedMs: number | undefined;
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
    return [...this.#groups.values()].reduce((sum, { series }) => sum + series.size, 0);
  }

  get differing(): readonly DifferingTarget[] {
    return [...this.#groups.values()]
      .filter(({ differs, isScraped, job, instance }) => differs && isScraped && job !== '' && instance !== '')
      .map(({ job, instance }) => ({ job, instance }));
  }

  addSent(record: LogRecord, headers: SamplesHeaders, atMs: number): void {
    const replica = this.#replicas.numberOf(headers.pair?.replica ?? '', atMs);
    if (replica < 0) return;
    this.firstHeardMs = Math.min(this.firstHeardMs, atMs);
    this.heardMs = atMs;
    this.#replicas.noteRequest(replica, atMs);
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push({ offset: record.offset, atMs });
    const replicaLabel = headers.replicaLabel ?? this.#options.replicaLabel;
    this.#walk(record, headers, replicaLabel, (_view, series, timeMs, item) => {
      const point: Point = { timeMs, value: item.value, isStale: item.stale, replica, atMs };
      if (series.offset < 0) series.isCounter = item.monotonic;
      series.offset = record.offset;
      series.addSent(point);
    });
  }

  /** Carried records repeat the output from before a change of the shards, whose input is not here. */
  addOutput(record: LogRecord, headers: DedupedHeaders, nowMs: number, isCarried: boolean): void {
    const replica = isCarried ? -1 : this.#replicas.numberOf(headers.pair?.replica ?? '', nowMs);
    const atMs = isCarried ? nowMs : (this.#reach(Math.max(headers.sourceOffset, headers.fill ?? -1)) ?? nowMs);
    if (!isCarried) this.#replicas.noteOutput(replica, headers, atMs);
    this.#walk(record, headers, null, (view, series, timeMs, item) => {
      const point: Point = { timeMs, value: item.value, isStale: item.stale, replica, atMs };
      const fault = series.addOutput(point, isCarried || headers.outOfOrder === true, this.#options);
      if (fault !== undefined) this.#report(fault, seriesId(view.high, view.low), series);
    });
  }

  /** No series of a group forgets anything before all have been judged, because each is evidence for the others. */
  sweep(decidedMs: number, isLast: boolean): void {
    const { fromMs, toMs } = this.#options;
    const terms: Terms = { decidedMs, fromMs, toMs, replicas: this.#replicas, isShard: this.shard !== null };
    this.points = 0;
    this.lost = 0;
    for (const [key, group] of this.#groups) {
      group.judge(terms, isLast, (fault, id, series) => this.#report(fault, id, series));
      group.forget(terms);
      if (group.series.size === 0) this.#groups.delete(key);
      else this.points += group.points;
      for (const series of group.series.values()) this.lost += Number(series.isLost);
    }
  }

  /** Gives up about half of the series. */
  halve(): void {
    const large = [...this.#groups].filter(
      ([, { series, points }]) => series.size >= DIVISIBLE_SERIES && points > this.points / 8,
    );
    this.#slice = halved(
      this.#slice,
      large.map(([key]) => key),
    );
    this.points = 0;
    for (const [key, group] of this.#groups) {
      for (const [id, { low }] of group.series) if (!isInSlice(this.#slice, key, low)) group.series.delete(id);
      if (group.series.size === 0) this.#groups.delete(key);
      else this.points += group.points;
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
    this.#listed.push({ fault, seriesId: id, offset, replica: this.#replicas.nameOf(fault.proof.replica) });
  }

  /** Returns the arrival of the newest request that dedup is known to have read, given the offset of one. */
  #reach(offset: number): number | undefined {
    const ahead = this.#waiting.findIndex((request) => request.offset > offset);
    const passed = this.#waiting.splice(0, ahead < 0 ? this.#waiting.length : ahead);
    this.#reachedMs = passed.at(-1)?.atMs ?? this.#reachedMs;
    return this.#reachedMs;
  }

  /** Passes on the samples of the followed series. */
  #walk(
    { value }: LogRecord,
    { protocol }: Pick<SamplesHeaders, 'protocol'>,
    replicaLabel: string | null,
    add: (view: SeriesView, series: AuditedSeries, timeMs: number, item: ItemView) => void,
  ): void {
    let view: SeriesView;
    let series: AuditedSeries;
    const visitor: SampleVisitor = {
      series: (next) => {
        view = next;
        const key = view.hashOf(JOB, INSTANCE);
        if (!isInSlice(this.#slice, key, view.low)) return false;
        series = this.#seriesOf(view, key);
        return true;
      },
      sample: (timeMs, item) => {
        this.points++;
        add(view, series, timeMs, item);
      },
    };
    const walked = inflate(value ?? new Uint8Array(), this.#options.maxDecodedBytes, (data) =>
      visitSamples(protocol === '1.0' ? 'v1' : 'v2', data, replicaLabel, visitor),
    );
    if (!walked.ok || !walked.value.ok) this.unreadable++;
  }

  #seriesOf(view: SeriesView, key: number): AuditedSeries {
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = new SeriesGroup(view.label(JOB), view.label(INSTANCE));
      this.#groups.set(key, group);
      this.points += WEIGHTS.group;
    }
    const id = seriesId(view.high, view.low);
    let series = group.series.get(id);
    if (series === undefined) {
      series = new AuditedSeries(view.low);
      group.series.set(id, series);
      group.isScraped ||= !view.label(NAME).includes(':');
      this.seen++;
      this.points += WEIGHTS.series;
    }
    return series;
  }
}
