import type { Expression, Selector } from '@tandem/promql/syntax';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import { sealedUntil, SPAN_MS, UNSEALED_MS } from '@tandem/rules/parts';
import {
  type Certainty,
  certaintyOf,
  EXACT,
  isLong,
  type RuleReads,
  type Selected,
  weakest,
  type Window,
  windowsOf,
} from '@tandem/rules/reads';

import { type Covered, coveredBy, gapsIn, wholeFrom } from '../long-windows/coverage.ts';
import type { PartIndex } from '../long-windows/part-index.ts';
import type { Beginnings } from './beginnings.ts';
import type { LogStarts } from './past-samples.ts';

/** All times are Unix ms. */
export interface Facts {
  readonly beginnings: Pick<Beginnings, 'of' | 'isOfFirstStart'>;
  readonly index: Pick<PartIndex, 'coverageOf'>;
  readonly logStarts: LogStarts;
  /** By key, the times since which the history has the computed steps of new subqueries. */
  readonly steps?: ReadonlyMap<string, number>;
  /** Without one, only what holds for all tenants counts. */
  readonly tenant?: string | undefined;
  /**
   * Whether the window of an edited rule counts as whole once it has all that a Prometheus would, as it does for alerts.
   * By default it waits until its series are as old as it is long, like that of a new rule.
   */
  readonly isLogEnough?: boolean;
  /** Whether a store is asked for what the log lacks of a long window. */
  readonly hasStore?: boolean;
  /** Whether the log still has its first records, so that only a store can know of an earlier time. */
  readonly isLogWhole?: boolean;
  /** Returns until when a window waits for the store at a first start, or −∞. */
  readonly firstWaitOf?: ((window: Window) => number) | undefined;
  /** What has had no tick yet begins at this time at the earliest. */
  readonly timeMs: number;
}

/** The rule that is judged, and what has been worked out for it of the rules that it reads. */
interface Judged {
  readonly rule: RuleReads;
  readonly known: Map<RuleReads, Certainty>;
}

/** Works out from which evaluation on the windows of rules lack nothing (see "New rules" in SPEC.md). */
export class Wholeness {
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** @param expression a part of the rule */
  certaintyOf(rule: RuleReads, expression: Expression): Certainty {
    const judged: Judged = { rule, known: new Map() };
    return certaintyOf(expression, (selector) => this.#selected(rule, selector, judged));
  }

  /** Whether an edit has given a rule, or one that it reads, a window whose past is still being read. */
  isFilling(rule: RuleReads): boolean {
    const read = new Set([rule]);
    for (const { selectors } of read) {
      for (const { sources } of selectors.values()) for (const source of sources) read.add(source);
    }
    const lacksPast = (window: Window, reader: RuleReads): boolean => {
      if (this.#facts.beginnings.isOfFirstStart(window)) return false;
      if (!this.#isEdited(window, reader, rule) || this.#wholeFrom(window, reader) <= this.#facts.timeMs) return false;
      return !this.#hasAllOfLog(window) || (window.leaf.isSent !== true && this.#awaitsStore(window));
    };
    return [...read].some((reader) => windowsOf(reader).some((window) => lacksPast(window, reader)));
  }

  /** Returns whether a window lacks samples that a Prometheus would have: those of the `log`, or `older` ones. */
  lackOf(window: Window, reader: RuleReads): 'log' | 'older' | undefined {
    const { beginnings, timeMs } = this.#facts;
    if (beginnings.isOfFirstStart(window) || this.#wholeFrom(window, reader) <= timeMs) return undefined;
    if (!this.#hasAllOfLog(window)) return 'log';
    // A store fills the sent series of a name together with the recorded ones, whose window is waited for.
    return window.leaf.isSent === true || this.#hasAllEver(window) || this.#hasAllOfItsRules(window)
      ? undefined
      : 'older';
  }

  /** Returns the time from which the service itself writes all samples into the parts of a window. */
  writtenSince(window: Window, begunMs: number = this.begunMs(window)): number {
    // A first tick can be earlier than the first samples, and the log has nothing from before those.
    if (this.#facts.beginnings.isOfFirstStart(window)) return begunMs + LOOKBACK_MS;
    return begunMs === -Infinity ? begunMs : sealedUntil(begunMs);
  }

  begunMs(of: Window | RuleReads): number {
    return this.#facts.beginnings.of(of) ?? this.#facts.timeMs + ('intervalMs' in of ? of.intervalMs : 0);
  }

  /** Returns the ranges of a long window that the parts have. */
  coveredOf(window: Window): readonly Covered[] {
    const own = this.#facts.index
      .coverageOf(window)
      .filter(({ tenant }) => (tenant ?? this.#facts.tenant) === this.#facts.tenant);
    return own.map((coverage) => coveredBy(coverage, window, this.begunMs(window)));
  }

  /**
   * Returns the new windows that the parts do not cover. They are counted back from the sealed time, which allows for
   * evaluations that lag behind the clock.
   */
  lackingAmong(windows: readonly Window[], sealedMs: number): readonly Window[] {
    return windows.filter((window) => {
      if (this.#facts.beginnings.of(window) === -Infinity) return false;
      const gaps = gapsIn({ fromMs: sealedMs - window.reachMs, toMs: sealedMs }, this.coveredOf(window));
      return gaps.fromMs < gaps.toMs;
    });
  }

  /**
   * Returns the time since which the series of a window have been recorded.
   *
   * @param stepsSinceMs returns the time since which a subquery's earlier steps are there too
   */
  recordedSince(window: Window, reader: Window | RuleReads, stepsSinceMs: (subquery: RuleReads) => number): number {
    const sinceOf = (source: RuleReads): number =>
      Math.min(this.begunMs(source), source.isSubquery ? stepsSinceMs(source) : Infinity);
    return Math.max(...this.#sourcesFor(reader, window.sources).map(sinceOf));
  }

  /** Returns the earliest step of a subquery that rollup can compute from the log, or ∞ if it has a long window. */
  computableSince(rule: RuleReads): number {
    const times = [...rule.selectors.values()].flatMap(({ windows, sources }) => {
      if (windows.length === 0) return sources.map((inlined) => this.computableSince(inlined));
      return windows.map((window) => {
        const sinceOf = (source: RuleReads): number =>
          source.isSubquery ? this.computableSince(source) : Math.max(this.#logStartOf(window), this.begunMs(source));
        const sinceMs =
          window.sources.length === 0 ? this.#logStartOf(window) : Math.max(...window.sources.map(sinceOf));
        return isLong(window) ? Infinity : sinceMs + window.reachMs;
      });
    });
    return Math.max(...times);
  }

  #logStartOf({ stage }: Window): number {
    return this.#facts.logStarts[stage] ?? -Infinity;
  }

  /** A rule that comes to record more series of a metric must not hold back the alerts that read it already. */
  #sourcesFor(reader: Window | RuleReads, sources: readonly RuleReads[]): readonly RuleReads[] {
    const earlier = sources.filter((source) => !this.#isAfter(source, reader));
    return earlier.length > 0 ? earlier : sources;
  }

  /** Whether one was added later than the other. Those that were added together begin at different ticks. */
  #isAfter(one: Window | RuleReads, other: Window | RuleReads): boolean {
    return this.begunMs(one) > this.begunMs(other) + ('intervalMs' in one ? one.intervalMs : 0) + LOOKBACK_MS;
  }

  #selected(rule: RuleReads, selector: Selector, judged: Judged): Selected {
    const { windows = [], sources = [] } = rule.selectors.get(selector) ?? {};
    const history = windows.find(({ stage }) => stage === 'history');
    const samples = this.#sourcesFor(rule, sources).map((source) => {
      // Inexact results stay in a window. An edit of a rule that was running does not hold back its readers that long.
      const isNew = this.begunMs(source) > -Infinity && !this.#isAfter(rule, source);
      const laterMs = history === undefined ? 0 : source.intervalMs + (isNew ? history.reachMs : 0);
      return weakest([this.#ofRule(source, judged)], laterMs);
    });
    const fromStream = windows.some(({ stage, leaf }) => stage === 'source' && leaf.isSent !== true);
    const wholeFromMs = (window: Window): number =>
      Math.max(this.#countsAsWholeFrom(window, rule, judged.rule), this.#facts.firstWaitOf?.(window) ?? -Infinity);
    return {
      wholeMs: Math.max(...windows.map(wholeFromMs)),
      samples: weakest(fromStream ? [EXACT, ...samples] : samples),
    };
  }

  #countsAsWholeFrom(window: Window, reader: RuleReads, judged: RuleReads): number {
    const { beginnings, isLogEnough = false } = this.#facts;
    if (beginnings.isOfFirstStart(window)) return isLogEnough ? -Infinity : this.#wholeFrom(window, reader);
    const mayBeYoung = window.leaf.isSent === true || (isLogEnough && this.#isEdited(window, reader, judged));
    return mayBeYoung && this.lackOf(window, reader) === undefined ? -Infinity : this.#wholeFrom(window, reader);
  }

  #ofRule(rule: RuleReads, judged: Judged): Certainty {
    const known = judged.known.get(rule);
    if (known !== undefined) return known;
    // A cycle of rules ends here.
    judged.known.set(rule, EXACT);
    const certainty = certaintyOf(rule.expression, (selector) => this.#selected(rule, selector, judged));
    judged.known.set(rule, certainty);
    return certainty;
  }

  /**
   * Whether a rule was running before it had this window, or before the rules that write into it.
   *
   * @param judged a rule that reads it. If that is the older one, all the windows are an edit to it.
   */
  #isEdited(window: Window, rule: RuleReads, judged: RuleReads): boolean {
    if (this.#isAfter(rule, judged) || (isLong(window) && this.#isAfter(window, rule))) return true;
    return window.sources.length > 0 && window.sources.every((source) => this.#isAfter(source, rule));
  }

  /** A store that fails is asked again at the next span. It may never answer, so the wait ends with the one after. */
  #awaitsStore(window: Window): boolean {
    const { hasStore, timeMs } = this.#facts;
    return hasStore === true && isLong(window) && timeMs < this.begunMs(window) + 2 * SPAN_MS;
  }

  #hasAllOfLog(window: Window): boolean {
    const { steps, timeMs } = this.#facts;
    const isComputable = (source: RuleReads): boolean => source.isSubquery && this.computableSince(source) < Infinity;
    const hasRecentSteps = (source: RuleReads): boolean =>
      steps?.has(source.key) === true || (isLong(window) && this.begunMs(source) + UNSEALED_MS <= timeMs);
    if (!window.sources.filter(isComputable).every(hasRecentSteps)) return false;
    if (!isLong(window)) return true;
    const recordedMs = this.recordedSince(window, window, (subquery) => this.computableSince(subquery));
    // Retention goes on while the log is read, so its oldest samples may never reach the parts.
    const fromMs = Math.max(this.#logStartOf(window), recordedMs) + LOOKBACK_MS;
    const covered = this.coveredOf(window).filter(({ atMs }) => atMs <= timeMs);
    const gaps = gapsIn({ fromMs, toMs: this.writtenSince(window) }, covered);
    return gaps.fromMs >= gaps.toMs;
  }

  /** Whether a window that has all of the log is short only because the installation is that young. */
  #hasAllEver({ sources }: Window): boolean {
    const { isLogWhole = false, hasStore = false } = this.#facts;
    const isComputed = (source: RuleReads): boolean => !source.isSubquery || this.computableSince(source) < Infinity;
    return isLogWhole && !hasStore && sources.every(isComputed);
  }

  /** Whether a window has all results of the rules that write into it, so that it is short only because those are new. */
  #hasAllOfItsRules(window: Window): boolean {
    const { steps, timeMs } = this.#facts;
    if (window.sources.length === 0) return false;
    const fromMs = Math.max(this.#firstResultOf(window.sources) + LOOKBACK_MS, timeMs - window.reachMs);
    const inMemoryMs = isLong(window) ? Math.max(fromMs, this.writtenSince(window)) : fromMs;
    const hasSteps = (subquery: RuleReads): boolean =>
      isLong(window)
        ? this.computableSince(subquery) < Infinity || this.begunMs(subquery) <= inMemoryMs
        : Math.min(this.begunMs(subquery), steps?.get(subquery.key) ?? Infinity) <= fromMs;
    const gaps = gapsIn({ fromMs, toMs: inMemoryMs }, isLong(window) ? this.coveredOf(window) : []);
    return gaps.fromMs >= gaps.toMs && window.sources.filter(({ isSubquery }) => isSubquery).every(hasSteps);
  }

  /** Returns when a Prometheus would have had the first result of some rules. Without any, those are sent series. */
  #firstResultOf(sources: readonly RuleReads[]): number {
    const firstOf = (rule: RuleReads): number =>
      rule.isSubquery
        ? Math.min(
            this.begunMs(rule),
            ...Array.from(rule.selectors.values(), (own) => this.#firstResultOf(own.sources)),
          )
        : this.begunMs(rule);
    return sources.length === 0 ? -Infinity : Math.min(...sources.map(firstOf));
  }

  /** It is −∞ for a window that no evaluation has found incomplete. */
  #wholeFrom(window: Window, rule: RuleReads): number {
    const begunMs = this.#facts.beginnings.of(isLong(window) ? window : rule) ?? this.#facts.timeMs;
    const recordedMs = this.recordedSince(window, rule, ({ key }) => this.#facts.steps?.get(key) ?? Infinity);
    const logStartMs = this.#logStartOf(window);
    // A log that begins after the rule did no longer tells what it had then.
    const wholeMs = isLong(window)
      ? wholeFrom(window, Math.max(recordedMs, this.writtenSince(window, begunMs)), this.coveredOf(window))
      : Math.max(recordedMs, logStartMs < begunMs ? logStartMs : -Infinity) + window.reachMs;
    return wholeMs > begunMs ? wholeMs : -Infinity;
  }
}
