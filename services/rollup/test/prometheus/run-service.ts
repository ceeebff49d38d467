import { fromMessage } from '@tandem/prometheus/histogram';
import { sortedLabels } from '@tandem/promql';
import { isBody } from '@tandem/records';
import { fieldsOf, type Group, type Recording, type Result, resultsOf } from '@tandem/rules/test/prometheus/recording';
import { runsOf, type TestSeries, toSeriesInput } from '@tandem/rules/test/prometheus/series';

import { readBody } from '../../src/records/read-body.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from '../pipeline.ts';

/** The samples are written this far at a time. It does not divide the span of a part, so they meet at every phase. */
const BATCH_MS = 47 * MINUTE;
/** A tenant's rules run only while it sends samples. */
const HEARTBEAT = [{ name: '__name__', value: 'heartbeat' }];

/** Runs rules in the service from {@link START_MS} on, and returns all that it records. */
export async function runService(
  groups: readonly Group[],
  series: readonly TestSeries[],
  endMs: number,
): Promise<Recording> {
  const file = groups.map(({ name, intervalMs, rules }) => ({
    name,
    interval: `${intervalMs}ms`,
    rules: rules.map(({ record, expr, labels }) => ({ record, expr, labels })),
  }));
  const pipeline = new Pipeline({ groups: file }, { pending: { timeoutMs: 2 * BATCH_MS, maxPending: 1000 } });
  const batches = batchesOf(series);
  const allBegunMs = START_MS + Math.max(...groups.map(({ intervalMs }) => intervalMs));
  try {
    await pipeline.startInstance();
    for (let batch = -1; pipeline.nowMs < endMs; batch++) {
      pipeline.nowMs = Math.min(endMs, START_MS + (batch + 1) * BATCH_MS);
      const heartbeat = { labels: HEARTBEAT, samples: [{ timestampMs: pipeline.nowMs, value: 1 }] };
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const own = batches.filter((_, index) => index % PARTITIONS === partition).flatMap((all) => all[batch] ?? []);
        await pipeline.write(partition, [heartbeat, ...own.flatMap(runsOf).map(toSeriesInput)]);
        await pipeline.watermark(partition, pipeline.nowMs);
      }
      if (pipeline.nowMs < allBegunMs) continue;
      await pipeline.untilRecorded(pipeline.nowMs);
      dropPartials(pipeline);
    }
  } finally {
    await pipeline.endAll();
  }
  return readRecording(pipeline);
}

/** A month of partials would fill the heap. */
function dropPartials({ storage }: Pipeline): void {
  for (let partition = 0; partition < PARTITIONS; partition++) {
    storage.trim('partials', partition, storage.partition('partials', partition).end - 5000);
  }
}

/** Cuts each series into batches. */
function batchesOf(series: readonly TestSeries[]): readonly (readonly (TestSeries | undefined)[])[] {
  return series.map(({ labels, samples }) => {
    const batches: { labels: typeof labels; samples: (typeof samples)[number][] }[] = [];
    for (const sample of samples) {
      (batches[Math.ceil((sample.timeMs - START_MS) / BATCH_MS) - 1] ??= { labels, samples: [] }).samples.push(sample);
    }
    return batches;
  });
}

function readRecording({ storage }: Pipeline): Recording {
  const recording: Recording = new Map();
  const ids = new Map<string, number>();
  const byId = [] as Map<number, Result>[];
  const note = (series: number, timeMs: number, result: Result): void => {
    if (byId[series]?.has(timeMs) === true) throw new Error(`a series has two results at ${timeMs}`);
    byId[series]?.set(timeMs, result);
  };
  for (let partition = 0; partition < PARTITIONS; partition++) {
    for (const record of storage.partition('rollups', partition).records.filter(({ headers }) => isBody(headers))) {
      const problem = readBody(record, 1 << 24, () => ({
        series: (high, low, labels) => {
          const id = ids.get(`${high} ${low}`) ?? byId.push(resultsOf(recording, sortedLabels(labels()))) - 1;
          ids.set(`${high} ${low}`, id);
          return id;
        },
        sample: note,
        stale: (series, timeMs) => note(series, timeMs, 'stale'),
        histogram: (series, timeMs, message) => {
          const histogram = fromMessage(message);
          if (!histogram.ok) throw new Error(histogram.error);
          note(series, timeMs, fieldsOf(histogram.value));
        },
      }));
      if (problem !== undefined) throw new Error(problem);
    }
  }
  return recording;
}
