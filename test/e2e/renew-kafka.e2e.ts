import { afterAll, beforeAll } from '@jest/globals';
import { acquireKafka, type Kafka, kafka, launchTandem, runTandem, type TandemPeer, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from './recorder.ts';
import { describeRenewal, SPREAD_BEFORE } from './renew-scenario.ts';
import { kafkaConfig, writeConfig } from './tandem-config.ts';

const COMMANDS = ['dedup', 'forward', 'ingest'];
const describeWith = await requires(kafka);

describeWith("resharding clusters in separate services, on Kafka", () => {
  const folder = tempDir('e2e-renew');
  const target = new Recorder();
  const running: TandemPeer[] = [];
  let broker: Kafka;
  let configFile: string;
  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    const config = `${kafkaConfig(broker, `spread: [${SPREAD_BEFORE}]`)}
dedup: { failover_timeout: 16s, update_timeout: 1s, update_timeout_jitter: 0s }
forward: { targets: [{ name: recorder, url: "${target.writeUrl}" }] }
`;
    configFile = await writeConfig(folder, config);
    await runTandem(['topics', 'create', `--config.file=${configFile}`]);
    for (const command of COMMANDS) running.push(await launchTandem({ command, config }));
  });
  afterAll(async () => {
    for (const process of running.toReversed()) await process.stop();
    await Promise.all([target.stop(), broker.stop(), folder.remove()]);
  });

  describeRenewal(() => ({
    ingestUrl: running[2]?.url ?? '',
    dedupUrl: running[0]?.url ?? '',
    configFile,
    // The services follow the active layout regardless of their own files.
    configFiles: [configFile],
    folder: folder.path,
    target,
  }));
});
