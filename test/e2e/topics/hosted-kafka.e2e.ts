import { devNull } from 'node:os';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  kafka,
  type Kafka,
  KafkaProxy,
  launchTandem,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { distinct } from '../../harness/data/samples.ts';
import { SteadySender } from '../../harness/load/steady-sender.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaConfig, writeConfig } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { runDoctor } from '../doctor/run-doctor.ts';
import { isValidToken, MADE_UP } from './msk-login.ts';

const describeWith = await requires(kafka);

/** The credentials can come from nowhere but these variables. */
const env = {
  ...MADE_UP,
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_PROFILE: '',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
};

/** Version 1.0.2 of AWS's signer for Python has made this from the same variables. */
const SIGNED_BY_AWS =
  'https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIDMADEUP%2F20260102%2Feu-west-1%2Fkafka-cluster%2Faws4_request&X-Amz-Date=20260102T030405Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host&X-Amz-Security-Token=made%2Fup%2Bsession%3D&X-Amz-Signature=f334f90c3c174dfd6622c8ad62163da21e8ec7267e4f618b7e2eb6955426e97b&User-Agent=aws-msk-iam-sasl-signer-python%2F1.0.2';

/** Makes a command kill itself as soon as it has paused ingestion. */
const KILL_AT_PAUSE = `console.log = (line) => line.includes('is paused') && process.kill(process.pid, 'SIGKILL');`;

test('the stand-in for MSK takes a token of AWS’s own signer for 15 minutes', () => {
  const token = Buffer.from(SIGNED_BY_AWS).toString('base64url');
  expect(isValidToken(token, Date.parse('2026-01-02T03:19:04Z'))).toBe(true);
  expect(isValidToken(token, Date.parse('2026-01-02T03:19:06Z'))).toBe(false);
});

/** The broker refuses the settings of segments, because the proxy misspells them. */
async function hostedKafka(broker: Kafka): Promise<KafkaProxy> {
  const proxy = await KafkaProxy.start(broker);
  let token = '';
  proxy.onRequest = ({ api, body }) => {
    if (api === 'SaslAuthenticate') token = /auth=Bearer ([!-~]+)/u.exec(body.toString())?.[1] ?? '';
    if (api === 'other') body.write(body.toString('latin1').replaceAll('segment.', 'Segment.'), 'latin1');
  };
  proxy.refuseLogin = () => (isValidToken(token, Date.now()) ? undefined : 'Access denied');
  return proxy;
}

describeWith('a change of stream.driver to a Kafka with IAM and fixed segments', () => {
  const folder = tempDir('hosted');
  const store = new Recorder();
  let broker: Kafka;
  let proxy: KafkaProxy;
  let config: string;
  let up: TandemPeer;
  const senders: SteadySender[] = [];
  const topics = (words: string, more = {}): ReturnType<typeof runTandem> =>
    runTandem(['topics', ...words.split(' '), '--config.file=tandem.yaml'], {
      cwd: folder.path,
      env: { ...env, ...more },
    });

  async function send(cluster: string): Promise<SteadySender> {
    const sender = new SteadySender({ url: up.url, cluster, replica: 'a', intervalMs: 1000 }).start();
    senders.push(sender);
    await until(() => sender.sent.length > 1, { what: 'samples to be taken' });
    return sender;
  }

  async function expectStored(cluster: string, { sent }: SteadySender): Promise<void> {
    const stored = (): readonly unknown[] => distinct([...store.samples(cluster).values()].flat());
    await until(() => stored().length >= sent.length, { what: 'all samples' });
    expect(stored()).toEqual(sent);
  }

  beforeAll(async () => {
    broker = await acquireKafka();
    proxy = await hostedKafka(broker);
    await store.start();
    const keys = 'request_timeout: 30s, client_rack: eu-west-1a, sasl: { mechanism: aws-msk-iam }';
    config = kafkaConfig(proxy, { partitions: 1, kafka: keys }) + forwardTo({ recorder: store });
    await writeConfig(folder, config);
    up = await launchTandem({
      command: 'up',
      config: config.replace('driver: kafka', 'driver: embedded'),
      dir: folder.path,
      env,
    });
  });
  afterAll(() => {
    for (const sender of senders) sender.abandon();
    return runAllSteps([
      () => up.stop(),
      () => store.stop(),
      () => proxy.stop(),
      () => broker.stop(),
      () => folder.remove(),
    ]);
  });

  test('names a wrong key without printing a secret', async () => {
    const { exit, output } = await topics('create', { AWS_SECRET_ACCESS_KEY: 'made-up-otherwise' });
    expect(exit.code).not.toBe(0);
    expect(output).toMatch(/AWS credentials for eu-west-1.*Access denied/u);
    expect(output).not.toMatch(/made.{1,3}up|aHR0c/u);
  });

  test('takes the undelivered samples along, once the old process has stopped', async () => {
    store.isDown = true;
    const sender = await send('waiting');
    await sender.stop();
    expect(await topics('create')).toMatchObject({
      exit: { code: 1 },
      output: expect.stringMatching(/stop Tandem first.*--empty/u),
    });
    await up.stop();
    expect(await topics('create')).toMatchObject({ exit: { code: 0 } });
    store.isDown = false;
    up = await launchTandem({ command: 'up', config, dir: folder.path, env });
    await expectStored('waiting', sender);
  });

  test('lets apply change the retention', async () => {
    const { exit, output } = await topics('apply --stream.samples-retention-time=5w');
    expect(output).toMatch(/samples: retention\.ms from 4w to 5w.*cannot set segment\.ms/su);
    expect(exit.code).toBe(0);
  });

  test('has doctor name a rack that no broker has, and no setting that the brokers would take', async () => {
    const { texts } = await runDoctor(folder.path, config, { env });
    expect(texts['log']).toContain('client_rack (eu-west-1a) matches no broker');
    expect(texts['log']).not.toMatch(/dirty\.ratio|not moved/u);
  });

  test('resumes ingestion by itself after a killed grow, and grows at the next attempt', async () => {
    const sender = await send('paused');
    const killing = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(KILL_AT_PAUSE)}` };
    expect(await topics('grow --to=2', killing)).toMatchObject({ exit: { signal: 'SIGKILL' } });
    const taken = sender.sent.length;
    await until(() => sender.sent.length > taken + 2, { what: 'ingestion to resume' });
    expect(await topics('grow --to=2 --stream.kafka.request-timeout=15s')).toMatchObject({ exit: { code: 0 } });
    await sender.stop();
    await expectStored('paused', sender);
  });
});
