// Which recording rules depend on a window that lacks some of its past (see "New rules" in SPEC.md).
import type { Fill } from '@tandem/rules/merge';
import { isAlerting, type PlannedGroup, type PlannedRule } from '@tandem/rules/groups';
import { UNSEALED_MS } from '@tandem/rules/parts';
import { isLong, readsPast, type RuleReads, type Window } from '@tandem/rules/reads';
import { entryOf } from '@tandem/runtime/maps';

import type { PartIndex } from '../long-windows/part-index.ts';
import type { LogAccess } from '../settings.ts';
import { type Beginnings, readsIn } from './beginnings.ts';
import type { FirstStart } from './first-start.ts';
import { hasLostNothing, type LogStarts, readLogStarts } from './past-samples.ts';
import { Wholeness } from './wholeness.ts';

interface FillingOptions extends LogAccess {
  readonly beginnings: Beginnings;
  readonly firstStart: FirstStart;
  readonly index: PartIndex;
  readonly onPrimary: readonly PlannedGroup[];
  readonly hasStore: () => Promise<boolean>;
  /** Returns the computed steps that the history had at a tick, as {@link Wholeness} takes them. */
  readonly stepsAt: (timeMs: number) => ReadonlyMap<string, number>;
}

/** A window that gets its past in the background, and that a rule depends on. */
interface Dependency extends Way {
  readonly window: Window;
  /** The rule or subquery that has it. */
  readonly reader: RuleReads;
}

/** For how long the results of one rule reach another through the history. */
interface Way {
  readonly reachMs: number;
  /** The same with each long window as an hour. */
  readonly lagMs: number;
  /** The same without the ranges, which a first start fills too. */
  readonly intervalsMs: number;
}

const DIRECT: Way = { reachMs: 0, lagMs: 0, intervalsMs: 0 };
const NO_FILLS: ReadonlyMap<PlannedRule, Fill> = new Map();
/** A rule names the first of these that it waits for. */
const FILLS_BY_RANK: readonly Fill[] = ['running', 'short', 'recent'];

/** Returns the recording rules that have no results in a tenant. */
export type FillsOf = (tenant: string) => ReadonlyMap<PlannedRule, Fill>;

/**
 * Judges each tick by its own time, and not by when it is evaluated. Every merge partition therefore withholds the same
 * ticks, which include those that the sources have evaluated without the filled parts.
 */
export class Filling {
  readonly #options: FillingOptions;
  readonly #dependencies = new Map<RuleReads, readonly Dependency[]>();
  /** By the key of a window, its first tick here. The beginnings learn of that only at the next commit. */
  readonly #firstMs = new Map<string, number>();
  #logStarts: LogStarts = {};
  /** It is only asked for once a window lacks something. */
  #hasStore = true;
  #isLogWhole = false;
  #refreshedForMs = -Infinity;

  constructor(options: FillingOptions) {
    this.#options = options;
  }

  /** Returns the recording rules of a group that have no results at a tick. */
  async at(planned: PlannedGroup, timeMs: number): Promise<FillsOf> {
    const own = readsIn([planned])
      .flatMap((reads) => this.#dependenciesOf(reads))
      .filter(({ window, lagMs }) => lagMs === 0 && isFilledLater(window));
    for (const { window } of own) entryOf(this.#firstMs, window.key, () => timeMs);
    const { onPrimary, firstStart, signal } = this.#options;
    const isPrimary = onPrimary.includes(planned);
    const recording = planned.rules.flatMap((rule) =>
      rule.reads === undefined || isAlerting(rule.rule) || (rule.isOnPrimary === true && !isPrimary)
        ? []
        : [{ rule, reads: rule.reads }],
    );
    // A store's samples count for one tenant, so these are the most rules that wait in any.
    const lacking: typeof recording = [];
    for (const each of recording) if (await this.#lacksWithoutStore(each.reads, timeMs)) lacking.push(each);
    const isFirst = !firstStart.isOver(timeMs);
    if (!isFirst && lacking.length === 0) return () => NO_FILLS;
    if (isFirst) await firstStart.refreshFor(timeMs, signal);
    const fillsIn = (tenant: string): ReadonlyMap<PlannedRule, Fill> => {
      const fills = new Map<PlannedRule, Fill>();
      for (const { rule, reads } of lacking) {
        const fill = this.#fillOf(reads, timeMs, tenant);
        if (fill !== undefined) fills.set(rule, fill);
      }
      for (const { rule, reads } of isFirst ? recording : [])
        if (this.#awaitsStore(reads, tenant, timeMs)) fills.set(rule, 'first');
      return fills;
    };
    const byTenant = new Map<string, ReadonlyMap<PlannedRule, Fill>>();
    return (tenant) => {
      if (isFirst) firstStart.see(tenant, timeMs);
      return entryOf(byTenant, tenant, () => fillsIn(tenant));
    };
  }

  /** Whether a rule depends on a window that has waited for the store at a first start. */
  #awaitsStore(rule: RuleReads, tenant: string, tickMs: number): boolean {
    const { beginnings, firstStart } = this.#options;
    return this.#dependenciesOf(rule).some(({ window, lagMs, intervalsMs }) => {
      // The history is filled before the spans of long windows are, so it keeps the results that lacked those.
      const timeMs = tickMs - (beginnings.isOfFirstStart(window) ? lagMs : intervalsMs);
      return firstStart.awaitedUntil(window, tenant, timeMs) > timeMs;
    });
  }

  async #lacksWithoutStore(rule: RuleReads, timeMs: number): Promise<boolean> {
    if (this.#fillOf(rule, timeMs) === undefined) return false;
    if (timeMs <= this.#refreshedForMs || !this.#dependenciesOf(rule).some(({ window }) => isLong(window))) return true;
    await this.#refresh(timeMs);
    return this.#fillOf(rule, timeMs) !== undefined;
  }

  #fillOf(rule: RuleReads, timeMs: number, tenant?: string): Fill | undefined {
    const all = this.#dependenciesOf(rule).filter(({ window }) => isFilledLater(window));
    const lacks = new Set(all.map((each) => this.#lackOf(each, timeMs, tenant)));
    return FILLS_BY_RANK.find((fill) => lacks.has(fill));
  }

  /** Retention may have removed what a window was waiting for, so the start of the log is read again too. */
  async #refresh(timeMs: number): Promise<void> {
    const { index, hasStore, signal } = this.#options;
    await index.refreshFor(timeMs, signal);
    this.#hasStore = await hasStore();
    this.#isLogWhole = hasLostNothing(await readLogStarts(this.#options));
    // A log that has lost nothing has nothing from before its first record either, so no rule waits for that time.
    this.#logStarts = await readLogStarts(this.#options, true);
    this.#refreshedForMs = timeMs;
  }

  /** Returns why a window keeps a rule from recording at a tick, if it does. */
  #lackOf({ window, reader, lagMs, reachMs }: Dependency, tickMs: number, tenant?: string): Fill | undefined {
    const { beginnings, index, stepsAt } = this.#options;
    const filled = [...(isLong(window) ? [window] : []), ...window.sources.filter(({ isSubquery }) => isSubquery)];
    const firstMs = this.#firstMs.get(window.key);
    const begunMs = Math.max(...filled.map((each) => beginnings.of(each) ?? firstMs ?? Infinity));
    // It has always run, or else an old version still records in its place.
    if (!Number.isFinite(begunMs)) return undefined;
    const lackAt = (wantedMs: number): ReturnType<Wholeness['lackOf']> => {
      const timeMs = Math.min(tickMs, Math.max(begunMs, wantedMs));
      const facts = { beginnings, index, logStarts: this.#logStarts, steps: stepsAt(timeMs), tenant, timeMs };
      return new Wholeness({ ...facts, hasStore: this.#hasStore, isLogWhole: this.#isLogWhole }).lackOf(window, reader);
    };
    const lack = lackAt(tickMs);
    if (lack !== undefined) return lack === 'log' ? 'running' : 'short';
    if (lagMs === 0) return undefined;
    // A long range may include the results of a short wait, but not those of one that has lasted over an hour.
    const earlier = lackAt(tickMs - lagMs) ?? lackAt(Math.max(begunMs + UNSEALED_MS, tickMs - reachMs));
    return earlier === undefined ? undefined : 'recent';
  }

  #dependenciesOf(rule: RuleReads): readonly Dependency[] {
    const known = this.#dependencies.get(rule);
    if (known !== undefined) return known;
    const longest = new Map<Window, Dependency>();
    const lags = new Map<RuleReads, number>();
    const visit = (reader: RuleReads, way: Way, path: readonly RuleReads[]): void => {
      // A cycle of rules ends here.
      if (path.includes(reader) || way.lagMs <= (lags.get(reader) ?? -Infinity)) return;
      lags.set(reader, way.lagMs);
      for (const { windows, sources } of reader.selectors.values()) {
        for (const window of windows.filter((each) => isFilledLater(each) || readsPast(each)))
          longest.set(window, { window, reader, ...way });
        const history = windows.find(({ stage }) => stage === 'history');
        for (const source of sources) visit(source, wayThrough(way, history, source), [...path, reader]);
      }
    };
    visit(rule, DIRECT, []);
    return entryOf(this.#dependencies, rule, () => [...longest.values()]);
  }
}

/** Any other window is read from the log before its first tick. */
function isFilledLater(window: Window): boolean {
  return isLong(window) || window.sources.some(({ isSubquery }) => isSubquery);
}

/** Extends a way by a window that has the results of a rule. Without one, the rule is inlined. */
function wayThrough(way: Way, history: Window | undefined, { intervalMs }: RuleReads): Way {
  if (history === undefined) return way;
  return {
    reachMs: way.reachMs + intervalMs + history.reachMs,
    lagMs: way.lagMs + intervalMs + Math.min(history.reachMs, isLong(history) ? UNSEALED_MS : Infinity),
    intervalsMs: way.intervalsMs + intervalMs,
  };
}
