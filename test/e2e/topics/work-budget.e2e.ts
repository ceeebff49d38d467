import { expect, test } from '@jest/globals';
import { acquireKafka, kafka, launchTandem, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { bodyOf, postOrThrow } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaBackend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { workCountsOf } from '../../harness/stage/work-counts.ts';

const SCRAPES = 200;
const REQUESTS = 2 * SCRAPES;

/** Some work is done for each request, and the rest at a fixed pace. A slow machine therefore gets no other verdict. */
const BUDGETS = [
  { count: 'records', forEachRequest: 1.5, forEachSecond: 35 },
  { count: 'transactions', forEachRequest: 0, forEachSecond: 17 },
  { count: 'brokerRequests', forEachRequest: 2, forEachSecond: 110 },
] as const;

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

const describeWithKafka = await requires(kafka);

describeWithKafka('a healthy pair on one partition of Kafka', () => {
  test('stays within its budget of records, transactions and requests to the broker', async () => {
    const [broker, store] = await Promise.all([acquireKafka(), new Recorder().start()]);
    const backend = await kafkaBackend(broker, { partitions: 1, kafka: '' });
    const ends: (() => unknown)[] = [() => store.stop(), () => broker.stop(), () => backend.remove()];
    try {
      const config = `${backend.config}\nprocess: { threads: 1 }\n${forwardTo({ store })}`;
      const tandem = await launchTandem({ command: 'up', config, dir: backend.dir });
      ends.unshift(() => tandem.stop());
      const { url, process } = tandem;
      const firstMs = Date.now();
      await scrape(url, firstMs, 1);
      await untilForwarded(url, 1);
      const beganMs = performance.now();
      const before = await workCountsOf(url, process.pid);
      await scrape(url, firstMs + 1, SCRAPES);
      await untilForwarded(url, 1 + SCRAPES);
      const after = await workCountsOf(url, process.pid);
      const seconds = Math.ceil((performance.now() - beganMs) / 1000);
      const shares = BUDGETS.map(({ count, forEachRequest, forEachSecond }) => ({
        count,
        share: (after[count] - before[count]) / (forEachRequest * REQUESTS + forEachSecond * seconds),
      }));
      expect(shares.filter(({ share }) => share === 0 || share > 1)).toEqual([]);
    } finally {
      await runAllSteps(ends);
    }
  });
});
