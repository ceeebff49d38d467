import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { CUSTOM_BUCKETS, type FloatHistogram, toMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { labelsKey } from '@tandem/promql';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';
import { launchPrometheus, launchVictoriaMetrics, type Peer, prometheus3, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from '../pipeline.ts';
import { runBackfill } from './run-backfill.ts';

/** Minutes from the start of Tandem: the store's first sample, the backfill, and the last evaluation. */
const FIRST = -52 * 60;
const FILLED = 70;
const LAST = 110;

/** Each rule has its expression, and the one that gives the same number in a store that has only the raw series. */
type Rules = Readonly<Record<string, readonly [expr: string, inStore?: string]>>;

const FOR_ALL_STORES: Rules = {
  increased: ['increase(requests_total[2d])'],
  failed: ['sum by (job) (rate(requests_total{instance=~"[12]"}[1d] offset 3h))'],
  counted: ['count_over_time(requests_total[30h])'],
  paired: ['sum_over_time(paired_load[5h])', 'sum_over_time(paired_load{replica="b"}[5h])'],
  'job:load': ['sum by (job) (load)'],
  'job:load:avg': ['avg_over_time(job:load[2d])', 'avg_over_time(sum by (job) (load)[2d:2m])'],
  peak: ['sum_over_time(((max(load) + 1) * 2)[26h:5m])'],
  named: ['sum_over_time(load{instance="1"}[7h:7m])'],
  // The store has this one until two hours before the start, with other values than the rule gives.
  known: ['vector(1)'],
  'known:sum': [
    'sum_over_time(known[9h])',
    `sum_over_time((sum(known) and on () vector(time()) <= ${(START_MS - 120 * MINUTE) / 1000} or vector(1))[9h:2m])`,
  ],
};

const FOR_PROMETHEUS: Rules = {
  ...FOR_ALL_STORES,
  'job:rate': ['sum by (job) (rate(requests_total[5m])) # per second'],
  doubled: ['2 * job:rate{job!="j0"}'],
  'doubled:avg': [
    'avg_over_time(doubled[20h])',
    'avg_over_time((2 * sum by (job) (rate(requests_total{job!="j0"}[5m])))[20h:2m])',
  ],
  busiest: [
    'max_over_time(job:rate{job=~"j0|j9"}[6h:4m])',
    'max_over_time(sum by (job) (rate(requests_total{job="j0"}[5m]))[6h:4m])',
  ],
  latency: ['histogram_quantile(0.7, increase(latency_seconds[10h]))'],
};

function labelsOf(labels: Readonly<Record<string, string>>): readonly Label[] {
  return Object.entries(labels).map(([name, value]) => ({ name, value }));
}

function minutes(first: number, last: number): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

/** Half of the series have samples on the boundaries of spans. */
function floats(labels: Record<string, string>, at: readonly number[], valueAt: (age: number) => number): SeriesInput {
  const lateMs = Number(labels['instance'] ?? 0) % 2 === 0 ? 0 : -1234;
  const samples = at.map((minute) => ({
    timestampMs: START_MS + minute * MINUTE + lateMs,
    value: valueAt(minute - FIRST),
  }));
  return { labels: labelsOf(labels), samples };
}

function histograms(
  kind: string,
  layout: Pick<FloatHistogram, 'schema' | 'zeroThreshold' | 'customBounds'>,
): SeriesInput {
  const points = minutes(-11 * 60, LAST).map((minute, age) => {
    // The second bucket stays empty for a while, so the API does not show it.
    const counts = [age, Math.max(0, age - 300) * 3, age * 2];
    const count = counts.reduce((sum, each) => sum + each);
    const positive = { indexes: [0, 2, 4], counts };
    const negative = { indexes: [], counts: [] };
    const message = toMessage({ ...layout, zeroCount: 0, count, sum: count, positive, negative, resetHint: 'unknown' });
    return { timestampMs: START_MS + minute * MINUTE, message };
  });
  return { labels: labelsOf({ __name__: 'latency_seconds', kind }), samples: [], histograms: points };
}

const ALL = minutes(FIRST, LAST);
const ENDED = floats(
  { __name__: 'requests_total', instance: '8', job: 'j0', cluster: 'old' },
  minutes(FIRST, -600),
  (age) => age,
);
const STREAMED: readonly SeriesInput[] = [
  ...[0, 1, 2, 3].flatMap((number) => {
    const labels = { instance: String(number), job: `j${number % 2}` };
    return [
      floats(
        { __name__: 'requests_total', ...labels },
        ALL,
        (age) => ((age % (700 + number)) * (age % (700 + number))) >> 3,
      ),
      floats({ __name__: 'load', ...labels }, ALL, (age) => (age * (7 + number)) % 101),
    ];
  }),
  { ...ENDED, samples: [...ENDED.samples, { timestampMs: START_MS - 599 * MINUTE, value: 0, stale: true }] },
  // By the time of the backfill, only Tandem's own parts show where these were.
  ...['5', '7'].map((instance) =>
    floats({ __name__: 'requests_total', instance, job: 'j1', cluster: 'gone' }, minutes(FIRST, 4), (age) => age),
  ),
];
const HISTOGRAMS = [
  histograms('exponential', { schema: 2, zeroThreshold: 2 ** -128, customBounds: [] }),
  histograms('custom', { schema: CUSTOM_BUCKETS, zeroThreshold: 0, customBounds: [0.1, 0.3, 1, 2.5, 10] }),
];
const paired = (labels: Record<string, string>, at: readonly number[]): SeriesInput =>
  floats({ __name__: 'paired_load', cluster: 'eu', ...labels }, at, (age) => age % 13);
const ONLY_STORED = [
  paired(
    { replica: 'a' },
    ALL.filter((minute) => minute % 9 !== 0),
  ),
  paired({ replica: 'b' }, ALL),
  floats(
    { __name__: 'known' },
    ALL.filter((minute) => minute <= -120 && (START_MS / MINUTE + minute) % 2 === 0),
    () => 5,
  ),
];

const describeWith = await requires(prometheus3, victoriaMetrics);

describeWith('after a backfill, long windows give the numbers of Prometheus', () => {
  let prometheus: Peer;

  beforeAll(async () => {
    prometheus = await launchPrometheus({ config: '{}', flags: ['--web.enable-remote-write-receiver'] });
    await write(prometheus, [...STREAMED, ...HISTOGRAMS, ...ONLY_STORED]);
  });
  afterAll(() => prometheus.stop());

  test('from Prometheus, interrupted and resumed', async () => {
    await compare(FOR_PROMETHEUS, async (pipeline) => {
      expect(await runBackfill(pipeline, prometheus.url, { spans: 41 })).toMatchObject({ finished: false });
      const warnings = [expect.stringContaining('several copies of series such as {__name__="paired_load"')];
      expect(await runBackfill(pipeline, prometheus.url)).toMatchObject({ finished: true, spansKept: 41, warnings });
      expect(await runBackfill(pipeline, prometheus.url)).toMatchObject({ finished: true, samples: 0 });
    });
  });

  test('from VictoriaMetrics, which adds a label', async () => {
    const store = await launchVictoriaMetrics();
    try {
      const added = { name: 'region', value: 'north' };
      await write(
        store,
        [...STREAMED, ...ONLY_STORED].map((series) => ({ ...series, labels: [...series.labels, added] })),
      );
      await store.flush();
      await compare(FOR_ALL_STORES, async (pipeline) => {
        await expect(runBackfill(pipeline, store.url)).rejects.toThrow(
          /the store has \{.*region="north"\}.*--drop-label/u,
        );
        await runBackfill(pipeline, store.url, { dropLabels: ['region'] });
      });
    } finally {
      await store.stop();
    }
  });

  async function compare(rules: Rules, fill: (pipeline: Pipeline) => Promise<void>): Promise<void> {
    const written = Object.entries(rules).map(([record, [expr]]) => ({ record, expr }));
    const pipeline = new Pipeline({ groups: [{ name: 'all', interval: '2m', rules: written }] });
    try {
      await pipeline.startInstance();
      await stream(pipeline, 0, FILLED);
      await fill(pipeline);
      // The service notices new parts on a timer, and at the latest when it seals the next span.
      await stream(pipeline, FILLED + 1, LAST);
    } finally {
      await pipeline.endAll();
    }
    const recorded = [...pipeline.recorded()];
    for (const minute of minutes(LAST - 5, LAST).filter((each) => (START_MS / MINUTE + each) % 2 === 0)) {
      for (const [record, [expr, inStore = expr]] of Object.entries(rules)) {
        if (!/\[\d+[hd]/u.test(expr)) continue;
        const ours = recorded.filter(
          ([key]) => key.startsWith(`${minute} __name__ ${record} `) || key === `${minute} __name__ ${record}`,
        );
        const theirs = await query(prometheus, inStore, minute, record);
        expect([record, theirs.size]).not.toEqual([record, 0]);
        const rounded = ours.map(([key, [value]]) => {
          const expected = theirs.get(key) ?? NaN;
          return [key, Math.abs(Number(value) - expected) <= 1e-12 * Math.abs(expected) ? expected : value] as const;
        });
        expect(new Map(rounded)).toEqual(theirs);
      }
    }
  }
});

/** The series are in other partitions than their hashes say, so a backfill has to look. */
async function stream(pipeline: Pipeline, first: number, last: number): Promise<void> {
  const all = [...STREAMED, ...HISTOGRAMS, paired({}, ALL)];
  for (const minute of minutes(first, last)) {
    pipeline.nowMs = START_MS + minute * MINUTE;
    const isDue = ({ timestampMs }: { readonly timestampMs: number }): boolean =>
      timestampMs <= pipeline.nowMs && timestampMs > pipeline.nowMs - (minute === 0 ? 10 : 1) * MINUTE;
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const due = all
        .filter((_, at) => at % PARTITIONS === partition)
        .map(({ labels, samples, histograms: points = [] }) => ({
          labels,
          samples: samples.filter(isDue),
          histograms: points.filter(isDue),
        }));
      await pipeline.write(
        partition,
        due.filter((series) => series.samples.length + series.histograms.length > 0),
      );
      await pipeline.watermark(partition, pipeline.nowMs);
    }
    if (minute === last || minute % 20 === 19) await pipeline.untilRecorded(pipeline.nowMs);
  }
}

async function write({ url }: Peer, series: readonly SeriesInput[]): Promise<void> {
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const response = await fetch(`${url}/api/v1/write`, {
    method: 'POST',
    headers,
    body: compress(encode('v1', series)),
  });
  expect([response.status, await response.text()]).toEqual([204, '']);
}

/** Returns the values under the keys of `Pipeline.recorded`. */
async function query(
  { url }: Peer,
  expr: string,
  minute: number,
  record: string,
): Promise<ReadonlyMap<string, number>> {
  const body = new URLSearchParams({ query: expr, time: String((START_MS + minute * MINUTE) / 1000) });
  const response = await fetch(`${url}/api/v1/query`, { method: 'POST', body });
  const text = await response.text();
  expect([response.status, text]).toEqual([200, text]);
  const { data } = JSON.parse(text) as {
    data: { result: { metric: Record<string, string>; value: [number, string] }[] };
  };
  return new Map(
    data.result.map(({ metric, value: [, value] }) => {
      const labels = labelsOf({ __name__: record, ...metric }).filter(({ name }) => name !== 'replica');
      return [`${minute} ${labelsKey(labels).replaceAll('\xff', ' ')}`, Number(value)];
    }),
  );
}
