// Forward's service on both logs, with the commands that have to find a target's position and rejects.
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { readTargetRegistry } from '@tandem/admin/log/target-registry';
import { createForward } from '@tandem/forward';
import { listRejects, retryRejects } from '@tandem/forward/replay';
import { type RepartitionedLog, topicSettings } from '@tandem/log';
import { createMetrics, type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { acquireKafka, type Kafka, kafka, tempDir, uniquePrefix, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { consumersOf, partitionLag } from '@tandem/topics';

import { configFromText } from '../../src/setup/config/load.ts';
import { forwardSettings } from '../../src/setup/config/service-settings.ts';
import { openLog } from '../../src/setup/log/drivers.ts';
import { deduped, Store } from '../commands/replay/fixture.ts';

const describeWithKafka = await requires(kafka);

describe('targets on the embedded log', () => {
  changes('embedded');
});
describeWithKafka('targets on Kafka', () => {
  changes('kafka');
});

/** Each test goes on from the one before. */
function changes(driver: 'embedded' | 'kafka'): void {
  const folder = tempDir('targets');
  const prefix = uniquePrefix('targets');
  const first = new Store();
  const second = new Store();
  const instances: ReturnType<typeof createForward>[] = [];
  const warnings: string[] = [];
  const logger: Logger = { ...NO_LOGGER, warn: (_fields, message) => void warnings.push(message) };
  let server: Kafka | undefined;
  let log: RepartitionedLog;

  function configOf(targets: readonly object[]) {
    const stream = { driver, partitions: 1, kafka: { brokers: server?.brokers, topic_prefix: prefix } };
    const quick = { queue_config: { batch_send_deadline: '0s', max_backoff: '50ms' } };
    const forward = { targets: targets.map((target) => ({ ...quick, ...target })) };
    return configFromText(JSON.stringify({ storage: { path: join(folder.path, 'data') }, stream, forward }));
  }

  function contextOf(targets: readonly object[]) {
    const settings = forwardSettings(configOf(targets));
    return { log, settings, groupPrefix: prefix, logger, userAgent: 'test', now: Date.now };
  }

  async function start(...targets: readonly object[]): Promise<void> {
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const instance = createForward({ ...contextOf(targets), metrics });
    instances.push(instance);
    await instance.start();
  }

  const stopAll = (): Promise<unknown> => Promise.all(instances.splice(0).map((instance) => instance.stop()));
  const write = (name: string): Promise<unknown> => log.append([deduped(name, Date.now(), { partitions: 1, prefix })]);

  /** Waits for a sample, and returns all that the store has got since the last call. */
  async function arrived(store: Store, last: string): Promise<string[]> {
    await until(() => store.samples.some(({ name }) => name === last), { what: `the sample ${last}` });
    return store.samples.splice(0).map(({ name }) => name);
  }

  beforeAll(async () => {
    await Promise.all([first.start(), second.start()]);
    server = driver === 'kafka' ? await acquireKafka() : undefined;
    log = await openLog(configOf([]), NO_LOGGER);
    await log.createTopics(topicSettings({ prefix, partitions: 1 }));
  });
  afterAll(async () => {
    await stopAll();
    first.stop();
    second.stop();
    await log.close();
    await Promise.all([folder.remove(), server?.stop()]);
  });

  test('one that is named at a restart gets its backlog, and nothing again', async () => {
    first.answer = (samples) => (samples.some(({ name }) => name === 'refused') ? 400 : 204);
    await start({ url: first.url });
    await write('refused');
    await write('a');
    await arrived(first, 'a');
    await stopAll();
    await write('b');
    await start({ name: 'main', url: first.url });
    expect(await arrived(first, 'b')).toEqual(['b']);
  });

  test('instances with the old and the new name share its samples', async () => {
    await start({ name: 'old', url: first.url });
    await until(async () => (await readTargetRegistry(log, prefix))[0]?.name === 'old', { what: 'the new name' });
    await write('c');
    expect(await arrived(first, 'c')).toEqual(['c']);
    await instances.shift()?.stop();
    await write('d');
    expect(await arrived(first, 'd')).toEqual(['d']);
  });

  test('a new store under the first name starts from now, also if it is down at first', async () => {
    const targets = [
      { name: 'old', url: first.url },
      { name: 'default', url: second.url },
    ];
    const { settings } = contextOf(targets);
    second.answer = () => 503;
    instances[0]?.reload(settings.targets, new Set(['old']));
    await write('e');
    expect(await arrived(first, 'e')).toEqual(['e']);
    await until(async () => (await readTargetRegistry(log, prefix)).length === 2, { what: 'the new target' });
    const ids = (await readTargetRegistry(log, prefix)).map(({ name, id }) => [name, id]);
    expect(Object.fromEntries(ids)).toEqual({ old: 'default', default: 'default.2' });
    await stopAll();
    second.answer = () => 204;
    await start(...targets);
    expect(await arrived(second, 'e')).toEqual(['e']);
    await stopAll();
  });

  test('its lag and its rejects go by its new name', async () => {
    const targets = [
      { name: 'old', url: first.url },
      { name: 'default', url: second.url },
    ];
    const consumers = (await consumersOf(log, configOf(targets))).filter(({ target }) => target !== undefined);
    const lags = await Promise.all(consumers.map((one) => partitionLag(log, one, { topic: one.topic, partition: 0 })));
    expect(lags).toEqual([{ records: 0 }, { records: 0 }]);
    const { rejects } = await listRejects(log, `${prefix}rejects`, {}, 10, await readTargetRegistry(log, prefix));
    expect(rejects).toMatchObject([{ target: 'old' }]);
    first.answer = () => 204;
    const context = {
      ...contextOf(targets),
      replicaLabelOf: () => '__replica__',
      signal: new AbortController().signal,
    };
    for await (const { outcome } of retryRejects(context, {}, () => undefined)) expect(outcome).toBe('delivered');
    expect(await arrived(first, 'refused')).toEqual(['refused']);
  });

  test('a new one starts from a time or from the oldest record if it says so', async () => {
    const written = Date.now();
    await until(() => Date.now() > written, { what: 'the next millisecond' });
    const time = new Date().toISOString();
    await write('f');
    await start(
      { name: 'timed', url: `${first.url}?2`, start_from: time },
      { name: 'all', url: `${second.url}?2`, start_from: 'oldest' },
    );
    expect(await arrived(first, 'f')).toEqual(['f']);
    expect(await arrived(second, 'f')).toEqual(['refused', 'a', 'b', 'c', 'd', 'e', 'f']);
  });

  test('one that is put back with its old start gets what it has missed, and the operator is warned', async () => {
    const kept = { name: 'all', url: `${second.url}?2` };
    const returning = { name: 'returning', url: `${first.url}?3`, start_from: 'now' };
    await stopAll();
    await start(kept, returning);
    await write('g');
    await arrived(first, 'g');
    await stopAll();
    await start(kept);
    await write('h');
    await arrived(second, 'h');
    await stopAll();
    await start(kept, returning);
    expect(await arrived(first, 'h')).toEqual(['h']);
    expect(warnings).toContainEqual(expect.stringContaining('back with its old start_from'));
  });
}
