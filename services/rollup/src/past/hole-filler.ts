import type { TimeRange } from '@tandem/promql/window';
import { type FillRoom, NoRoomError } from '@tandem/rules/budget';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import { sealedUntil, spanAt } from '@tandem/rules/parts';
import type { RuleReads, Window } from '@tandem/rules/reads';

import { coverageOf } from '../long-windows/coverage.ts';
import { type Gap, gapsOf } from '../long-windows/holes.ts';
import { type FillerOptions, writePartsFromLog } from './log-parts.ts';
import { type LogStarts, PastSamples, readLogStarts } from './past-samples.ts';
import type { StoreFill } from './store.ts';
import { Wholeness } from './wholeness.ts';

type WindowGap = Omit<Gap, 'stage'> & { readonly window: Window };

/**
 * Fills the holes of long windows once their spans are sealed: from the log as far as that has the samples, and
 * otherwise from the store (see "Holes" in SPEC.md).
 */
export class HoleFiller {
  readonly #options: FillerOptions;
  readonly #windows: readonly Window[];
  /** The requests which the store has answered in vain, because it had nothing or too much. */
  readonly #inVain = new Set<string>();
  /** Stands for the holes that were due at the last try. */
  #tried = '';

  constructor(options: FillerOptions, windows: readonly Window[]) {
    this.#options = options;
    this.#windows = windows;
  }

  /** Tries each hole when it becomes due, and then every half hour. */
  async step(): Promise<void> {
    const { parts, store, now } = this.#options;
    const { holes, deletion } = parts.index;
    const sealedMs = sealedUntil(now());
    const due = [sealedMs, holes.filter(({ fromMs }) => fromMs < sealedMs).length, deletion?.sequence].join();
    if (due === this.#tried) return;
    if (this.#gapsUntil(sealedMs).length > 0) {
      const fromStore = (await store?.())?.fillSpans;
      const logStarts = await readLogStarts(this.#options, fromStore !== undefined);
      const inLog = this.#gapsUntil(sealedMs).flatMap((gap) => this.#partInLog(gap, logStarts));
      // The holes of one selector are filled together, and fit or fail apart from those of others.
      for (const gaps of Map.groupBy(inLog, ({ window }) => JSON.stringify([window.stage, window.matchers])).values())
        await this.#fromLog(gaps, fromStore !== undefined);
      if (fromStore !== undefined) await this.#fromStore(fromStore, sealedMs, logStarts);
    }
    this.#tried = due;
  }

  #gapsUntil(sealedMs: number, tenant?: string): readonly WindowGap[] {
    const { index } = this.#options.parts;
    return this.#windows.flatMap((window) =>
      gapsOf(index, window, sealedMs - window.reachMs, tenant)
        .filter(({ toMs }) => toMs <= sealedMs)
        .map((gap) => ({ ...gap, window })),
    );
  }

  /** Returns the part of a gap for which the log has the samples, or all that the steps of its subqueries need. */
  #partInLog(gap: WindowGap, logStarts: LogStarts): readonly WindowGap[] {
    const { beginnings, parts, now } = this.#options;
    const wholeness = new Wholeness({ beginnings, index: parts.index, logStarts, timeMs: now() });
    const computableMs = subqueriesOf(gap.window).map((subquery) => wholeness.computableSince(subquery));
    const fromMs = Math.max(gap.fromMs, logStarts[gap.window.stage] ?? -Infinity, ...computableMs);
    return gap.isInLog && fromMs < gap.toMs ? [{ ...gap, fromMs }] : [];
  }

  /** @param gaps those of one selector */
  async #fromLog(gaps: readonly WindowGap[], hasStore: boolean): Promise<void> {
    const { log, parts, logger, now, signal } = this.#options;
    const windows = [...new Set(gaps.map(({ window }) => window))];
    const stage = windows[0]?.stage ?? '';
    const room = this.#roomFor(windows);
    for (const range of runsOf(gaps)) {
      const wanted = new Map(windows.flatMap(subqueriesOf).map(({ key }) => [key, range.toMs]));
      const facts = { selector: windows[0]?.matchers.join(), ...textOf(range) };
      try {
        await writePartsFromLog(this.#options, { stage, windows, range, wanted, room });
      } catch (error) {
        if (!(error instanceof NoRoomError)) throw error;
        logger.warn(facts, 'cannot fill a hole in long windows: its series do not fit into the memory budget');
        continue;
      }
      // Retention may have removed samples before they were read.
      const logStarts = await readLogStarts(this.#options, hasStore);
      const atMs = gaps.reduce((latestMs, gap) => Math.max(latestMs, gap.atMs + 1), now());
      const records = windows
        .flatMap((window) => this.#partInLog({ ...range, window, atMs, isInLog: true }, logStarts))
        .map((read) => coverageOf(read.window, read))
        .map((coverage) => parts.index.coverageAddition(coverage));
      signal.throwIfAborted();
      if (records.length > 0) await log.append(records);
      await parts.index.refresh(signal);
      logger.info(facts, 'filled a hole in long windows from the log');
    }
  }

  /** Asks for what the log does not have. What it has and did not fit would not fit from the store either. */
  async #fromStore(fromStore: StoreFill, sealedMs: number, logStarts: LogStarts): Promise<void> {
    const { parts, logger, now, signal } = this.#options;
    const { tenants } = await new PastSamples(this.#options, 'source').scan({
      fromMs: now() - LOOKBACK_MS,
      toMs: now(),
    });
    for (const tenant of tenants) {
      const gaps = this.#gapsUntil(sealedMs, tenant).filter((gap) => this.#partInLog(gap, logStarts).length === 0);
      for (const range of runsOf(gaps)) {
        const key = JSON.stringify([tenant, range.toMs]);
        if (this.#inVain.has(key)) continue;
        const own = gaps.filter(({ toMs }) => toMs > range.fromMs && toMs <= range.toMs);
        const windows = [...new Set(own.map(({ window }) => window))];
        try {
          if (!(await fromStore(tenant, windows, signal, { range, room: this.#roomFor(windows) })))
            this.#inVain.add(key);
        } catch (error) {
          signal.throwIfAborted();
          if (error instanceof NoRoomError) this.#inVain.add(key);
          logger.warn({ tenant, ...textOf(range), error }, 'cannot fill a hole in long windows from the store');
        }
        await parts.index.refresh(signal);
      }
    }
  }

  #roomFor(windows: readonly Window[]): FillRoom | undefined {
    const { engine, groups } = this.#options;
    const stages = new Set(windows.map(({ stage }) => stage));
    return engine.roomForFill(
      groups.flatMap(({ leaves, historyLeaves }) => [
        ...(stages.has('source') ? leaves : []),
        ...(stages.has('history') ? historyLeaves : []),
      ]),
    );
  }
}

function subqueriesOf({ sources }: Window): readonly RuleReads[] {
  return sources.filter(({ isSubquery }) => isSubquery);
}

/** Returns the runs of spans that some ranges touch. */
function runsOf(ranges: readonly TimeRange[]): readonly TimeRange[] {
  const runs: TimeRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const { fromMs } = spanAt(0, range.fromMs);
    const { toMs } = spanAt(0, range.toMs - 1);
    const last = (runs.at(-1)?.toMs ?? -Infinity) >= fromMs ? runs.pop() : undefined;
    runs.push({ fromMs: last?.fromMs ?? fromMs, toMs: Math.max(last?.toMs ?? toMs, toMs) });
  }
  return runs;
}

function textOf({ fromMs, toMs }: TimeRange): { readonly from: string; readonly to: string } {
  return { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() };
}
