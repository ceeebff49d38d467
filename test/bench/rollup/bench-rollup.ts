import { loadavg } from 'node:os';

import { describeEnvironment } from '../measure/environment.ts';
import { type Pace, type RollupResult, type RollupSize } from './result.ts';
import { METRICS, MOST_RULES, rulesOf, type RuleTimes } from './rules.ts';
import { runPeers } from './run-peers.ts';
import { runTandem, type TandemRun } from './run-tandem.ts';
import { Scrapes } from './scrapes.ts';

export interface RollupBenchOptions {
  readonly series: readonly number[];
  readonly before?: readonly RollupSize[];
  readonly report: (line: string) => void;
}

const PACE: Pace = { scrapeMs: 15_000, intervalMs: 60_000, rangeMs: 300_000 };
/** Above this many series the pace is halved, because two cores cannot keep up. */
const MOST_AT_PACE = 500_000;
const SLOW_PACE: Pace = { scrapeMs: 30_000, intervalMs: 120_000, rangeMs: 600_000 };
/** The run without rules gives the baseline cost of reading and storing the samples. */
const RULES = [0, 1, 10, MOST_RULES];
/** On two cores the peers keep up in real time with this many selected series, summed over all rules. */
const MOST_SELECTED = 2_000_000;
/** The number of intervals measured for each rule count. */
const PEER_INTERVALS = 1;
const TANDEM_INTERVALS = 6;

/**
 * Benchmarks `tandem rollup` against vmagent's stream aggregation and Prometheus' recording rules. Earlier results for
 * other series counts are kept.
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
