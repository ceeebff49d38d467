import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { MemoryLog } from '@tandem/log/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { until } from '@tandem/testing';

import { createFederation, type Federation } from '../../src/federate/federation.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from '../pipeline.ts';
import { askFederation, seriesOf, SETTINGS, textOf } from './federated.ts';

const RULES = {
  groups: [{ name: 'jobs', rules: [{ record: 'job:requests:sum', expr: 'sum by (job) (requests_total)' }] }],
};

let pipeline: Pipeline;
let log: MemoryLog;
let federation: Federation;

beforeAll(async () => {
  pipeline = new Pipeline(RULES);
  await pipeline.startInstance();
  log = new MemoryLog(pipeline.storage);
  federation = createFederation({
    log,
    settings: SETTINGS,
    rules: { configured: pipeline.groups },
    logger: NO_LOGGER,
    metrics: createMetrics({ version: 'test', processMetrics: false }),
    now: () => pipeline.nowMs,
  });
  await federation.start();
});
afterAll(async () => {
  await federation.stop();
  await log.close();
  await pipeline.endAll();
});

/** Writes a scrape of each job to every partition, then a watermark for the end of the minute. */
async function scrape(minute: number, jobs: Readonly<Record<string, number | 'stale'>>): Promise<void> {
  pipeline.nowMs = START_MS + (minute + 1) * MINUTE;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const series = Object.entries(jobs).map(([job, value]) =>
      seriesOf({ __name__: 'requests_total', instance: `${partition}`, job }, [
        [START_MS + minute * MINUTE + 1, value],
      ]),
    );
    await pipeline.write(partition, series);
    await pipeline.watermark(partition, pipeline.nowMs);
  }
}

/** Waits for a response that contains the text, and returns its lines. */
async function answered(text: string): Promise<readonly string[]> {
  const ask = async (): Promise<string> => textOf((await askFederation(federation, 'match[]=job:requests:sum')).body);
  await until(async () => (await ask()).includes(text), { what: text });
  return (await ask()).trim().split('\n');
}

test('a recorded series can be scraped until it goes stale', async () => {
  // Rules begin after the first watermark they find.
  await scrape(0, { api: 1, db: 1 });
  await scrape(1, { api: 2, db: 5 });
  const first = START_MS + 2 * MINUTE;
  expect((await answered(`15 ${first}`)).toSorted()).toEqual([
    '# HELP job:requests:sum sum by (job) (requests_total)',
    '# TYPE job:requests:sum counter',
    `job:requests:sum{job="api",instance=""} 6 ${first}`,
    `job:requests:sum{job="db",instance=""} 15 ${first}`,
  ]);
  await scrape(2, { api: 3, db: 'stale' });
  const second = START_MS + 3 * MINUTE;
  expect((await answered(`9 ${second}`)).slice(2)).toEqual([`job:requests:sum{job="api",instance=""} 9 ${second}`]);
});
