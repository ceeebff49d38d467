// Tandem may do better than the plain way, but no answer of its store may be wrong where the plain way's is right.
import { Excuses } from '@tandem/testing';

import type { Span } from '../data/samples.ts';
import { describeDeviation, type Deviation, steadyErrorOf } from './steady-error.ts';

/** The result of an instant query, by the labels of each series. */
export type Vector = Readonly<Record<string, number>>;

/** A vector, or the error with which a store refused to evaluate the query. */
export type Answer = Vector | string;

/** What both stores answered about one moment. */
export interface Answers {
  readonly atMs: number;
  readonly tandem: Answer;
  readonly plain: Answer;
}

export interface Standard {
  /**
   * What the exporters show at a moment. It is read once an interval, so a series that comes and goes must last that
   * long and keep its value, and the others must not turn.
   */
  readonly truth: (atMs: number) => Vector;
  /** Two replicas see the same change up to this far apart. */
  readonly intervalMs: number;
  /** An answer is right if it was true at most this long ago. */
  readonly lagMs: number;
  /** The query extrapolates over this window, so a single answer may be off by the share that the lag has of it. */
  readonly windowMs?: number | undefined;
  /** How much longer Tandem's path may take than the plain one, at a moment. It must not follow Tandem's delay. */
  readonly slackMs: (atMs: number) => number;
  /**
   * A live answer can catch either store between two parts of a scrape. It therefore counts only if the series stays
   * wrong for the slack.
   */
  readonly isLive: boolean;
}

export interface WrongAnswer {
  readonly atMs: number;
  readonly series: string;
  readonly kind: 'fails' | 'lacks a series' | 'has a series too many' | 'has another value' | 'is steadily off';
  readonly detail: string;
}

export interface Comparison {
  readonly asked: number;
  /** The answers in which the plain way had a series right for long enough to hold Tandem to it. */
  readonly binding: number;
  readonly wrongInPlain: number;
  readonly wrongInTandem: number;
  /** The series that only Tandem had wrong. */
  readonly worse: readonly WrongAnswer[];
  readonly excuses: Excuses;
}

type Fault = Omit<WrongAnswer, 'atMs'>;

/** Sums differ by this share with the order of their terms. */
const ROUNDING = 1e-9;
/** An exporter reads its values a little after the scrape's timestamp. */
const SCRAPE_MS = 1000;
/** A `rate(…[20s])` may be neither 15% off for 20 s, nor 2.5% off for 40 s. */
const STEADY_LIMITS = [
  { windows: 1, share: 0.15 },
  { windows: 2, share: 0.025 },
];

/**
 * Compares the answers to one query, which must be in the order of time. Each series is judged by itself, so one that
 * is wrong in both stores hides no other. Tandem may follow another replica than the plain way, and is therefore held
 * to a series only if the plain way has it right for an interval before and after.
 */
export function compareAnswers(all: readonly Answers[], standard: Standard): Comparison {
  const { intervalMs, slackMs, isLive } = standard;
  const plainFaults = all.map(({ atMs, plain }) => faultsOf(plain, atMs, 0, standard));
  const excuses = new Excuses();
  const tandemFaults = all.map(({ atMs, tandem }) => {
    const withoutSlack = faultsOf(tandem, atMs, 0, standard);
    const faults = withoutSlack.length === 0 ? [] : faultsOf(tandem, atMs, slackMs(atMs), standard);
    excuses.add('an answer that is late within the slack', withoutSlack.length - faults.length);
    return faults;
  });
  const worse: WrongAnswer[] = [];
  let binding = 0;
  for (const [at, { atMs, plain }] of all.entries()) {
    const slack = slackMs(atMs);
    const near = indexesAround(all, at, { fromMs: atMs - intervalMs - slack, toMs: atMs + intervalMs + slack });
    const theirs = near.flatMap((index) => plainFaults[index] ?? []);
    const binds = (series: string): boolean => !theirs.some((each) => each.kind === 'fails' || each.series === series);
    if (typeof plain !== 'string' && Object.keys(plain).some(binds)) binding++;
    // The series must be wrong up to the first answer that is later than the slack.
    const lastAt = isLive ? (indexesAround(all, at, { fromMs: atMs, toMs: atMs + slack }).at(-1) ?? at) + 1 : at;
    const stays = ({ series }: Fault): boolean =>
      lastAt < all.length &&
      tandemFaults.slice(at, lastAt + 1).every((faults) => faults.some((each) => each.series === series));
    // That the plain way has a wrong value is no reason to have none for all that time.
    const isAbsent = ({ series }: Fault): boolean =>
      near.every((index) => lacks(tandemFaults[index] ?? [], series)) && !lacks(theirs, series);
    for (const fault of tandemFaults[at] ?? []) {
      const isWorse = fault.kind === 'fails' ? theirs.length === 0 : binds(fault.series) || isAbsent(fault);
      if (!isWorse) excuses.add(`an answer that ${fault.kind} while the plain way is wrong too`);
      else if (!stays(fault)) excuses.add('a live answer that is wrong for less than the slack');
      else worse.push({ ...fault, atMs });
    }
  }
  worse.push(...steadyErrorsOf(all, standard));
  const wrongInPlain = plainFaults.filter((faults) => faults.length > 0).length;
  const wrongInTandem = tandemFaults.filter((faults) => faults.length > 0).length;
  return { asked: all.length, binding, wrongInPlain, wrongInTandem, worse, excuses };
}

function lacks(faults: readonly Fault[], series: string): boolean {
  return faults.some((each) => each.kind === 'fails' || (each.kind === 'lacks a series' && each.series === series));
}

function steadyErrorsOf(all: readonly Answers[], { truth, windowMs }: Standard): WrongAnswer[] {
  const [first] = all;
  const last = all.at(-1);
  if (windowMs === undefined || first === undefined || last === undefined || first === last) return [];
  const answersPerWindow = (windowMs * (all.length - 1)) / (last.atMs - first.atMs);
  return Object.keys(truth(last.atMs)).flatMap((series): WrongAnswer[] => {
    const deviations = all.flatMap((answers) => deviationOf(answers, series, truth) ?? []);
    const [error] = STEADY_LIMITS.flatMap(
      ({ windows, share }) => steadyErrorOf(deviations, { share, answers: windows * answersPerWindow }) ?? [],
    );
    if (error === undefined) return [];
    return [{ atMs: error.atMs, series, kind: 'is steadily off', detail: `it is ${describeDeviation(error)}` }];
  });
}

/** Measures how far Tandem's value lies outside the range from the truth to the plain way's value. */
function deviationOf(
  { atMs, tandem, plain }: Answers,
  series: string,
  truth: Standard['truth'],
): Deviation | undefined {
  if (typeof tandem === 'string' || typeof plain === 'string') return undefined;
  const ours = tandem[series];
  const theirs = plain[series];
  const right = truth(atMs)[series];
  if (ours === undefined || theirs === undefined || right === undefined) return undefined;
  const above = Math.max(0, ours - Math.max(right, theirs));
  const below = Math.max(0, Math.min(right, theirs) - ours);
  return { atMs, share: (above - below) / Math.abs(right) };
}

function indexesAround(all: readonly Answers[], at: number, { fromMs, toMs }: Span): number[] {
  let first = at;
  while ((all[first - 1]?.atMs ?? -Infinity) >= fromMs) first--;
  let last = at;
  while ((all[last + 1]?.atMs ?? Infinity) <= toMs) last++;
  return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
}

function faultsOf(answer: Answer, atMs: number, slackMs: number, standard: Standard): Fault[] {
  if (typeof answer === 'string') return [{ series: '', kind: 'fails', detail: answer }];
  const { truth, intervalMs, windowMs } = standard;
  const lagMs = standard.lagMs + slackMs;
  const spanMs = lagMs + SCRAPE_MS + slackMs;
  const steps = Math.ceil(spanMs / intervalMs);
  const truths = Array.from({ length: steps + 1 }, (_, step) => truth(atMs - lagMs + (spanMs * step) / steps));
  const tolerance = windowMs === undefined ? 0 : lagMs / windowMs;
  const faults: Fault[] = [];
  for (const series of Object.keys(truths[0] ?? {})) {
    if (series in answer || !truths.every((each) => series in each)) continue;
    faults.push({ series, kind: 'lacks a series', detail: 'it is missing' });
  }
  for (const [series, value] of Object.entries(answer)) {
    const values = truths.flatMap((each) => each[series] ?? []);
    if (values.length === 0) {
      faults.push({ series, kind: 'has a series too many', detail: `it is ${value}` });
      continue;
    }
    // A slow scrape has a value from up to an interval after its timestamp.
    const later = truth(atMs + intervalMs)[series];
    if (later !== undefined) values.push(later);
    const low = Math.min(...values);
    const high = Math.max(...values);
    const margin = Math.max(tolerance * Math.abs(high), ROUNDING);
    if (value >= low - margin && value <= high + margin) continue;
    const right = low === high ? String(low) : `${low} to ${high}`;
    faults.push({ series, kind: 'has another value', detail: `it is ${value}, not ${right}` });
  }
  return faults;
}
