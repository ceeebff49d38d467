// Which evaluations of a rule depend on samples that the log has lost (rollup's SPEC.md, "Lost samples").
import type { Selector } from '@tandem/promql/syntax';

import { UNSEALED_MS } from '../parts/spans.ts';
import type { PlannedGroup, PlannedRule } from './planned-group.ts';
import { isLong, type RuleReads, type SelectorReads } from './rule-reads.ts';
import { LOOKBACK_MS } from './series-program.ts';

/** After a loss, every series that still exists is taken to have a sample within this time. */
const RETURN_MS = 60_000;

/** A time whose samples may be missing from the log. Times are Unix ms. */
export interface LostTime {
  /** All samples up to this time are there. */
  readonly fromMs: number;
  /** The newest sample before the loss. */
  readonly lastMs: number;
  /** All later samples are there. */
  readonly toMs: number;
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
const PRESENCE: Reach = { ...NO_REACH, afterEndMs: RETURN_MS };
/** A sample from before the loss would stand in for the lost ones, or outlive a lost stale marker. */
const INSTANT: Reach = { afterEndMs: RETURN_MS, afterLastMs: LOOKBACK_MS };

const reaches = new WeakMap<RuleReads, Reach>();

/** Returns the least time that covers some others. */
export function spanning(all: readonly LostTime[]): LostTime {
  return {
    fromMs: Math.min(...all.map(({ fromMs }) => fromMs)),
    lastMs: Math.max(...all.map(({ lastMs }) => lastMs)),
    toMs: Math.max(...all.map(({ toMs }) => toMs)),
  };
}

/** Returns what a rule or subquery lacks at a time, if anything. */
export function lackOf(group: PlannedGroup, rule: PlannedRule, lost: LostTime, timeMs: number): Lack | undefined {
  const { afterEndMs, afterLastMs } = reachOfRule(group, rule);
  const untilMs = Math.max(lost.toMs + afterEndMs, lost.lastMs + afterLastMs);
  if (timeMs <= lost.fromMs || timeMs >= untilMs) return undefined;
  return { of: timeMs < lost.toMs + RETURN_MS ? 'samples' : 'past', lost, untilMs };
}

function reachOfRule({ group }: PlannedGroup, { reads }: PlannedRule): Reach {
  // An aggregation reads the samples of its interval, and the one before them.
  if (reads === undefined) return later(INSTANT, group.intervalMs);
  // Even a constant runs only for the clusters that have samples.
  return longest([reachOf(reads), group.perCluster === undefined ? NO_REACH : PRESENCE]);
}

function reachOf(rule: RuleReads): Reach {
  const known = reaches.get(rule);
  if (known !== undefined) return known;
  // A cycle of rules ends here.
  reaches.set(rule, NO_REACH);
  const reach = longest(Array.from(rule.selectors, ([selector, reads]) => reachOfSelector(selector, reads)));
  reaches.set(rule, reach);
  return reach;
}

function reachOfSelector({ rangeMs, offsetMs = 0 }: Selector, { windows, sources }: SelectorReads): Reach {
  const ofSources = longest(sources.map(reachOf));
  const ofWindows = windows.map((window) => {
    // A window of days must not be without results for as long.
    const spanMs = Math.min((rangeMs ?? LOOKBACK_MS) + offsetMs, isLong(window) ? UNSEALED_MS : Infinity);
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
