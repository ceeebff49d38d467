import { loadavg } from 'node:os';

import { describeEnvironment } from '../measure/environment.ts';
import { type Pace, type RollupResult, type RollupSize } from './result.ts';
import { METRICS, MOST_RULES, rulesOf, type RuleTimes } from './rules.ts';
import { runPeers } from './run-peers.ts';
import { runTandem, type TandemRun } from './run-tandem.ts';
import { Scrapes } from './scrapes.ts';

/** What to measure. */
export interface RollupBenchOptions {
  /** Numbers of series, one after the other. */
  readonly series: readonly number[];
  readonly before?: readonly RollupSize[];
  /** Told what happens, a line at a time. */
  readonly report: (line: string) => void;
}

const PACE: Pace = { scrapeMs: 15_000, intervalMs: 60_000, rangeMs: 300_000 };
/** For more series than these everything takes twice as long: they are more than two cores do in a minute. */
const MOST_AT_PACE = 500_000;
const SLOW_PACE: Pace = { scrapeMs: 30_000, intervalMs: 120_000, rangeMs: 600_000 };
/** None first: what reading the samples costs, and holding them where that is done anyway. */
const RULES = [0, 1, 10, MOST_RULES];
/** What rules select, all together, of which two cores keep pace with the clock; Tandem goes at its own. */
const MOST_SELECTED = 2_000_000;
/** Measured with each number of rules: by the clock, and as fast as it goes. */
const PEER_INTERVALS = 1;
const TANDEM_INTERVALS = 6;

/**
 * Measures what recording rules cost: `tandem rollup` beside vmagent's stream aggregation and Prometheus' own evaluation.
 * Other numbers of series that were measured before stay in the result.
 */
export async function benchRollup({ series, before = [], report }: RollupBenchOptions): Promise<RollupResult> {
  const sizes: RollupSize[] = [];
  let versions: RollupResult['versions'] = { prometheus: '', vmagent: '' };
  for (const count of series) {
    report(`${count} series`);
    const [loadBefore = 0] = loadavg();
    const pace = count > MOST_AT_PACE ? SLOW_PACE : PACE;
    const shape = { series: count, scrapeMs: pace.scrapeMs };
    const scrapes = new Scrapes('v1', shape);
    const rules = RULES.filter((each) => (each * count) / METRICS.length <= MOST_SELECTED);
    const peers = await runPeers({ scrapes, times: pace, rules, intervals: PEER_INTERVALS, report });
    versions = peers.versions;
    const tandem = [
      ...(await runAll(scrapes, pace, report)),
      ...(await runAll(new Scrapes('v2', shape), pace, report)),
    ];
    sizes.push({ series: count, pace, loadBefore, seriesOfRule: count / METRICS.length, tandem, peers: peers.runs });
  }
  return {
    benchmark: 'rollup',
    environment: { ...(await describeEnvironment()), pinned: false },
    settings: { peerIntervals: PEER_INTERVALS, tandemIntervals: TANDEM_INTERVALS },
    versions,
    sizes: [...before.filter((size) => !series.includes(size.series)), ...sizes].toSorted(
      (a, b) => a.series - b.series,
    ),
  };
}

async function runAll(
  scrapes: Scrapes,
  times: RuleTimes,
  report: RollupBenchOptions['report'],
): Promise<readonly TandemRun[]> {
  const work = { scrapes, times, intervals: TANDEM_INTERVALS };
  const runs: TandemRun[] = [];
  for (const count of RULES) {
    const run = await runTandem(work, rulesOf(count, times));
    runs.push(run);
    const perMillion = ((run.cpuSeconds / run.samples) * 1e6).toFixed(3);
    report(`tandem, ${scrapes.protocol}, ${count} rules: ${perMillion} CPU s a million samples`);
  }
  return runs;
}
