import { launchOracle, record, write, writeBack } from '@tandem/rules/test/prometheus/oracle';
import {
  compare,
  type Comparison,
  type Group,
  type Recording,
  type Rule,
  STRICT,
  toLabels,
} from '@tandem/rules/test/prometheus/recording';
import type { TestSample, TestSeries } from '@tandem/rules/test/prometheus/series';
import { Random, testSeed } from '@tandem/testing';

import { MINUTE, START_MS } from '../pipeline.ts';
import { runService } from './run-service.ts';
import type { SloRule } from './slo-rules.ts';

const DAY = 24 * 60 * MINUTE;
const END_MS = START_MS + 31 * DAY;

/** Runs groups on 31 days of samples in the service and in Prometheus, and compares every result. */
export async function compareMonth(groups: readonly Group<SloRule>[], scrapeIntervalMs: number): Promise<Comparison> {
  const random = new Random(testSeed());
  const series = [
    ...podOf(random, 'steady', { fromMs: START_MS, toMs: END_MS, scrapeIntervalMs }),
    // The first of these has left the window of 30 days by the end.
    ...podOf(random, 'replaced', { fromMs: START_MS, toMs: START_MS + DAY / 2, scrapeIntervalMs }),
    ...podOf(random, 'new', { fromMs: START_MS + DAY / 2, toMs: END_MS - 3.5 * DAY, scrapeIntervalMs }),
  ];
  const ours = await runService(groups, series, END_MS);
  const tolerances = new Map(groups.flatMap(({ rules }) => rules.map((rule) => [rule.record, STRICT] as const)));
  return compare(ours, await runPrometheus(groups, series), tolerances);
}

/** Prometheus' results are written back to it, so that each rule reads Prometheus' own numbers. */
async function runPrometheus(groups: readonly Group<SloRule>[], series: readonly TestSeries[]): Promise<Recording> {
  const all = groups.flatMap(({ rules, intervalMs }) => rules.map((rule) => ({ ...rule, intervalMs })));
  const isReadLater = (rule: Rule): boolean => all.some(({ afterwards }) => afterwards?.includes(rule.record));
  const theirs: Recording = new Map();
  const prometheus = await launchOracle();
  try {
    await write(prometheus, series);
    for (const rule of [...all.filter(isReadLater), ...all.filter((other) => !isReadLater(other))]) {
      const evaluations = { fromMs: START_MS, toMs: END_MS, intervalMs: rule.intervalMs };
      const recording = await record(prometheus, { ...rule, expr: rule.afterwards ?? rule.expr }, evaluations);
      await writeBack(prometheus, recording);
      for (const [labels, results] of recording) theirs.set(labels, results);
    }
  } finally {
    await prometheus.stop();
  }
  return theirs;
}

interface Life {
  readonly fromMs: number;
  readonly toMs: number;
  readonly scrapeIntervalMs: number;
}

/** The counters of a pod with a daily rhythm and incidents. It is down now and then, and restarts from 0. */
function podOf(random: Random, pod: string, { fromMs, toMs, scrapeIntervalMs }: Life): readonly TestSeries[] {
  const good: TestSample[] = [];
  const bad: TestSample[] = [];
  const add = (timeMs: number, goodValue: number | 'stale', badValue = goodValue): void => {
    good.push({ timeMs, value: goodValue });
    bad.push({ timeMs, value: badValue });
  };
  let served = 0;
  let failed = 0;
  let incidentUntilMs = 0;
  for (let atMs = fromMs + random.between(1, 9000); atMs < toMs - scrapeIntervalMs; atMs += scrapeIntervalMs) {
    const timeMs = atMs + random.between(0, 20);
    if (random.chance(scrapeIntervalMs / (4 * DAY))) {
      add(timeMs, 'stale');
      served = 0;
      failed = 0;
      atMs += random.between(1, 40) * scrapeIntervalMs;
      continue;
    }
    if (random.chance(scrapeIntervalMs / (5 * DAY))) incidentUntilMs = atMs + random.between(5, 90) * MINUTE;
    const requests = (scrapeIntervalMs / 20) * (1.5 + Math.sin((2 * Math.PI * atMs) / DAY) + random.next());
    served += Math.round(requests);
    failed += Math.round(requests * random.next() * (atMs < incidentUntilMs ? 0.3 : 0.002));
    add(timeMs, served, failed);
  }
  add(toMs, 'stale');
  const labels = { __name__: 'orders_total', job: 'shop', pod };
  return [
    { labels: toLabels({ ...labels, code: '200' }), samples: good },
    { labels: toLabels({ ...labels, code: '503' }), samples: bad },
  ];
}
