import { afterAll, beforeAll } from '@jest/globals';
import { acquireKafka, type Kafka, kafka, launchTandem, runTandem, type TandemPeer, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeGrowth } from './grow-scenario.ts';
import { Recorder } from './recorder.ts';
import { kafkaConfig, writeConfig } from './tandem-config.ts';

const describeWith = await requires(kafka);

describeWith("adding partitions to separate services, on Kafka", () => {
  const folder = tempDir('e2e-grow');
  const target = new Recorder();
  const running: TandemPeer[] = [];
  let broker: Kafka;
  let configFile: string;
  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    const config = `${kafkaConfig(broker)}
dedup: { failover_timeout: 8s, update_timeout: 1s, update_timeout_jitter: 0s }
forward: { targets: [{ name: recorder, url: "${target.writeUrl}" }] }
`;
    configFile = await writeConfig(folder, config);
    await runTandem(['topics', 'create', `--config.file=${configFile}`]);
    for (const command of ['dedup', 'forward', 'ingest']) running.push(await launchTandem({ command, config }));
  });
  afterAll(async () => {
    for (const process of running.toReversed()) await process.stop();
    await Promise.all([target.stop(), broker.stop(), folder.remove()]);
  });

  describeGrowth(() => ({
    ingestUrl: running[2]?.url ?? '',
    dedupUrl: running[0]?.url ?? '',
    configFile,
    folder: folder.path,
    target,
  }));
});
