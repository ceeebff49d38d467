import { createHash } from 'node:crypto';

import type { Log, RecordReader } from '@tandem/log';
import type { TimeRange } from '@tandem/promql/window';
import type { QueryClient } from '@tandem/query-api';
import { keyOfSeries, sealedUntil, type Span, SPAN_MS, spanAt, TOP_LEVEL } from '@tandem/rules/parts';
import type { Window } from '@tandem/rules/reads';
import { TandemError } from '@tandem/runtime/errors';

import { coverageOf } from '../long-windows/coverage.ts';
import { PartIndex } from '../long-windows/part-index.ts';
import { PartStore } from '../long-windows/part-store.ts';
import type { SeriesLayout } from '../long-windows/series-owner.ts';
import type { HoleToFill } from '../past/store.ts';
import type { RollupSettings } from '../settings.ts';
import { refuseOtherLabels } from './other-labels.ts';
import { seriesText } from './query-text.ts';
import type { Selection } from './selections.ts';
import { SeriesPlaces } from './series-places.ts';
import { type PlacedSeries, SpanReader, unmatchedWarning } from './span-reader.ts';
import { READ_SERIES_BYTES, StoreReader } from './store-reader.ts';

const CONCURRENT_QUERIES = 4;

export interface BackfillOptions {
  readonly log: RecordReader & Pick<Log, 'append'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'maxDecodedBytes'>;
  /** It is only called after the log has been used, which loads its layout. */
  readonly layout: () => SeriesLayout;
  readonly client: QueryClient;
  readonly selections: readonly Selection[];
  /** The windows that the selections are for. Once they are filled, their alerts no longer wait for that time. */
  readonly windows: readonly Window[];
  readonly tenant: string;
  readonly clusterLabel: string;
  readonly replicaLabel: string;
  /** Labels that the store has and the stream does not. */
  readonly dropLabels: readonly string[];
  /** Spans that end by this time (Unix ms) are left out. */
  readonly fromMs: number;
  /** It is set if only a hole is filled. The run ends with that, or throws if its series do not fit. */
  readonly hole?: HoleToFill | undefined;
  readonly now: () => number;
  readonly signal: AbortSignal;
}

export interface BackfillProgress {
  /** Both count spans. */
  readonly done: number;
  readonly total: number;
  readonly samples: number;
}

export interface BackfillResult extends TimeRange {
  /** It is false after an interruption. */
  readonly finished: boolean;
  readonly samples: number;
  /** The number of spans that an earlier run had filled. */
  readonly spansKept: number;
  /** The ranges in which the store had nothing for a selection. */
  readonly gaps: readonly { readonly query: string; readonly ranges: readonly TimeRange[] }[];
  /** The number of spans that stay open, because the store had no raw series, or no computed ones, that were due. */
  readonly spansUnfilled: number;
  readonly warnings: readonly string[];
}

/** The parts of the sources, or those of the history. */
interface Stage {
  readonly selections: readonly Selection[];
  /** By partition. */
  readonly stores: readonly PartStore[];
  readonly keepMs: number;
}

/** Fills one tenant's long windows from a store (see "Backfills" in SPEC.md). */
export class Backfill {
  readonly #options: BackfillOptions;
  readonly #startedMs: number;
  readonly #index: PartIndex;
  readonly #warnings = new Set<string>();
  /** The spans in which a selection had no samples, with neighbours joined. */
  readonly #gaps = new Map<Selection, TimeRange[]>();
  /** The starts of the spans that stay open. */
  readonly #unfilled = new Set<number>();
  #samples = 0;

  constructor(options: BackfillOptions) {
    this.#options = options;
    this.#startedMs = options.now();
    this.#index = new PartIndex(options.log, options.settings.topics.windowIndex);
  }

  /** The range to fill. Its end moves with the clock. */
  get range(): TimeRange {
    const { selections, hole } = this.#options;
    const toMs = Math.min(this.#sealedMs, hole?.range.toMs ?? Infinity);
    return { fromMs: Math.min(toMs, ...selections.map((selection) => this.#startOf(selection))), toMs };
  }

  /** The store is compared with the stream at this time, Unix ms. */
  get #sealedMs(): number {
    return sealedUntil(this.#options.now());
  }

  /**
   * Checks the store and learns where the series are. It writes nothing.
   *
   * @param isForced whether to go on if the store's series have other labels than Tandem's
   * @returns a function that fills the windows
   */
  async prepare(
    isForced: boolean,
  ): Promise<(onProgress: (progress: BackfillProgress) => void) => Promise<BackfillResult>> {
    const { log, settings, client, selections, hole, signal } = this.#options;
    const store = new StoreReader(client, (hole?.room?.spareBytes ?? Infinity) / READ_SERIES_BYTES);
    const isNanStale = await store.isNanStale(this.range.toMs);
    const partitions = await log.partitions(settings.topics.deduped);
    // Ingest spreads unpaired series over the partitions that the log was created with, and `windows` keeps that number.
    const unpairedPartitions = await log.partitions(settings.topics.windows);
    await this.#index.refresh(signal);
    const raw = selections.filter((selection) => selection.kind === 'raw');
    const computed = selections.filter(({ kind }) => kind !== 'raw');
    const history = this.#stage('history', computed, 1);
    const layout = this.#options.layout();
    const places = new SeriesPlaces({ ...this.#options, layout, selections: raw, partitions, unpairedPartitions });
    const reader = new SpanReader({ ...this.#options, store, places, isNanStale, nowMs: this.#startedMs });
    await places.learnFromStream(this.#startedMs);
    const sent = raw.filter((selection) => !selection.isSent || places.live.has(selection));
    const source = this.#stage('source', sent, partitions);
    if (sent.length > 0) {
      const toMs = this.#sealedMs;
      const stored = { fromMs: spanAt(0, toMs - source.keepMs).fromMs, toMs };
      for (const [partition, parts] of source.stores.entries()) {
        await parts.readRange(stored, TOP_LEVEL, (series) => places.learnFromPart(partition, series));
      }
      if (!isForced) await refuseOtherLabels(reader, places, raw, toMs);
    }
    if (!isForced) await this.#refuseOtherRecordedLabels(reader);
    for (const { text } of this.#options.selections.filter((one) => one.kind !== 'raw' && one.query === undefined)) {
      this.#warnings.add(
        `${text} runs for each cluster, which a store cannot do: only its recorded samples are filled`,
      );
    }
    return (onProgress) => this.#run([source, history], reader, onProgress);
  }

  /** A Prometheus adds its external labels to what it has recorded, and Tandem does not. */
  async #refuseOtherRecordedLabels(reader: SpanReader): Promise<void> {
    for (const selection of this.#options.selections) {
      if (selection.kind === 'raw' || !selection.usesRecorded) continue;
      for (const timeMs of [this.#startOf(selection), this.range.toMs]) {
        const misfit = await reader.misfitAt(selection, timeMs);
        if (misfit === undefined) continue;
        const difference = `it has ${seriesText(misfit.stored)}, and the rule gives ${seriesText(misfit.computed)}`;
        const remedy = 'use --reevaluate to compute them from the rules, or --force to take them as they are';
        throw new TandemError(
          'TANDEM_BACKFILL_LABELS',
          `cannot use the store's recorded series: ${difference}; ${remedy}`,
        );
      }
    }
  }

  async #run(
    stages: readonly Stage[],
    reader: SpanReader,
    onProgress: (progress: BackfillProgress) => void,
  ): Promise<BackfillResult> {
    const { signal } = this.#options;
    const { fromMs } = this.range;
    let toMs = fromMs;
    let spansKept = 0;
    let finished = false;
    try {
      while (toMs < this.range.toMs) {
        const done = (toMs - fromMs) / SPAN_MS;
        const total = (this.range.toMs - fromMs) / SPAN_MS;
        onProgress({ done, total, samples: this.#samples });
        signal.throwIfAborted();
        const span = spanAt(0, toMs);
        const open = stages.filter((stage) => !this.#isFilled(stage, span));
        if (open.length === 0) spansKept++;
        for (const stage of open) await this.#fill(stage, span, reader);
        ({ toMs } = span);
        // Until they are summarised, a running rollup reads all samples of the new parts whenever one is added.
        if (spanAt(1, toMs).fromMs === toMs) await summarise(open, toMs);
      }
      await summarise(stages, toMs);
      if (this.#samples + spansKept > 0) await this.#cover(reader, toMs);
      finished = true;
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    const warnings = [...this.#warnings, ...(finished ? doubtsOf(reader) : [])];
    const gaps = Array.from(this.#gaps, ([{ text }, ranges]) => ({ query: text, ranges }));
    const spansUnfilled = this.#unfilled.size;
    return { fromMs, toMs, finished, samples: this.#samples, spansKept, gaps, spansUnfilled, warnings };
  }

  /** What a store has is all there is, except for a rule that it has not recorded and cannot evaluate. */
  async #cover(reader: SpanReader, toMs: number): Promise<void> {
    const { log, selections, windows, tenant, now } = this.#options;
    const unknown: string[] = [];
    for (const selection of selections) {
      if (selection.kind === 'raw' || selection.query !== undefined) continue;
      const first = await reader.read(selection, spanAt(0, this.#startOf(selection)));
      if (first.length === 0) unknown.push(selection.recordedAs.record);
    }
    const covered = windows
      .filter(({ leaf }) => !unknown.includes(leaf.program.metric ?? ''))
      .map((window) => coverageOf(window, { fromMs: this.#startOf(window), toMs, atMs: now() }, tenant));
    if (covered.length > 0) await log.append(covered.map((coverage) => this.#index.coverageAddition(coverage)));
  }

  /** The part of the last partition is written last, so it marks the span as filled. */
  #isFilled(stage: Stage, span: Span): boolean {
    return this.#dueIn(stage, span).length === 0 || stage.stores.at(-1)?.has(span) === true;
  }

  async #fill(stage: Stage, span: Span, reader: SpanReader): Promise<void> {
    const found = new Map<string, PlacedSeries>();
    const queue = [...this.#dueIn(stage, span)];
    const work = async (): Promise<void> => {
      for (let selection = queue.shift(); selection !== undefined; selection = queue.shift()) {
        const selected = await reader.read(selection, span);
        if (selected.length === 0) this.#addGap(selection, span);
        for (const series of selected) {
          const key = `${series.partition} ${keyOfSeries(series)}`;
          if (series.samples > (found.get(key)?.samples ?? -1)) found.set(key, series);
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_QUERIES }, work)).finally(() => queue.splice(0));
    // A span without samples stays open, so that a run against an empty store does not block the next one.
    if (found.size === 0) {
      this.#unfilled.add(span.fromMs);
      return;
    }
    const all = [...found.values()];
    this.#options.hole?.room?.admit(all);
    for (const [partition, store] of stage.stores.entries()) {
      if (store.has(span)) continue;
      const own = all.filter((series) => series.partition === partition);
      await store.write(span, own, stage.keepMs, store === stage.stores.at(-1));
      this.#samples += samplesIn(own);
    }
  }

  #addGap(selection: Selection, { fromMs, toMs }: Span): void {
    const gaps = this.#gaps.get(selection) ?? [];
    const joined = gaps.at(-1)?.toMs === fromMs ? gaps.pop() : undefined;
    gaps.push({ fromMs: joined?.fromMs ?? fromMs, toMs });
    this.#gaps.set(selection, gaps);
  }

  #dueIn({ selections }: Stage, span: Span): readonly Selection[] {
    return selections.filter((selection) => this.#startOf(selection) <= span.fromMs);
  }

  /** Windows are counted back from the sealed time, which allows for evaluations that lag behind the clock. */
  #startOf({ reachMs }: Selection | Window): number {
    return spanAt(0, Math.max(0, this.#options.fromMs, sealedUntil(this.#startedMs) - reachMs)).fromMs;
  }

  #stage(stage: 'source' | 'history', selections: readonly Selection[], partitions: number): Stage {
    const { log, settings, client, tenant, dropLabels, signal } = this.#options;
    const { version: layout, ...placement } = this.#options.layout();
    const identity = JSON.stringify([tenant, client.identity, dropLabels.toSorted(), selections]);
    const writer = `backfill-${createHash('sha256').update(identity).digest('hex').slice(0, 16)}`;
    const common = { log, topics: settings.topics, index: this.#index, ...placement, signal };
    const storeOf = (_: unknown, partition: number): PartStore =>
      new PartStore({
        ...common,
        author: { stage, layout, partition, writer },
        commit: async (records) => {
          await log.append(records);
        },
        unreadable: (problem) => this.#warnings.add(problem),
      });
    const keepMs = Math.max(0, ...selections.map(({ reachMs }) => reachMs));
    return { selections, stores: Array.from({ length: partitions }, storeOf), keepMs };
  }
}

function doubtsOf({ copied, unmatched }: SpanReader): readonly string[] {
  const effect = 'the fullest one was taken, but expressions that the store evaluated may have counted all';
  return [
    ...(copied ? [`the store has several copies of series such as ${seriesText(copied)}: ${effect}`] : []),
    ...(unmatched ? [unmatchedWarning(unmatched)] : []),
  ];
}

async function summarise(stages: readonly Stage[], untilMs: number): Promise<void> {
  for (const { stores, keepMs } of stages) for (const store of stores) await store.summarise(untilMs, keepMs);
}

function samplesIn(all: readonly PlacedSeries[]): number {
  return all.reduce((sum, { samples }) => sum + samples, 0);
}
