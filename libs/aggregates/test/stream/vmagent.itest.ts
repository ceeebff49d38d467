import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { randomOf } from '@tandem/rules/test/prometheus/series';
import { delay, launchVmagent, type Peer, tempDir, until, vmagent150 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { aggregate, type AggregatedSample, groupsOf, seriesText } from './run-aggregation.ts';
import { WriteSink, type WrittenValues } from './write-sink.ts';

const INTERVAL_MS = 4000;
const WINDOWS = 6;
/** The send times relative to the first window, each well before the end of its window. */
const SCRAPES_MS = Array.from({ length: WINDOWS }, (_, window) =>
  [300, 900, 1500, 2100].map((ms) => window * INTERVAL_MS + ms),
).flat();
/** A later sample could land in another deduplication interval and delay its series' staleness. */
const LATE_MS = 450;

const SAMPLES = 'avg, count_samples, count_series, last, max, min, stddev, stdvar, sum_samples, unique_samples';
const COUNTERS = 'increase, increase_prometheus, total, total_prometheus, rate_sum, rate_avg, sum_samples_total';
/** Windows use sample time, and first samples count always or never, so vmagent's own clock does not matter. */
const CONFIG = [
  `{match: gauge, by: [job], outputs: [${SAMPLES}, histogram_bucket, "quantiles(0, 0.25, 0.5, 0.99, 1)"]}`,
  `{match: gauge, without: [job], staleness_interval: 8s, outputs: [${SAMPLES}, histogram_bucket]}`,
  `{match: counter, ignore_first_sample_interval: 0s, outputs: [${COUNTERS}]}`,
  `{match: counter, by: [job], staleness_interval: 8s, ignore_first_sample_interval: 1h, outputs: [${COUNTERS}]}`,
  `{drop_input_labels: [instance], outputs: [count_samples, max], output_relabel_configs: [{target_label: x, replacement: y}]}`,
  `{match: gauge, name: relabeled, outputs: [last], input_relabel_configs: [
    {source_labels: [job, instance], separator: /, regex: "(a.*)/(.*)", target_label: path, replacement: "$2-\${1}"},
    {action: labelmap, regex: "inst(.*)", replacement: "host$1"}, {action: labeldrop, regex: "inst.*"},
    {action: uppercase, source_labels: [job], target_label: upper}, {action: labelmap_all, regex: "a", replacement: "_"},
    {if: 'gauge{job="db"}', target_label: only, replacement: "{{job}}!"}, {action: drop, source_labels: [upper, host_nce], regex: ".*-1"},
    {action: replace_all, source_labels: [host_nce], regex: "[-a]", target_label: host, replacement: "<$0>"}]}`,
  `{match: gauge, dedup_interval: 2s, by: [instance], outputs: [count_samples, avg]}`,
]
  .map((entry) => `- ${entry.replace('{', '{interval: 4s, enable_windows: true, ')}`)
  .join('\n');

/** The samples sent from `startMs`, a multiple of the interval, and vmagent's output. */
interface Observation {
  readonly startMs: number;
  readonly samples: readonly AggregatedSample[];
  readonly written: WrittenValues;
}

const dir = tempDir('vmagent-aggregation');
afterAll(() => dir.remove());

/** Generates a scrape with counter resets, missing targets and repeated gauge values. */
function scrape(
  timeMs: number,
  window: number,
  random: () => number,
  counters: Map<string, number>,
): AggregatedSample[] {
  return ['api-0', 'api-1', 'db-0', 'db-1'].flatMap((instance, index) => {
    if ((window + index) % 4 === 3) return [];
    const grown = random() < 0.15 ? 3 : (counters.get(instance) ?? 100 * index) + Math.floor(random() * 50);
    counters.set(instance, grown);
    const values = { counter: grown, gauge: Math.floor(random() * 40) / 4 };
    return Object.entries(values).map(([metric, value]) => ({
      labels: [
        { name: '__name__', value: metric },
        { name: 'instance', value: instance },
        { name: 'job', value: instance.slice(0, -2) },
      ],
      // Timestamps are distinct because vmagent, unlike Tandem, breaks ties for `last` by arrival order.
      timeMs: timeMs + index,
      value,
    }));
  });
}

/** Sends samples. Returns `false` if they were so late that vmagent may have put them in another interval. */
async function send({ url }: Peer, samples: readonly AggregatedSample[], timeMs: number): Promise<boolean> {
  const series = samples.map(({ labels, timeMs: timestampMs, value }) => ({
    labels,
    samples: [{ timestampMs, value }],
  }));
  const body = new Uint8Array(compress(encode('v1', series)));
  const response = await fetch(`${url}/api/v1/write`, { method: 'POST', body });
  expect(response.status).toBe(204);
  return Date.now() - timeMs < LATE_MS;
}

/** Runs vmagent for several windows. Returns `undefined` if the machine was too slow to keep to the schedule. */
async function observe(file: string): Promise<Observation | undefined> {
  const sink = new WriteSink();
  const remoteWriteUrls = [await sink.start()];
  const flags = [
    `-remoteWrite.streamAggr.config=${file}`,
    '-remoteWrite.forcePromProto',
    '-remoteWrite.flushInterval=100ms',
  ];
  const agent = await launchVmagent({ remoteWriteUrls, flags });
  try {
    // vmagent starts at the next multiple of the interval.
    const startMs = (Math.floor(Date.now() / INTERVAL_MS) + 2) * INTERVAL_MS;
    const random = randomOf(7);
    const counters = new Map<string, number>();
    const samples = [] as AggregatedSample[];
    for (const offsetMs of SCRAPES_MS) {
      const timeMs = startMs + offsetMs;
      await delay(timeMs - Date.now());
      const scraped = scrape(timeMs, Math.floor(offsetMs / INTERVAL_MS), random, counters);
      samples.push(...scraped);
      if (!(await send(agent, scraped, timeMs))) return undefined;
    }
    const lastMs = startMs + WINDOWS * INTERVAL_MS;
    const last = valuesOf(samples, startMs).get(lastMs)?.size ?? 0;
    await until(() => (sink.values.get(lastMs)?.size ?? 0) >= last, {
      what: 'the last window',
      timeoutMs: 4 * INTERVAL_MS,
    });
    return { startMs, samples, written: sink.values };
  } finally {
    await agent.stop();
    await sink.stop();
  }
}

const describeWith = await requires(vmagent150);

describeWith('on the same samples', () => {
  test('Tandem records what vmagent writes', async () => {
    const file = path.join(dir.path, 'aggregation.yml');
    writeFileSync(file, CONFIG);
    const observed = await until(() => observe(file), { what: 'vmagent aggregate in time', timeoutMs: 200_000 });
    const { startMs, samples, written } = observed;
    for (const [timeMs, values] of valuesOf(samples, startMs)) {
      expect([timeMs - startMs, rounded(written.get(timeMs))]).toEqual([timeMs - startMs, rounded(values)]);
    }
  });
});

/** Returns Tandem's output at the end of each window. */
function valuesOf(samples: readonly AggregatedSample[], startMs: number): WrittenValues {
  const range = { fromMs: startMs + INTERVAL_MS, untilMs: startMs + WINDOWS * INTERVAL_MS };
  const values = new Map<number, Map<string, number>>();
  for (const group of groupsOf(CONFIG)) {
    for (const [index, elements] of aggregate(group, samples, range).entries()) {
      const timeMs = range.fromMs + index * INTERVAL_MS;
      const ofTime = values.get(timeMs) ?? new Map<string, number>();
      values.set(timeMs, ofTime);
      for (const { labels, value } of elements) ofTime.set(seriesText(labels), Number(value));
    }
  }
  return values;
}

/** Rounds values, because vmagent sums in a different order. */
function rounded(values: ReadonlyMap<string, number> = new Map()): Readonly<Record<string, number>> {
  const entries = [...values].map(([series, value]) => [series, Number(value.toPrecision(10))] as const);
  return Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
