import { Excuses } from '@tandem/testing';

import type { Span } from '../../../harness/data/samples.ts';
import { describeDeviation, type Deviation, steadyErrorOf } from '../../../harness/judge/steady-error.ts';
import type { Answers } from './ask.ts';
import type { View } from './questions.ts';
import type { Asked, Run } from './run.ts';

/** Sums of floats differ by this share with the order of their terms. */
const ROUNDING = 1e-9;
const SAVINGS_TOLERANCE = 0.05;
/** A gauge has a removed pod until its stale marker comes. The raw store does too, but afterwards it is dated back. */
export const GAUGE_TOLERANCE = 0.04;
/** Whatever a single answer may be, a series must not be off by this share for most of a run. */
const STEADY_TOLERANCE = 0.03;
/** Fewer answers than these show no steady error. */
const STEADY_ANSWERS = 20;

/** How far a single answer may be off. In a view without a tolerance, it must only be there, and match the replay. */
export type Tolerances = Partial<Record<View, number>>;

export interface AggregatesOutcome {
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

/** The largest difference between two stores, as a share of the true value. */
export interface Worst {
  /** It is infinite if only one store has the series. */
  readonly error: number;
  readonly where: string;
}

/** Returns `undefined` if neither store has an answer in the span. */
export function worstOf(truth: Answers, other: Answers, { fromMs, toMs }: Span): Worst | undefined {
  let worst: Worst | undefined;
  const times = Object.keys({ ...truth, ...other }).map(Number);
  for (const timeMs of times.filter((each) => each > fromMs && each <= toMs)) {
    for (const series of Object.keys({ ...truth[timeMs], ...other[timeMs] })) {
      const expected = truth[timeMs]?.[series];
      const actual = other[timeMs]?.[series];
      const share = Object.is(actual, expected) ? 0 : Math.abs((actual ?? NaN) / (expected ?? NaN) - 1);
      const error = Number.isNaN(share) ? Infinity : share;
      if (worst !== undefined && error <= worst.error) continue;
      const seconds = Math.round((timeMs - fromMs) / 1000);
      worst = { error, where: `${series} is ${actual ?? 'missing'} for ${expected ?? 'nothing'} after ${seconds} s` };
    }
  }
  return worst;
}

/** Returns what breaks the promise. */
export function judgeAggregates(run: Run, tolerances: Tolerances): AggregatesOutcome {
  const findings: string[] = [];
  const excuses = new Excuses();
  for (const asked of run.asked) {
    const { question, raw, reduced, replayed } = asked;
    const { text, view, topic } = question;
    const tolerance = Math.max(tolerances[view] ?? Number.MAX_VALUE, topic === 'gauge' ? GAUGE_TOLERANCE : 0);
    const live = reduced['Tandem'] ?? {};
    if (Object.keys(raw).length === 0) findings.push(`the raw store has no answer to ${text}`);
    for (const phase of run.phases) {
      const worst = worstOf(raw, live, phase);
      if (worst !== undefined && worst.error > tolerance) findings.push(`${phase.name}: ${text}: ${worst.where}`);
      const again = worstOf(live, replayed, phase);
      if (again !== undefined && again.error > ROUNDING)
        findings.push(`replay of ${phase.name}: ${text}: ${again.where}`);
    }
    for (const [series, deviations] of deviationsOf(asked)) {
      const answers = Math.max(STEADY_ANSWERS, deviations.length);
      const steady = view in tolerances ? steadyErrorOf(deviations, { share: STEADY_TOLERANCE, answers }) : undefined;
      if (steady !== undefined) findings.push(`${text}: ${series} is steadily ${describeDeviation(steady)}`);
      const rough = deviations.filter(
        ({ share }) => Math.abs(share) > STEADY_TOLERANCE && Math.abs(share) <= tolerance,
      );
      excuses.add(`a single answer over ${100 * STEADY_TOLERANCE}% off in the view "${view}"`, rough.length);
    }
  }
  const { rawInReduced, rawInReplayed } = run.series;
  if (rawInReduced > 0) findings.push(`the reduced store got ${rawInReduced} raw series`);
  if (rawInReplayed > 0) findings.push(`the replay sent ${rawInReplayed} raw series`);
  const { announced, actual } = run.saved;
  if (Math.abs(announced - actual) > SAVINGS_TOLERANCE * actual)
    findings.push(`tandem savings announced ${announced} fewer series, but the store has ${actual} fewer`);
  if (run.rejects.length > 0) findings.push(`rejects has ${JSON.stringify(run.rejects)}`);
  if (run.misfits > 0) findings.push(`Tandem sends ${run.misfits} metrics raw`);
  return { findings, excuses };
}

/** Returns by series how far Tandem's reduced store is from the raw one, where both have an answer. */
function deviationsOf({ raw, reduced }: Asked): ReadonlyMap<string, readonly Deviation[]> {
  const bySeries = new Map<string, Deviation[]>();
  for (const [time, vector] of Object.entries(raw)) {
    const atMs = Number(time);
    for (const [series, expected] of Object.entries(vector)) {
      const actual = reduced['Tandem']?.[atMs]?.[series];
      if (actual === undefined) continue;
      const own = bySeries.get(series) ?? [];
      bySeries.set(series, own);
      own.push({ atMs, share: actual / expected - 1 });
    }
  }
  return bySeries;
}
