import { describe, expect, test } from '@jest/globals';
import { SeriesTable } from '@tandem/prometheus/series';

import { Comparison, type Verdict } from '../../src/merge/decide/comparison.ts';
import { OutputView } from '../../src/merge/output-view.ts';
import { Part } from '../../src/merge/sent/part.ts';
import { Piece } from '../../src/merge/sent/piece.ts';
import { EmittedTargets } from '../../src/output/emitted-targets.ts';
import { Sources } from '../../src/output/sources.ts';
import { decodedScrape, listed } from './listed.ts';
import { USUAL_SITUATION } from './situation.ts';

const INTERVAL_MS = 15_000;
const LAST_MS = 100_000;

/** A series in the last three scrapes of each replica. Its cohort moves from a to b, which has been elected. */
interface Copies {
  readonly a: readonly number[];
  readonly b: readonly number[];
}

const AHEAD: Copies = { a: [100, 110, 120], b: [105, 115, 125] };
const BEHIND: Copies = { a: [100, 110, 120], b: [95, 105, 115] };
const APART: Copies = { a: [100, 110, 120], b: [900, 910, 920] };
const STILL: Copies = { a: [7, 7, 7], b: [7, 7, 7] };
const RARE: Copies = { a: [7, 7, 8], b: [7, 7, 7] };

interface Cohort {
  /** The series whose type or name shows a counter, and the others. */
  readonly declared?: readonly Copies[];
  readonly untyped?: readonly Copies[];
  /** The time from a's last scrape to b's, and from b's timestamps to their arrival. */
  readonly laterMs?: number;
  readonly lagMs?: number;
}

/** The output has the last scrape of a. */
function viewAt(nowMs: number, series: readonly Copies[]): OutputView {
  const table = new SeriesTable();
  for (const [row, { a }] of series.entries()) table.record(table.rowOf(row, 0), LAST_MS, a.at(-1) ?? NaN, false);
  const times = { nowMs, clockMs: nowMs, slowestMs: nowMs, electedFromMs: LAST_MS, electedAtMs: LAST_MS };
  const situation = { ...USUAL_SITUATION, ...times, elected: 'b', replicas: [] };
  return new OutputView(new EmittedTargets(table), new Sources(), situation);
}

function partsOf(replica: 'a' | 'b', series: readonly Copies[], lastMs: number, lagMs: number): readonly Part[] {
  const table = new SeriesTable();
  return [lastMs - 2 * INTERVAL_MS, lastMs - INTERVAL_MS, lastMs].map((timeMs, scrape) => {
    const values = series.map((copies) => copies[replica][scrape] ?? NaN);
    const sent = listed(replica, timeMs + lagMs, series.length);
    return new Part(
      new Piece(
        { sent, key: 0, runs: [{ from: 0, count: series.length, timestampMs: timeMs }], bytes: 0 },
        decodedScrape(sent, timeMs, values, table),
      ),
    );
  });
}

function verdictOf({ declared = [], untyped = [], laterMs = 8000, lagMs = 10_000 }: Cohort): Verdict {
  const series = [...declared, ...untyped];
  const timeMs = LAST_MS + laterMs;
  const comparison = new Comparison({
    view: viewAt(timeMs + lagMs, series),
    emitted: {
      source: 'a',
      epoch: 1,
      lastMs: LAST_MS,
      seenMs: LAST_MS,
      intervalMs: INTERVAL_MS,
      isRunning: true,
      isSteady: true,
      series: series.length,
    },
    choice: {
      replica: 'b',
      reason: 'elected',
      scrape: {
        kind: 'data',
        timeMs,
        arrivedMs: timeMs + lagMs,
        samples: series.length,
        markers: 0,
        isBacklog: false,
      },
    },
    parts: [...partsOf('a', series, LAST_MS, 0), ...partsOf('b', series, timeMs, lagMs)],
  });
  return comparison.verdict((_sent, position) => position < declared.length);
}

describe('the scrape to which a cohort moves', () => {
  test.each<[string, Cohort]>([
    ['most of its counters would fall', { declared: [BEHIND, BEHIND, AHEAD] }],
    ['the only counter that has changed would fall', { declared: [RARE, STILL, STILL] }],
    ['a declared counter would fall, however many guessed ones rise', { declared: [BEHIND], untyped: [AHEAD, AHEAD] }],
    ['a guessed counter would fall and none is declared', { untyped: [BEHIND] }],
    ['a guessed counter would fall and no declared one has changed', { declared: [STILL], untyped: [BEHIND] }],
    ['it is from before a reset that the source has shown', { declared: [{ a: [900, 910, 2], b: [895, 905, 915] }] }],
    [
      'a guessed counter would fall within what the arrivals show of the clocks',
      { untyped: [BEHIND], laterMs: 15_000 },
    ],
    ['a declared counter would fall within a minute', { declared: [BEHIND], laterMs: 60_000 }],
  ])('is left out if %s', (_name, cohort) => {
    expect(verdictOf(cohort)).toBe('behind');
  });

  test.each<[string, Cohort]>([
    ['only half of its counters would fall', { declared: [BEHIND, AHEAD] }],
    ['a declared counter rises, however many guessed ones fall', { declared: [AHEAD], untyped: [BEHIND, BEHIND] }],
    ['what falls has risen too rarely to be guessed a counter', { untyped: [RARE] }],
    ['what falls is a gauge with the name of a counter', { declared: [{ a: [30, 20, 10], b: [25, 15, 5] }] }],
    ['it is the first to show a reset', { declared: [{ a: [900, 910, 920], b: [905, 915, 2] }] }],
    ['a guessed counter falls later than the clocks can differ', { untyped: [BEHIND], laterMs: 15_001 }],
    ['it is over a minute later, whatever the lag', { declared: [BEHIND], laterMs: 60_001, lagMs: 120_000 }],
  ])('is emitted if %s', (_name, cohort) => {
    expect(verdictOf(cohort)).toBe('same');
  });

  test.each<[number, Verdict]>([
    [8, 'differs'],
    [10, 'same'],
  ])('with one counter far apart and %i near gets the verdict %s', (near, verdict) => {
    expect(verdictOf({ declared: [APART, ...Array.from({ length: near }, () => AHEAD)] })).toBe(verdict);
  });
});
