// Tandem may do better than the plain way, but no answer of its store may be wrong where the plain way's is right.
import type { Span } from '../data/samples.ts';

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
  /** The query extrapolates over this window, so it may be off by the share that the lag has of it. */
  readonly windowMs?: number | undefined;
  /** How much longer Tandem's path may take than the plain one, at a moment. */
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
  readonly kind: 'fails' | 'lacks a series' | 'has a series too many' | 'has another value';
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
}

type Fault = Omit<WrongAnswer, 'atMs'>;

/** Sums differ by this share with the order of their terms. */
const ROUNDING = 1e-9;
/** An exporter reads its values a little after the scrape's timestamp. */
const SCRAPE_MS = 1000;

/**
 * Compares the answers to one query, which must be in the order of time. Each series is judged by itself, so one that
 * is wrong in both stores hides no other. Tandem may follow another replica than the plain way, and is therefore held
 * to a series only if the plain way has it right for an interval before and after.
 */
export function compareAnswers(all: readonly Answers[], standard: Standard): Comparison {
  const { intervalMs, slackMs, isLive } = standard;
  const plainFaults = all.map(({ atMs, plain }) => faultsOf(plain, atMs, 0, standard));
  const tandemFaults = all.map(({ atMs, tandem }) => faultsOf(tandem, atMs, slackMs(atMs), standard));
  const worse: WrongAnswer[] = [];
  let binding = 0;
  for (const [at, { atMs, plain }] of all.entries()) {
    const slack = slackMs(atMs);
    const near = indexesAround(all, at, { fromMs: atMs - intervalMs - slack, toMs: atMs + intervalMs + slack });
    const excuses = near.flatMap((index) => plainFaults[index] ?? []);
    const binds = (series: string): boolean => !excuses.some((each) => each.kind === 'fails' || each.series === series);
    if (typeof plain !== 'string' && Object.keys(plain).some(binds)) binding++;
    // The series must be wrong up to the first answer that is later than the slack.
    const lastAt = isLive ? (indexesAround(all, at, { fromMs: atMs, toMs: atMs + slack }).at(-1) ?? at) + 1 : at;
    const stays = ({ series }: Fault): boolean =>
      lastAt < all.length &&
      tandemFaults.slice(at, lastAt + 1).every((faults) => faults.some((each) => each.series === series));
    for (const fault of tandemFaults[at]?.filter(stays) ?? []) {
      const isWorse = fault.kind === 'fails' ? excuses.length === 0 : binds(fault.series);
      if (isWorse) worse.push({ ...fault, atMs });
    }
  }
  const wrongInPlain = plainFaults.filter((faults) => faults.length > 0).length;
  const wrongInTandem = tandemFaults.filter((faults) => faults.length > 0).length;
  return { asked: all.length, binding, wrongInPlain, wrongInTandem, worse };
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
  // With such a lag, the window need not have two samples.
  const mayBeEmpty = windowMs !== undefined && lagMs + intervalMs >= windowMs;
  for (const series of mayBeEmpty ? [] : Object.keys(truths[0] ?? {})) {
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
