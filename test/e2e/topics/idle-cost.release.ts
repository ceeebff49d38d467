import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { acquireKafka, delay, kafka, KafkaProxy, launchTandem } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaBackend, kafkaConfig } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';

const STREAM = { partitions: 8, kafka: '' };
const SETTLE_SECONDS = 30;
const COUNTED_SECONDS = 50;

const describeWithKafka = await requires(kafka);

describeWithKafka('four idle services with a rule group of 5 s', () => {
  test('make fewer than 24 requests a second, on fewer than 40 connections', async () => {
    const [broker, store] = await Promise.all([acquireKafka(), new Recorder().start()]);
    const [proxy, backend] = await Promise.all([KafkaProxy.start(broker), kafkaBackend(broker, STREAM)]);
    const ends: (() => unknown)[] = [
      () => proxy.stop(),
      () => store.stop(),
      () => broker.stop(),
      () => backend.remove(),
    ];
    try {
      const groups = [{ name: 'g', interval: '5s', rules: [{ record: 'up:sum', expr: 'sum(up)' }] }];
      await writeFile(join(backend.dir, 'rules.yml'), JSON.stringify({ groups }));
      const stream = kafkaConfig(proxy, { ...STREAM, prefix: backend.prefix });
      const config = `${stream}\nrollup: { rule_files: [rules.yml] }\n${forwardTo({ store })}`;
      for (const command of ['ingest', 'dedup', 'rollup', 'forward']) {
        const service = await launchTandem({ command, config, dir: backend.dir });
        ends.unshift(() => service.stop());
      }
      await delay(SETTLE_SECONDS * 1000);
      let requests = 0;
      proxy.onRequest = () => (requests += 1);
      await delay(COUNTED_SECONDS * 1000);
      process.stderr.write(`${requests / COUNTED_SECONDS} requests a second on ${proxy.connections} connections\n`);
      expect(requests / COUNTED_SECONDS).toBeLessThan(24);
      expect(proxy.connections).toBeLessThan(40);
    } finally {
      await runAllSteps(ends);
    }
  });
});
