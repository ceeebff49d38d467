import type { OutgoingRecord } from '@tandem/log';
import type { TimeRange } from '@tandem/promql/window';
import type { WindowCoverage } from '@tandem/records';
import { sealedUntil, spanAt, UNSEALED_MS } from '@tandem/rules/parts';
import type { Window } from '@tandem/rules/reads';

import { coverageOf, gapsIn } from '../long-windows/coverage.ts';
import { firstStageOf, lastUseOf } from '../long-windows/first-parts.ts';
import { DELETED_STAGE } from '../long-windows/part-index.ts';
import { deleteParts } from '../long-windows/part-trimmer.ts';
import { longWindowsIn } from './beginnings.ts';
import { HoleFiller } from './hole-filler.ts';
import { type FillerOptions, writePartsFromLog } from './log-parts.ts';
import { type LogStarts, readLogStarts } from './past-samples.ts';
import type { StoreFailures } from './store-failures.ts';
import { StoreFiller } from './store-filler.ts';
import { Wholeness } from './wholeness.ts';

/** A deletion stays on record this much longer, because evaluations may lag behind the clock. */
const DELETION_MARGIN_MS = 2 * 86_400_000;

/** Writes the parts that long windows lack, and keeps the records of what the parts cover. */
export class WindowFiller {
  readonly #options: FillerOptions;
  readonly #windows: readonly Window[];
  /** The windows that have no record yet which says that a rule selects them. */
  #unlisted: readonly Window[];
  readonly #store: StoreFiller;
  readonly #holes: HoleFiller;
  #sealedMs = -Infinity;

  constructor(options: FillerOptions) {
    this.#options = options;
    this.#windows = this.#unlisted = longWindowsIn(options.groups);
    this.#store = new StoreFiller(options, this.#windows);
    this.#holes = new HoleFiller(options, this.#windows);
  }

  get failures(): StoreFailures {
    return this.#store.failures;
  }

  /** Does what has become due. It must not be called again before it has finished. */
  async step(): Promise<void> {
    // Without long windows the topics need not exist.
    if (this.#windows.length === 0 && !this.#options.parts.index.hasLongWindows) return;
    // A past that fails or does not fit must not keep the holes of running rules open.
    await this.#fillNewWindows().finally(() => this.#holes.step());
  }

  async #fillNewWindows(): Promise<void> {
    const { parts, beginnings, now, signal } = this.#options;
    const sealedMs = sealedUntil(now());
    const begun = this.#unlisted.filter((window) => beginnings.of(window) !== undefined);
    if (begun.length === 0 && sealedMs === this.#sealedMs) return this.#store.fillNewTenants();
    await parts.index.refresh(signal);
    if (sealedMs !== this.#sealedMs) await this.#expireFirstParts();
    await this.#append([...this.#endings(sealedMs), ...begun.flatMap((window) => this.#listing(window))]);
    this.#unlisted = this.#unlisted.filter((window) => !begun.includes(window));
    if (sealedMs === this.#sealedMs) return;
    const hasStore = await parts.hasStore();
    // The log has nothing from before a first start.
    const added = this.#windows.filter((window) => !beginnings.isOfFirstStart(window));
    for (const stage of ['source', 'history']) {
      const own = added.filter((window) => window.stage === stage);
      await this.#fromLog(stage, this.#wholeness({}).lackingAmong(own, sealedMs), sealedMs, hasStore);
    }
    this.#sealedMs = sealedMs;
    await this.#store.fill();
  }

  /** Deletes the parts of a first start that no window reaches. The margin is for evaluations that lag behind the clock. */
  async #expireFirstParts(): Promise<void> {
    const { log, settings, parts, now, signal } = this.#options;
    const stages = new Set(['source', 'history'].map(firstStageOf));
    const expired = [...parts.index.parts].filter(
      (part) => stages.has(part.stage) && lastUseOf(part) + UNSEALED_MS < now(),
    );
    if (expired.length > 0) await deleteParts({ log, topic: settings.topics.windows, ...parts, signal }, expired);
  }

  #wholeness(logStarts: LogStarts): Wholeness {
    const { beginnings, parts, now } = this.#options;
    return new Wholeness({ beginnings, index: parts.index, logStarts, timeMs: now() });
  }

  #listing(window: Window): readonly OutgoingRecord[] {
    const { parts, now } = this.#options;
    if (parts.index.coverageOf(window).some((coverage) => isListing(coverage, window))) return [];
    const wholeness = this.#wholeness({});
    const recordedMs = wholeness.recordedSince(window, window, () => Infinity);
    const fromMs = Math.max(recordedMs, wholeness.writtenSince(window));
    return [parts.index.coverageAddition(coverageOf(window, { fromMs, toMs: null, atMs: now() }))];
  }

  /** Ends the coverage of windows that are gone, and deletes what no window reaches any more. */
  #endings(sealedMs: number): readonly OutgoingRecord[] {
    const { index } = this.#options.parts;
    const longestMs = Math.max(0, ...this.#windows.map(({ reachMs }) => reachMs));
    const current = new Set(
      this.#windows.flatMap((window) => index.coverageOf(window).filter((coverage) => isListing(coverage, window))),
    );
    return index.coverage.flatMap((coverage) => {
      const { toMs, stage } = coverage;
      const keepMs = stage === DELETED_STAGE ? DELETION_MARGIN_MS : coverage.keepMs;
      // A rule that reads the results of another still asks since when that one's window has been whole.
      if (toMs !== null) return toMs + keepMs + longestMs < sealedMs ? [index.coverageRemoval(coverage)] : [];
      if (current.has(coverage)) return [];
      return [index.coverageAddition({ ...coverage, toMs: sealedMs }), index.coverageRemoval(coverage)];
    });
  }

  async #fromLog(stage: string, windows: readonly Window[], sealedMs: number, hasStore: boolean): Promise<void> {
    if (windows.length === 0) return;
    const { parts, logger, now } = this.#options;
    const gapsOf = async (): Promise<{ wholeness: Wholeness; gaps: (TimeRange & { window: Window })[] }> => {
      const logStarts = await readLogStarts(this.#options, hasStore);
      const wholeness = this.#wholeness(logStarts);
      const gaps = windows.map((window) => {
        const recordedMs = wholeness.recordedSince(window, window, (subquery) => wholeness.computableSince(subquery));
        const covered = wholeness.coveredOf(window);
        // A recording rule that was removed for a while has left a gap in its series, as it would in Prometheus.
        const seriesMs = Math.min(recordedMs, ...covered.map(({ toMs }) => toMs));
        const fromMs = Math.max(sealedMs - window.reachMs, logStarts[stage] ?? -Infinity, seriesMs);
        return { window, ...gapsIn({ fromMs, toMs: sealedMs }, covered) };
      });
      return { wholeness, gaps: gaps.filter(isRange) };
    };
    const { wholeness, gaps } = await gapsOf();
    if (gaps.length === 0) return;
    const range = {
      fromMs: spanAt(0, Math.min(...gaps.map(({ fromMs }) => fromMs))).fromMs,
      toMs: spanAt(0, Math.max(...gaps.map(({ toMs }) => toMs)) - 1).toMs,
    };
    const subqueries = gaps
      .flatMap(({ window }) => window.sources)
      .filter((source) => source.isSubquery && wholeness.begunMs(source) > range.fromMs)
      .filter((subquery) => wholeness.computableSince(subquery) < range.toMs);
    const wanted = new Map(subqueries.map((subquery) => [subquery.key, wholeness.begunMs(subquery)]));
    const filled = gaps.map(({ window }) => window);
    await writePartsFromLog(this.#options, { stage, windows: filled, range, wanted });
    // Retention may have removed samples before they were read.
    const read = (await gapsOf()).gaps.filter(({ window }) => filled.includes(window));
    const atMs = now();
    await this.#append(read.map((gap) => parts.index.coverageAddition(coverageOf(gap.window, { ...gap, atMs }))));
    const [from, to] = [range.fromMs, range.toMs].map((timeMs) => new Date(timeMs).toISOString());
    logger.info({ stage, windows: read.length, from, to }, 'filled new long windows with what the log has');
  }

  async #append(records: readonly OutgoingRecord[]): Promise<void> {
    const { log, parts, signal } = this.#options;
    signal.throwIfAborted();
    if (records.length === 0) return;
    await log.append(records);
    await parts.index.refresh(signal);
  }
}

function isRange({ fromMs, toMs }: TimeRange): boolean {
  return fromMs < toMs;
}

/** Whether a record says that a rule selects exactly this window. */
function isListing(coverage: WindowCoverage, window: Window): boolean {
  const { toMs, keepMs, matchers } = coverage;
  return toMs === null && keepMs === window.reachMs && matchers.length === window.matchers.length;
}
