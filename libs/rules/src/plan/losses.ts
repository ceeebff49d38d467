// Which evaluations of a rule depend on samples that the log has lost (rollup's SPEC.md, "Lost samples").
import type { Selector } from '@tandem/promql/syntax';

import { UNSEALED_MS } from '../parts/spans.ts';
import type { PlannedGroup, PlannedRule } from './planned-group.ts';
import { isLong, type RuleReads, type SelectorReads } from './rule-reads.ts';
import { LOOKBACK_MS, rangeReadBy } from './series-program.ts';

/** After a loss, every series that still exists is taken to have a sample within this time. */
export const RETURN_MS = 60_000;

/** A time whose samples may be missing from the log. Times are Unix ms. */
export interface LostTime {
  /** All samples up to this time are there. */
  readonly fromMs: number;
  /** The newest sample before the loss. */
  readonly lastMs: number;
  /** All later samples are there. */
  readonly toMs: number;
  /** When rules lost the samples, if they had them in memory for longer than the log did. */
  readonly noticedMs?: number | undefined;
  /** It is set if the stream is whole, and only the results of rules or the parts of long windows are missing. */
  readonly only?: 'history' | 'parts';
}

/** What a rule lacks at an evaluation. */
export interface Lack {
  /** `samples` until the series have returned, and then `past` until no window reaches into the loss. */
  readonly of: 'samples' | 'past';
  readonly lost: LostTime;
  /** The time from which it lacks nothing, Unix ms. */
  readonly untilMs: number;
}

/** For how long a rule depends on a loss: after its end, and after the last sample before it. */
interface Reach {
  readonly afterEndMs: number;
  readonly afterLastMs: number;
}

const NO_REACH: Reach = { afterEndMs: -Infinity, afterLastMs: -Infinity };
const OWN_TIME: Reach = { ...NO_REACH, afterEndMs: 0 };
const PRESENCE: Reach = { ...NO_REACH, afterEndMs: RETURN_MS };
/** A sample from before the loss would stand in for the lost ones, or outlive a lost stale marker. */
const INSTANT: Reach = { afterEndMs: RETURN_MS, afterLastMs: LOOKBACK_MS };

const reaches = {
  stream: new WeakMap<RuleReads, Reach>(),
  history: new WeakMap<RuleReads, Reach>(),
  parts: new WeakMap<RuleReads, Reach>(),
};

/** Returns the least time that covers some others. */
export function spanning(all: readonly LostTime[]): LostTime {
  const noticed = all.flatMap(({ noticedMs }) => noticedMs ?? []);
  return {
    fromMs: Math.min(...all.map(({ fromMs }) => fromMs)),
    lastMs: Math.max(...all.map(({ lastMs }) => lastMs)),
    toMs: Math.max(...all.map(({ toMs }) => toMs)),
    ...(noticed.length > 0 && { noticedMs: Math.max(...noticed) }),
  };
}

/** Returns what a rule or subquery lacks at a time, if anything. */
export function lackOf(group: PlannedGroup, rule: PlannedRule, lost: LostTime, timeMs: number): Lack | undefined {
  const { afterEndMs, afterLastMs } = reachOfRule(group, rule, lost);
  const reachedMs = Math.max(lost.toMs + afterEndMs, lost.lastMs + afterLastMs);
  // No rule waits for longer than an hour. Then it is computed from the samples that there are.
  // A stream aggregation loses only the intervals that the loss touches.
  const endMs = lost.only === 'parts' ? (lost.noticedMs ?? lost.toMs) : Math.max(lost.toMs, lost.lastMs);
  const untilMs = rule.reads === undefined ? reachedMs : Math.min(reachedMs, endMs + UNSEALED_MS);
  if (timeMs <= lost.fromMs || timeMs >= untilMs) return undefined;
  // If a window merely begins late, no sample from before the loss stands in for a series that has yet to return.
  const returnMs = lost.noticedMs !== undefined && lost.lastMs === 0 ? 0 : RETURN_MS;
  return { of: timeMs < lost.toMs + returnMs ? 'samples' : 'past', lost, untilMs };
}

/** Returns the evaluation from which a selector lacks no sample, Unix ms. */
export function wholeAfter(lost: LostTime, selector: Selector, reads: SelectorReads): number {
  return lost.toMs + reachOfSelector(selector, reads, lost).afterEndMs;
}

function reachOfRule({ group }: PlannedGroup, { reads }: PlannedRule, lost: LostTime): Reach {
  if (lost.only !== undefined) return reads === undefined ? NO_REACH : reachOf(reads, lost);
  // An aggregation reads the samples of its interval, and the one before them.
  if (reads === undefined) return later(INSTANT, group.intervalMs);
  // Even a constant runs only for the clusters that have samples.
  return longest([reachOf(reads, lost), group.perCluster === undefined ? NO_REACH : PRESENCE]);
}

function reachOf(rule: RuleReads, lost: LostTime): Reach {
  const cache = reaches[lost.only ?? 'stream'];
  const known = cache.get(rule);
  if (known !== undefined) return known;
  // A cycle of rules ends here.
  cache.set(rule, NO_REACH);
  const reach = longest(Array.from(rule.selectors, ([selector, reads]) => reachOfSelector(selector, reads, lost)));
  cache.set(rule, reach);
  return reach;
}

function reachOfSelector(selector: Selector, { windows, sources }: SelectorReads, lost: LostTime): Reach {
  const { offsetMs = 0 } = selector;
  const rangeMs = rangeReadBy(selector);
  const ofSources = longest(sources.map((source) => reachOf(source, lost)));
  const ofWindows = windows.map((window) => {
    // A window of days must not be without results for as long.
    const spanMs = Math.min((rangeMs ?? LOOKBACK_MS) + offsetMs, isLong(window) ? UNSEALED_MS : Infinity);
    // Without its parts, though, it lacks nearly all of its samples.
    if (lost.only === 'parts') {
      const own = isLong(window) ? later(OWN_TIME, (rangeMs ?? LOOKBACK_MS) + offsetMs) : NO_REACH;
      return longest([own, later(ofSources, spanMs)]);
    }
    if (lost.only === 'history')
      return window.stage === 'history' ? later(longest([OWN_TIME, ofSources]), spanMs) : NO_REACH;
    // The history also has the alerts, which are no sources.
    if (window.stage === 'history') return later(sources.length === 0 ? PRESENCE : ofSources, spanMs);
    return rangeMs === undefined && !isLong(window) ? later(INSTANT, offsetMs) : { ...NO_REACH, afterEndMs: spanMs };
  });
  return longest([ofSources, ...ofWindows]);
}

function later({ afterEndMs, afterLastMs }: Reach, byMs: number): Reach {
  return { afterEndMs: afterEndMs + byMs, afterLastMs: afterLastMs + byMs };
}

function longest(all: readonly Reach[]): Reach {
  return {
    afterEndMs: Math.max(...all.map(({ afterEndMs }) => afterEndMs)),
    afterLastMs: Math.max(...all.map(({ afterLastMs }) => afterLastMs)),
  };
}
