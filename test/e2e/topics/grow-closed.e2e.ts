import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { acquireKafka, kafka, type Kafka, runTandem, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { compare, NO_DIFFERENCE } from '../../harness/judge/compare.ts';
import { SteadySender } from '../../harness/load/steady-sender.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaBackend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo, launchPipeline, type Pipeline } from '../../harness/stage/pipeline.ts';

const describeWith = await requires(kafka);

describeWith('Kafka topics that are closed for repartitioning', () => {
  const target = new Recorder();
  let broker: Kafka;
  let pipeline: Pipeline;
  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    const backend = await kafkaBackend(broker, { stream: 'spread: [{ cluster: big, shards: 2 }]' });
    pipeline = await launchPipeline(backend, forwardTo({ recorder: target }), { ingest: 1 });
  });
  afterAll(() => runAllSteps([() => pipeline.stop(), () => target.stop(), () => broker.stop()]));

  test('let dedup start, elect in a spread cluster, and read what is left', async () => {
    const { fleet, backend, configFile } = pipeline;
    const sender = new SteadySender({ url: fleet.first('ingest').url, cluster: 'big', replica: 'a', intervalMs: 100 });
    sender.start();
    await until(() => sender.sent.length > 10, { what: 'samples nobody has read' });
    const growing = runTandem(['topics', 'grow', '--to=8', `--config.file=${configFile}`], { cwd: backend.dir });
    await until(() => sender.refusals > 0, { what: 'the topics to be closed' });
    await fleet.add('dedup');
    await fleet.add('forward');
    const grown = await growing;
    expect(grown.output).toContain('pending elections need the samples topic');
    expect(grown).toMatchObject({ exit: { code: 0 } });
    await sender.stop();
    const arrived = () => target.samples('big').get('{"__name__":"steady"}') ?? [];
    await until(() => arrived().at(-1)?.timestampMs === sender.sent.at(-1)?.timestampMs, { what: 'the last sample' });
    expect(compare(target.samples('big'), new Map([['{"__name__":"steady"}', sender.sent]]))).toEqual(NO_DIFFERENCE);
  });
});
