import { afterAll, beforeAll } from '@jest/globals';
import { acquireKafka, kafka, type Kafka } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaBackend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo, launchPipeline, type Pipeline } from '../../harness/stage/pipeline.ts';
import { describeGrowth } from './grow-scenario.ts';

const describeWith = await requires(kafka);

describeWith('adding partitions to separate services, on Kafka', () => {
  const target = new Recorder();
  let broker: Kafka;
  let pipeline: Pipeline;
  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    const config = `
dedup: { failover_timeout: 8s, update_timeout: 1s, update_timeout_jitter: 0s }
${forwardTo({ recorder: target })}
`;
    pipeline = await launchPipeline(await kafkaBackend(broker), config);
  });
  afterAll(() => runAllSteps([() => pipeline.stop(), () => target.stop(), () => broker.stop()]));

  describeGrowth(12, () => ({
    ingestUrl: pipeline.fleet.first('ingest').url,
    dedupUrl: pipeline.fleet.first('dedup').url,
    configFile: pipeline.configFile,
    folder: pipeline.backend.dir,
    target,
  }));
});
