import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { acquireKafka, kafka, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { bodyOf, postOrThrow } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaBackend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { type CountedTandem, launchCountedTandem, type WorkCounts } from '../../harness/stage/work-counts.ts';

const SCRAPES = 200;
const REQUESTS = 2 * SCRAPES;

/** Some work is done for each cause, and the rest at a fixed pace. A slow machine therefore gets no other verdict. */
interface Budget {
  readonly count: keyof WorkCounts;
  readonly forEachCause: number;
  readonly forEachSecond: number;
}

const FOR_REQUESTS: readonly Budget[] = [
  { count: 'records', forEachCause: 1.5, forEachSecond: 35 },
  { count: 'transactions', forEachCause: 0, forEachSecond: 17 },
  { count: 'brokerRequests', forEachCause: 2, forEachSecond: 110 },
  { count: 'passes', forEachCause: 9, forEachSecond: 35 },
];

const FOR_EVALUATIONS: readonly Budget[] = [
  { count: 'records', forEachCause: 7, forEachSecond: 35 },
  { count: 'transactions', forEachCause: 0, forEachSecond: 18 },
  { count: 'brokerRequests', forEachCause: 0, forEachSecond: 120 },
];

const RULE_PARTITIONS = 2;
const GROUPS = Array.from({ length: 20 }, (_, index) => ({
  name: `g${index}`,
  interval: '1s',
  rules: [{ record: `load:sum${index}`, expr: 'sum(load)' }],
}));

async function scrape(url: string, fromMs: number, scrapes: number): Promise<void> {
  for (let step = 0; step < scrapes; step++) {
    for (const replica of ['a', 'b']) {
      const body = bodyOf({ metric: 'load', cluster: 'c', replica, timestampsMs: [fromMs + step] });
      await postOrThrow(`${url}/api/v1/write`, body);
    }
  }
}

async function untilForwarded(url: string, samples: number): Promise<void> {
  const hasAll = async (): Promise<boolean> => (await metric(url, 'tandem_forward_samples_total')) >= samples;
  await until(hasAll, { what: `${samples} samples at the store`, intervalMs: 200 });
}

async function evaluationsOf(url: string): Promise<number> {
  return (await metric(url, 'tandem_rollup_rule_group_iterations_total')) / RULE_PARTITIONS;
}

/** Scrapes twice a second until the groups have been evaluated some more times. Returns the number of evaluations. */
async function scrapeThrough(url: string, ticks: number): Promise<number> {
  const before = await evaluationsOf(url);
  const step = async (): Promise<number | undefined> => {
    await scrape(url, Date.now(), 1);
    const evaluations = (await evaluationsOf(url)) - before;
    return evaluations >= ticks * GROUPS.length ? evaluations : undefined;
  };
  return until(step, { what: `${ticks} evaluations of each group`, intervalMs: 500 });
}

async function withTandem<T>(partitions: number, keys: string, use: (tandem: CountedTandem) => Promise<T>): Promise<T> {
  const [broker, store] = await Promise.all([acquireKafka(), new Recorder().start()]);
  const backend = await kafkaBackend(broker, { partitions, kafka: '' });
  const ends: (() => unknown)[] = [() => store.stop(), () => broker.stop(), () => backend.remove()];
  try {
    await writeFile(join(backend.dir, 'rules.yml'), JSON.stringify({ groups: GROUPS }));
    const config = `${backend.config}\nprocess: { threads: 1 }\n${keys}\n${forwardTo({ store })}`;
    const tandem = await launchCountedTandem({ command: 'up', config, dir: backend.dir });
    ends.unshift(() => tandem.stop());
    return await use(tandem);
  } finally {
    await runAllSteps(ends);
  }
}

/**
 * Names the counts that are over their budget, or have not grown at all.
 *
 * @param cause makes Tandem work, and returns the number of requests or evaluations
 */
async function offBudget(
  tandem: CountedTandem,
  budgets: readonly Budget[],
  cause: () => Promise<number>,
): Promise<string[]> {
  const beganMs = performance.now();
  const before = await tandem.work();
  const causes = await cause();
  const after = await tandem.work();
  const seconds = Math.ceil((performance.now() - beganMs) / 1000);
  return budgets.flatMap(({ count, forEachCause, forEachSecond }) => {
    const spent = after[count] - before[count];
    const allowed = forEachCause * causes + forEachSecond * seconds;
    return spent > 0 && spent <= allowed ? [] : [`${count}: ${spent} of ${allowed}`];
  });
}

const describeWithKafka = await requires(kafka);

describeWithKafka('the budget of records, transactions and requests to the broker', () => {
  test('is kept for the requests of a healthy pair on one partition', async () => {
    const off = await withTandem(1, '', async (tandem) => {
      const firstMs = Date.now();
      await scrape(tandem.url, firstMs, 1);
      await untilForwarded(tandem.url, 1);
      return offBudget(tandem, FOR_REQUESTS, async () => {
        await scrape(tandem.url, firstMs + 1, SCRAPES);
        await untilForwarded(tandem.url, 1 + SCRAPES);
        return REQUESTS;
      });
    });
    expect(off).toEqual([]);
  });

  test('is kept for the evaluations of twenty groups on two partitions', async () => {
    const keys = 'dedup: { watermark_delay: 10s }\nrollup: { rule_files: [rules.yml] }';
    const off = await withTandem(RULE_PARTITIONS, keys, async (tandem) => {
      await scrapeThrough(tandem.url, 2);
      return offBudget(tandem, FOR_EVALUATIONS, async () => {
        const fromMs = Date.now();
        const recorded = await scrapeThrough(tandem.url, 8);
        // An evaluation that is due has its first records before its result is recorded.
        return Math.max(recorded, (GROUPS.length * (Date.now() - fromMs)) / 1000);
      });
    });
    expect(off).toEqual([]);
  });
});
