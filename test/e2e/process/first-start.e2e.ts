// These processes get no address. They are `forward`, whose default port no other test opens on this machine.
import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { layoutRecord, readLayout } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  acquireKafka,
  kafka,
  launch,
  launchTandem,
  runTandem,
  TANDEM,
  tempDir,
  type TempDir,
  uniquePrefix,
  until,
  withoutTestVariables,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { SteadySender } from '../../harness/load/steady-sender.ts';

const describeWith = await requires(kafka);

const FILE = '--config.file=etc/tandem.yaml';
const BOTH_LINES = /--web\.listen-address=:9464.*--web\.listen-address=127\.0\.0\.1:9464/u;
const STORE = { forward: { targets: [{ name: 'store', url: 'http://127.0.0.1:1/write' }] } };

let folder: TempDir;
let data = '';
beforeEach(() => {
  folder = tempDir('first-start');
  data = join(folder.path, 'etc', 'data');
  mkdirSync(join(folder.path, 'etc'));
  configure({});
});
afterEach(() => folder.remove());

function configure(config: object): void {
  writeFileSync(join(folder.path, 'etc', 'tandem.yaml'), JSON.stringify({ ...STORE, ...config }));
}

async function run(...args: string[]): Promise<{ readonly code: number | null; readonly output: string }> {
  const { exit, output } = await runTandem([...args, FILE], { cwd: folder.path });
  return { code: exit.code, output };
}

/** Starts the service with the usual umask, stops it once it is ready at localhost, and returns its log. */
async function startAndStop(...flags: string[]): Promise<string> {
  const started = await launch({
    name: 'tandem-forward',
    command: 'sh',
    args: ['-c', 'umask 022 && exec "$@"', 'sh', process.execPath, TANDEM, 'forward', FILE, ...flags],
    cwd: folder.path,
    env: withoutTestVariables(),
    ready: () =>
      fetch('http://localhost:9464/-/ready').then(
        ({ ok }) => ok,
        () => false,
      ),
  });
  await started.stop();
  return started.output.sinceMark;
}

function openToOthers(path: string): readonly string[] {
  const names = ['.', ...readdirSync(path, { recursive: true, encoding: 'utf8' })];
  return names.filter((name) => (statSync(join(path, name)).mode & 0o007) !== 0);
}

test('a new log lies beside its file, is private, and needs no address after a restore either', async () => {
  expect(await startAndStop()).toMatch(/msg=listening.*address=127\.0\.0\.1:9464.*--web\.listen-address=:9464/u);
  expect([existsSync(join(folder.path, 'data')), openToOthers(data)]).toEqual([false, []]);
  expect(await run('log', 'backup', 'backup')).toMatchObject({ code: 0 });
  expect(openToOthers(join(folder.path, 'backup'))).toEqual([]);
  rmSync(data, { recursive: true });
  expect(await run('log', 'restore', 'backup')).toMatchObject({ code: 0 });
  await startAndStop();
});

test('the log of an earlier release needs an address, and then becomes private', async () => {
  expect(await run('topics', 'create')).toMatchObject({ code: 0 });
  rmSync(join(data, 'loopback-by-default'));
  for (const path of [data, join(data, 'log')]) chmodSync(path, 0o755);
  expect(await run('forward')).toEqual({ code: 2, output: expect.stringMatching(BOTH_LINES) });
  await startAndStop('--web.listen-address=127.0.0.1:9464');
  expect(openToOthers(data)).toEqual([]);
  expect(await run('forward')).toEqual({ code: 2, output: expect.stringMatching(BOTH_LINES) });
});

test('a log in the working directory is not left behind', async () => {
  expect(await run('topics', 'create', '--storage.path=data')).toMatchObject({ code: 0 });
  expect(await run('forward')).toEqual({ code: 2, output: expect.stringMatching(/storage: \{ path: '.*\/data' \}/u) });
  expect(existsSync(data)).toBe(false);
});

describeWith('on Kafka', () => {
  test('new topics need no address and no disk, and those of an earlier release need an address', async () => {
    await using stack = new AsyncDisposableStack();
    const { brokers } = stack.adopt(await acquireKafka(), (broker) => broker.stop());
    const prefix = uniquePrefix('first-start');
    configure({ stream: { driver: 'kafka', partitions: 1, kafka: { brokers, topic_prefix: prefix } } });
    expect(await run('topics', 'create')).toMatchObject({ code: 0 });
    await startAndStop();
    expect(existsSync(data)).toBe(false);

    const log = await openKafkaLog({ brokers, clientId: 'first-start' });
    const topic = `${prefix}layout`;
    const layout = await readLayout(log, topic);
    if (layout !== undefined) await log.append([layoutRecord(topic, { ...layout, isLoopbackByDefault: undefined })]);
    await log.close();
    const { code, output } = await run('forward');
    expect([code === 0, output]).toEqual([false, expect.stringMatching(BOTH_LINES)]);
  });

  test('undelivered samples of the embedded log are left behind only at the operator’s word', async () => {
    await using stack = new AsyncDisposableStack();
    const { brokers } = stack.adopt(await acquireKafka(), (broker) => broker.stop());
    const up = await launchTandem({ command: 'up', config: JSON.stringify(STORE), dir: join(folder.path, 'etc') });
    stack.defer(async () => {
      await up.stop();
    });
    const sender = new SteadySender({ url: up.url, cluster: 'prod', replica: 'a', intervalMs: 1000 });
    sender.start();
    await until(() => sender.sent.length > 2, { what: 'samples to be acknowledged' });
    await sender.stop();
    await up.stop();

    const prefix = uniquePrefix('first-start');
    configure({ stream: { driver: 'kafka', partitions: 1, kafka: { brokers, topic_prefix: prefix } } });
    expect(await run('topics', 'create', '--storage.path=other-machine')).toMatchObject({ code: 0 });
    const { code, output } = await run('forward');
    expect([code === 0, output]).toEqual([false, expect.stringContaining('has undelivered samples')]);
    expect(await run('topics', 'create', '--empty')).toMatchObject({ code: 0 });
    await startAndStop();
  });
});
