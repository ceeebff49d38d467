import { tempDir, until } from '@tandem/testing';

import { AS_ADMIN } from '../../harness/stage/admin-user.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { Brokers } from './brokers.ts';
import { Client } from './client.ts';
import { Destination } from './destination.ts';
import { SecuredRedis } from './redis.ts';
import { createGeneration, type Generation, SecretVolume } from './secrets.ts';
import { configure, SERVICES, Services } from './services.ts';
import { SILENCED, Traffic } from './traffic.ts';

export interface Stage {
  readonly old: Generation;
  readonly renewed: Generation;
  readonly volume: SecretVolume;
  readonly brokers: Brokers;
  readonly redis: SecuredRedis;
  readonly destinations: readonly Destination[];
  readonly client: Client;
  readonly services: Services;
  readonly traffic: Traffic;
}

/** Starts the servers, one instance of each service and the senders, and stops them all after the work. */
export async function withStage<T>(logFile: string, work: (stage: Stage) => Promise<T>): Promise<T> {
  const folder = tempDir('long-kafka');
  const endings: (() => unknown)[] = [() => folder.remove()];
  try {
    return await work(await setUp(folder.path, logFile, (end) => endings.unshift(end)));
  } finally {
    await runAllSteps(endings);
  }
}

async function setUp(dir: string, logFile: string, atEnd: (end: () => unknown) => void): Promise<Stage> {
  const old = await createGeneration(dir, 'old');
  const renewed = await createGeneration(dir, 'renewed');
  const volume = new SecretVolume(dir);
  volume.project(old, [old]);
  // The brokers trust both authorities from the start, so the test need not restart them to rotate client certificates.
  const brokers = await Brokers.start(dir, old, [old, renewed]);
  atEnd(() => brokers.stop());
  await brokers.setPassword(old);
  const redis = await SecuredRedis.start(old);
  atEnd(() => redis.stop());
  const traffic = new Traffic();
  const store = await new Destination('store', old, traffic.takeSamples).start();
  const pager = await new Destination('pager', old, traffic.takePage).start();
  atEnd(() => Promise.all([store.stop(), pager.stop()]));
  const client = new Client(old);
  atEnd(() => client.close());

  configure(dir, volume, { brokers: brokers.secured, redis: redis.url, store: store.url, pager: pager.url });
  const services = new Services(dir, client, logFile);
  atEnd(() => services.remove(services.pods));
  const created = await services.command(['topics', 'create', '--stream.kafka.request-timeout=1m']);
  if (created.exit.code !== 0) throw new Error(`cannot create the topics: ${created.output}`);
  for (const service of SERVICES) await services.add(service);
  await silence(client, services);
  traffic.start(client, () => services.urlsOf('ingest'));
  atEnd(() => traffic.stop());
  return { old, renewed, volume, brokers, redis, destinations: [store, pager], client, services, traffic };
}

async function silence(client: Client, services: Services): Promise<void> {
  const body = JSON.stringify({
    matchers: [{ name: 'cluster', value: SILENCED, isRegex: false }],
    startsAt: new Date().toISOString(),
    endsAt: new Date(Date.now() + 86_400_000).toISOString(),
    createdBy: 'operator',
    comment: 'maintenance',
  });
  const [url = ''] = services.urlsOf('alerts');
  const isCreated = async (): Promise<boolean> =>
    (await client.ask(`${url}/api/v2/silences`, body, { ...AS_ADMIN, 'content-type': 'application/json' })).status ===
    200;
  await until(isCreated, { what: 'a silence', timeoutMs: 300_000, intervalMs: 1000 });
}
