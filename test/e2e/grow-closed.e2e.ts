import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  type Kafka,
  kafka,
  launchTandem,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from './growing-load.ts';
import { Recorder } from './recorder.ts';
import { ALIKE, compare } from './samples.ts';
import { kafkaConfig, writeConfig } from './tandem-config.ts';

const describeWith = await requires(kafka);

describeWith("Kafka topics that are closed for repartitioning", () => {
  const folder = tempDir('e2e-grow-closed');
  const target = new Recorder();
  const running: TandemPeer[] = [];
  let broker: Kafka;
  let config = '';
  let configFile: string;
  const launch = async (command: string): Promise<string> => {
    const peer = await launchTandem({ command, config });
    running.push(peer);
    return peer.url;
  };
  beforeAll(async () => {
    broker = await acquireKafka();
    await target.start();
    config = `${kafkaConfig(broker, 'spread: [{ cluster: big, shards: 2 }]')}
forward: { targets: [{ name: recorder, url: "${target.writeUrl}" }] }
`;
    configFile = await writeConfig(folder, config);
    await runTandem(['topics', 'create', `--config.file=${configFile}`]);
  });
  afterAll(async () => {
    for (const process of running.toReversed()) await process.stop();
    await Promise.all([target.stop(), broker.stop(), folder.remove()]);
  });

  test('let dedup start, elect in a spread cluster, and read what is left', async () => {
    const sender = new SteadySender({ url: await launch('ingest'), cluster: 'big', replica: 'a', intervalMs: 100 });
    sender.start();
    await until(() => sender.sent.length > 10, { what: 'samples nobody has read' });
    const growing = runTandem(['topics', 'grow', '--to=8', `--config.file=${configFile}`], { cwd: folder.path });
    await until(() => sender.refusals > 0, { what: 'the topics to be closed' });
    await launch('dedup');
    await launch('forward');
    const grown = await growing;
    expect(grown.output).toContain('elections wait for topics that are open');
    expect(grown).toMatchObject({ exit: { code: 0 } });
    await sender.stop();
    const arrived = () => target.samples('big').get('{"__name__":"steady"}') ?? [];
    await until(() => arrived().at(-1)?.timestampMs === sender.sent.at(-1)?.timestampMs, { what: 'the last sample' });
    expect(compare(target.samples('big'), new Map([['{"__name__":"steady"}', sender.sent]]))).toEqual(ALIKE);
  });
});
