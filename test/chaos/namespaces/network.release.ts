import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { openRedisLeaseStore } from '@tandem/leases/redis';
import {
  kafkaProcess,
  ownNamespaces,
  redisServer,
  type RedisServer,
  runTandem,
  testSeed,
  until,
  untilPasses,
  withKafkaAdmin,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { PositionWatch } from '../../harness/judge/log/position-watch.ts';
import { metric, readiness } from '../../harness/stage/tandem-api.ts';
import { RUN_TIMEOUT_MS, TARGET } from '../run.ts';
import { stoppedAfterAll } from '../stopped-after-all.ts';
import type { Host } from './network.ts';
import { type Broker, CLUSTERS, type Site, startSite } from './site.ts';

const describeWith = await requires(ownNamespaces, kafkaProcess, redisServer);

// The faults follow each other in one run, which the last test audits.
describeWith('Tandem, three brokers, Redis and a store on a network that drops packets', () => {
  const stopLater = stoppedAfterAll();
  let site: Site;
  let positions: PositionWatch;
  let tandem: readonly Host[];

  beforeAll(async () => {
    site = await startSite(stopLater);
    tandem = [site.hosts.ingest, ...site.hosts.workers];
    const log = await site.run.backend.openLog();
    stopLater({ stop: () => log.close() });
    positions = stopLater(new PositionWatch(log, site.run.backend.prefix, TARGET));
    await positions.untilAllMove();
    await site.store.untilCurrent('after the start');
  }, RUN_TIMEOUT_MS);
  afterEach(() => site.network.heal());

  const brokersBut = (one?: Broker): Host[] => site.brokers.filter((each) => each !== one).map(({ host }) => host);

  async function pick(who: 'the controller' | 'another broker'): Promise<Broker> {
    const controller = await site.cluster.controller();
    return site.run.random.pick(
      site.brokers.filter(({ process }) => (process === controller) === (who === 'the controller')),
    );
  }

  async function expectToHeal(): Promise<void> {
    site.network.heal();
    await site.store.untilCurrent('after the network healed');
  }

  /** Kafka gives the broker up, the store goes on without it, and it returns when the network heals. */
  async function expectToWorkWithout(victim: Broker): Promise<void> {
    await site.store.untilCurrent('after the cut');
    const others = site.cluster.brokers.filter((address) => !victim.process.brokers.includes(address));
    await untilPasses('Kafka to give the broker up', async () => {
      expect((await withKafkaAdmin(others, (admin) => admin.describeCluster())).brokers).toHaveLength(2);
    });
    site.network.heal();
    await site.cluster.untilInSync();
  }

  /** Returns `cluster epoch replica` for each lease on a server. */
  async function leasesOn({ port }: RedisServer): Promise<string[]> {
    const store = openRedisLeaseStore({ url: `redis://127.0.0.1:${port}`, keyPrefix: site.run.backend.prefix });
    const leases = await store.list().finally(() => store.close());
    return leases.map(({ cluster, epoch, replica }) => `${cluster.split('/').at(-1) ?? ''} ${epoch} ${replica}`);
  }

  /** Waits until a server has the leases of the replicas that dedup has elected, and no longer the `ended` one. */
  function untilAnnouncedOn(server: RedisServer, ended?: string): Promise<void> {
    return untilPasses('the elections in Redis', async () => {
      const statuses = await Promise.all(site.run.fleet.of('dedup').map((dedup) => dedup.status()));
      const elections = statuses
        .flatMap(({ clusters }) => clusters)
        .map(({ cluster, epoch, elected }) => `${cluster} ${epoch} ${elected?.replica ?? ''}`);
      const leases = await leasesOn(server);
      expect(leases).toEqual(elections.toSorted());
      expect(leases).toHaveLength(CLUSTERS.length);
      expect(leases).not.toContain(ended);
    });
  }

  test('after a failover of Redis, the new primary gets the election that only the old one had', async () => {
    const { network, hosts, redis, run } = site;
    const [former, successor] = redis.servers;
    await untilAnnouncedOn(successor);
    network.separate([hosts.redisPrimary], [hosts.redisOthers]);
    const [before = ''] = await leasesOn(successor);
    const [cluster = '', , replica = ''] = before.split(' ');
    run.note("Redis' primary is cut off from the Sentinels");
    const failover = [
      'ha',
      'failover',
      cluster,
      replica === 'a' ? 'b' : 'a',
      '--timeout=1m',
      '--config.file=tandem.yaml',
    ];
    expect(await runTandem(failover, { cwd: run.backend.dir })).toMatchObject({ exit: { code: 0 } });
    await until(async () => (await redis.primary()) === successor, { what: 'the Sentinels to fail over' });
    await untilAnnouncedOn(former, before);
    expect(await leasesOn(successor)).toContain(before);
    // The next seed takes the other way.
    const fallsSilent = testSeed() % 2 === 1;
    if (fallsSilent) network.drop([hosts.redisPrimary], tandem);
    else network.heal();
    run.note(`the old primary ${fallsSilent ? 'falls silent' : 'can be demoted'}`);
    await untilAnnouncedOn(successor);
    run.note('the new primary has the elections');
    await site.store.untilCurrent('after the failover');
  });

  test('work goes on while the controller is cut off from everybody', async () => {
    const victim = await pick('the controller');
    site.network.separate([victim.host], [...brokersBut(victim), ...tandem]);
    site.run.note('the controller is cut off');
    await expectToWorkWithout(victim);
  });

  test('work goes on while a broker that Tandem still reaches hears nothing from the other brokers', async () => {
    const victim = await pick('another broker');
    site.network.drop(brokersBut(victim), [victim.host]);
    site.run.note('a broker hears no other broker');
    await expectToWorkWithout(victim);
  });

  test('one host takes over from another whose requests reach the brokers, but which gets no answers', async () => {
    site.network.drop(brokersBut(), [site.run.random.pick(site.hosts.workers)]);
    site.run.note('a worker gets no answers from the brokers');
    await site.store.untilCurrent('after the cut');
    await untilPasses('one dedup to have all clusters', async () => {
      const statuses = await Promise.all(site.run.fleet.of('dedup').map((dedup) => dedup.status()));
      expect(statuses.map(({ clusters }) => clusters.length)).toContain(CLUSTERS.length);
    });
    await expectToHeal();
  });

  test('doctor names a broker that only Tandem cannot reach, and work resumes when it can', async () => {
    const victim = await pick('another broker');
    site.network.drop(tandem, [victim.host]);
    site.run.note('Tandem cannot send to one broker');
    const { exit, output } = await runTandem(['doctor', '--config.file=tandem.yaml'], {
      cwd: site.run.backend.dir,
      runWith: site.hosts.ingest.runWith,
    });
    expect(output).toContain(`The broker ${victim.process.brokers.join()} cannot be reached from here`);
    expect(exit.code).toBe(1);
    await expectToHeal();
  });

  test("forward resumes after the store's answers were lost", async () => {
    const { network, hosts, run } = site;
    const failedRequests = async (): Promise<number> => {
      const counts = run.fleet
        .of('forward')
        .map(({ url }) => metric(url, 'tandem_forward_retries_total', { reason: 'timeout' }));
      return (await Promise.all(counts)).reduce((sum, count) => sum + count);
    };
    const before = await failedRequests();
    network.drop([hosts.store], hosts.workers);
    run.note("the store's answers are lost");
    await until(async () => (await failedRequests()) > before, { what: 'forward to give up a request' });
    await expectToHeal();
  });

  test('Tandem resumes after it was cut off from everything, although none of its connections ever answers again', async () => {
    const { network, hosts, run } = site;
    network.separate(tandem, [...brokersBut(), hosts.redisPrimary, hosts.redisOthers, hosts.store]);
    run.note('all of Tandem is cut off');
    for (const { url } of run.fleet.of('ingest'))
      await until(async () => (await readiness(url)).status === 503, { what: 'ingest to say that it is not ready' });
    network.forgetConnections(tandem);
    await expectToHeal();
    await untilAnnouncedOn(await site.redis.primary());
  });

  test('work goes on while a broker loses its disk and returns empty', async () => {
    const { process } = await pick('the controller');
    site.run.note('the controller loses its disk');
    await Promise.all([site.cluster.replaceDiskOf(process), site.store.untilCurrent('after the loss')]);
    await site.cluster.untilInSync();
    await site.store.untilCurrent('after it leads again');
    expect(positions.falls).toEqual([]);
  });

  test('after all that, nothing acknowledged is lost, the store has one clean copy, and no offset has moved back', async () => {
    await positions.stop();
    const { findings, evaluations, repeatedRequests } = await site.run.audit();
    expect([...findings, ...positions.falls]).toEqual([]);
    expect(evaluations).toBeGreaterThan(0);
    expect(repeatedRequests).toBeLessThanOrEqual(1);
  });
});
