import { appendFile, cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Log } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import { auditRecord, clusterKey } from '@tandem/records';
import { acquireKafka, acquireRedis, kafka, redis, uniquePrefix, until, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { Sample } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { clusterStatus, untilSeen } from '../../harness/stage/tandem-api.ts';
import { oldBuild, type OldCommit } from './old-build.ts';
import { ORDER, Rollout } from './rollout.ts';
import { CLUSTERS, rollupsIn } from './scrapes.ts';
import { Site, untilFlushed } from './site.ts';

const TIMEOUT_MS = 900_000;

/** It reads a range of a recorded series, which gives it another id in today's build. The result counts evaluations. */
const READING_GROUP = `
  - name: reading
    interval: 1s
    rules:
      - { record: 'all:series', expr: 'count(scrape_number)', labels: { cluster: read } }
      - { record: 'all:evaluations', expr: 'sum(count_over_time(all:series[30m]))', labels: { cluster: reading } }
`;

/** Drops exact repeats, and keeps the order of first arrival. */
function distinct(samples: readonly Sample[]): Sample[] {
  return [...new Map(samples.map((sample) => [`${sample.timestampMs} ${sample.value}`, sample])).values()];
}

/** Stores a result of the audit in each partition, because the audit itself needs minutes for its first one. */
async function storeAudits(log: Log, topic: string): Promise<void> {
  const tenant = 'anonymous';
  const cluster = 'prod';
  const toMs = Date.now();
  const span = { fromMs: toMs - 60_000, toMs };
  const examples = [{ kind: 'gap', series: 'up', ...span, replica: 'a', sampleMs: toMs - 30_000 }];
  const record = auditRecord.encode({ tenant, cluster, shard: null, ...span, oneIn: 1, faults: 1, lost: 0, examples });
  const key = clusterKey(tenant, cluster);
  const length = await log.partitions(topic);
  await log.append(Array.from({ length }, (_, partition) => ({ topic, partition, key, ...record })));
}

interface Stage {
  readonly site: Site;
  readonly store: Recorder;
  readonly webhook: Webhook;
  readonly rollout: Rollout;
  readonly prefix: string;
  /** The time of the last roll-up before the upgrade. */
  readonly oldRollupMs: number;
}

/** Starts the old build's services under load, with a pin, an alert and a silence. */
async function startOld(
  site: Site,
  oldTandem: string,
  servers?: { brokers: readonly string[]; redisUrl: string },
): Promise<Stage> {
  const store = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  const prefix = uniquePrefix('upgrade');
  await site.configure({ servers, prefix, targets: { store: store.writeUrl }, webhook });
  await appendFile(join(site.dir, 'rules.yml'), READING_GROUP);
  await site.run('topics create', oldTandem);
  const rollout = new Rollout(site, store, webhook);
  await settleAll(ORDER.filter((service) => service !== 'rollup').map((service) => rollout.start(service, oldTandem)));
  // On empty partitions rollup would follow the wall clock, past the backlog of scrapes.
  await rollout.scrapes.send(rollout.url('ingest'));
  await rollout.scrapes.untilDelivered(store);
  await rollout.start('rollup', oldTandem);
  await rollout.flow();
  await untilSeen(rollout.url('dedup'), 'prod', 'b');
  await site.run('ha pin prod b --force --timeout=1m', oldTandem);
  await site.raiseAlerts(rollout.url('alerts'));
  await untilFlushed(rollout.url('alerts'));
  return { site, store, webhook, rollout, prefix, oldRollupMs: rollupsIn(store).at(-1)?.timestampMs ?? 0 };
}

function counted(store: Recorder): Sample[] {
  return distinct([...store.samples('reading').values()].flat());
}

async function expectUpgraded({ store, rollout, oldRollupMs }: Stage): Promise<void> {
  expect(await clusterStatus(rollout.url('dedup'), 'prod')).toMatchObject({
    epoch: 2,
    elected: { replica: 'b', pinned: true },
  });

  const upgradedMs = rollupsIn(store).at(-1)?.timestampMs ?? 0;
  await until(() => counted(store).some(({ timestampMs }) => timestampMs >= upgradedMs), { what: 'the reading group' });
  const firstMs = counted(store)[0]?.timestampMs ?? 0;
  expect(firstMs).toBeLessThanOrEqual(oldRollupMs);
  expect(counted(store)).toEqual(counted(store).map((_, at) => ({ timestampMs: firstMs + at * 1000, value: at + 1 })));
}

async function expectNothingLost({ site, store, webhook, rollout }: Stage, sinceMs: number): Promise<void> {
  const { scrapes } = rollout;
  expect(rollout.problems).toEqual([]);
  for (const cluster of CLUSTERS) {
    const stored = Array.from(store.samples(cluster), ([series, samples]) => [series, distinct(samples)] as const);
    expect(new Map(stored)).toEqual(scrapes.expected());
  }
  const results = distinct(rollupsIn(store));
  expect(results).toEqual(scrapes.expectedRollups(results[0]?.timestampMs ?? 0, results.length));
  expect(counted(store).at(-1)?.timestampMs).toBeGreaterThan(sinceMs);
  await site.resolveAlert(rollout.url('alerts'));
  await webhook.waitForDeliveries('Notified', 2);
  expect(webhook.deliveries).toMatchObject([{ status: 'firing' }, { status: 'resolved' }]);
}

async function expectRollingUpgrade(site: Site, oldTandem: string): Promise<void> {
  const { brokers } = site.own(await acquireKafka());
  const stage = await startOld(site, oldTandem, { brokers, redisUrl: site.own(await acquireRedis()).url });
  const { rollout, prefix } = stage;
  await site.run('check config');
  await site.run('topics create');
  for (const service of ORDER) await rollout.replace(service);
  await expectUpgraded(stage);

  await site.run('ha release prod --timeout=1m');
  await site.run('ha pin prod a --force --timeout=1m');
  const history = await site.run('ha history prod --json', oldTandem);
  await storeAudits(site.own(await openKafkaLog({ brokers, clientId: 'upgrade' })), `${prefix}commands`);
  // The output includes any note about records that cannot be read.
  expect(await site.run('ha history prod --json', oldTandem)).toBe(history);
  for (const service of ORDER.toReversed()) await rollout.replace(service, oldTandem);
  const rolledBackMs = rollout.scrapes.newestMs;
  await rollout.flow();
  await rollout.flow();
  expect(await clusterStatus(rollout.url('dedup'), 'prod')).toMatchObject({
    epoch: 3,
    elected: { replica: 'a', pinned: true },
  });

  await site.run('ha whatif prod --failover-timeout=1m', oldTandem);
  await site.run('ha release prod --timeout=1m', oldTandem);
  await expectNothingLost(stage, rolledBackMs);
}

async function expectUpgradeAtOnce(site: Site, oldTandem: string): Promise<void> {
  const stage = await startOld(site, oldTandem);
  const { rollout, store } = stage;
  const data = join(site.dir, 'data');
  const history = await site.run('ha history prod --json', oldTandem);
  await site.run('check config');
  const inUse = /an older version of Tandem is using it.*Stop all processes/s;
  await expect(site.run('ha history prod')).rejects.toThrow(inUse);
  await expect(site.launch('forward')).rejects.toThrow(inUse);
  await rollout.flow();

  await rollout.stopAll();
  await cp(data, `${data}.before`, { recursive: true });
  await settleAll(ORDER.map((service) => rollout.start(service)));
  await untilFlushed(rollout.url('alerts'));
  await rollout.flow();
  await expectUpgraded(stage);

  const isNewer = /has format 2, (?:but )?this version/;
  await expect(site.run('ha history prod', oldTandem)).rejects.toThrow(isNewer);
  await expect(site.launch('up', oldTandem)).rejects.toThrow(isNewer);
  const refusedMs = rollout.scrapes.newestMs;
  await rollout.flow();
  await rollout.flow();
  await rollout.scrapes.untilDelivered(store);
  await expectNothingLost(stage, refusedMs);

  await rollout.stopAll();
  await rm(data, { recursive: true });
  await rename(`${data}.before`, data);
  expect(await site.run('ha history prod --json', oldTandem)).toBe(history);
}

/** Each commit has a test file that calls this, because an upgrade takes minutes and files run side by side. */
export async function describeUpgrades(commit: OldCommit): Promise<void> {
  const build = oldBuild(commit);
  const onEmbedded = await requires(build);
  const onKafka = await requires(build, kafka, redis);
  let site: Site;
  beforeEach(() => {
    site = new Site();
  });
  afterEach(() => site.stop());

  onEmbedded(`an upgrade from ${commit} on the embedded log, with all processes stopped`, () => {
    test(
      'loses no sample, roll-up, pin or silence, notifies once, and keeps the versions apart',
      () => expectUpgradeAtOnce(site, build.script),
      TIMEOUT_MS,
    );
  });
  onKafka(`a rolling upgrade from ${commit} and its rollback, on Kafka`, () => {
    test(
      'loses no sample, roll-up, pin or silence, and notifies once',
      () => expectRollingUpgrade(site, build.script),
      TIMEOUT_MS,
    );
  });
}
