import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import type { Log } from '@tandem/log';
import { openKafkaLog } from '@tandem/log/kafka';
import { auditRecord, clusterKey } from '@tandem/records';
import { acquireKafka, acquireRedis, kafka, redis, uniquePrefix, until, untilPasses, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { distinct, type Sample } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { clusterStatus, metric, untilSeen } from '../../harness/stage/tandem-api.ts';
import { type RuleAlert, ruleAlerts } from './held-work.ts';
import { has, oldBuild, type OldCommit } from './old-build.ts';
import { judgeRollout } from './rollout-judge.ts';
import { ORDER, Rollout } from './rollout.ts';
import { rollupsIn } from './scrapes.ts';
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

const ALERTING_GROUP = `
  - name: alerting
    interval: 1s
    rules: [{ alert: Firing, expr: 'count(scrape_number) > 0', labels: { cluster: alerting } }]
`;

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
  readonly commit: OldCommit;
  readonly site: Site;
  readonly store: Recorder;
  readonly webhook: Webhook;
  readonly rollout: Rollout;
  readonly prefix: string;
  /** The time of the last roll-up before the upgrade. */
  readonly oldRollupMs: number;
  /** The alerts of the rules before the upgrade, if the old build has such rules. */
  readonly oldAlerts: Record<string, RuleAlert> | undefined;
}

/** Starts the old build's services under load, with a pin, an alert and a silence. */
async function startOld(
  site: Site,
  commit: OldCommit,
  servers?: { brokers: readonly string[]; redisUrl: string },
): Promise<Stage> {
  const oldTandem = oldBuild(commit).script;
  const hasAlertingRules = has(commit, 'heldWork');
  const store = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  const prefix = uniquePrefix('upgrade');
  const groups = READING_GROUP + (hasAlertingRules ? ALERTING_GROUP : '');
  // By target, one shard would have no series. After each takeover, 7b0213ac holds the watermark back for such a shard.
  const spreadBy = has(commit, 'spreadByTarget') && !has(commit, 'emptyShards') ? 'series' : undefined;
  await site.configure({ commit, servers, prefix, spreadBy, groups, targets: { store: store.writeUrl }, webhook });
  await site.run('topics create', oldTandem);
  const rollout = new Rollout(site, store, webhook);
  await settleAll(ORDER.filter((service) => service !== 'rollup').map((service) => rollout.start(service, oldTandem)));
  // On empty partitions rollup would follow the wall clock, past the backlog of scrapes.
  await rollout.scrapes.send(rollout.url('ingest'));
  await rollout.scrapes.untilDelivered(store);
  await rollout.start('rollup', oldTandem);
  await site.raiseAlerts(rollout.url('alerts'));
  await rollout.flow();
  await untilSeen(rollout.url('dedup'), 'prod', 'b');
  await site.run('ha pin prod b --force --timeout=1m', oldTandem);
  if (hasAlertingRules) await rollout.sendDuring(webhook.waitForDeliveries('Firing', 1));
  await untilFlushed(rollout.url('alerts'));
  const oldAlerts = hasAlertingRules ? await ruleAlerts(rollout.url('rollup')) : undefined;
  const oldRollupMs = rollupsIn(store).at(-1)?.timestampMs ?? 0;
  return { commit, site, store, webhook, rollout, prefix, oldRollupMs, oldAlerts };
}

function counted(store: Recorder): Sample[] {
  return distinct([...store.samples('reading').values()].flat());
}

/** Compact records are still written, and the alert of the rule has fired since the same time. */
async function expectFeaturesKept({ commit, rollout, oldAlerts }: Stage): Promise<void> {
  if (has(commit, 'compact'))
    await until(() => metric(rollout.url('ingest'), 'tandem_stream_writes_compact'), { what: 'compact records' });
  if (oldAlerts === undefined) return;
  expect(oldAlerts).toMatchObject({ Firing: { state: 'firing' } });
  await untilPasses('the alert of the rule', async () => {
    expect(await ruleAlerts(rollout.url('rollup'))).toEqual(oldAlerts);
  });
}

async function expectUpgraded(stage: Stage): Promise<void> {
  const { store, rollout, oldRollupMs } = stage;
  await expectFeaturesKept(stage);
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

/** Waits for the roll-ups of all scrapes so far. That takes the watermark's delay, in which other checks can run. */
async function expectNothingLost(
  { commit, site, store, webhook, rollout, oldAlerts }: Stage,
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const { scrapes } = rollout;
  const sinceMs = scrapes.newestMs;
  if (meanwhile) await rollout.sendDuring(meanwhile());
  await rollout.flowPast(sinceMs);
  await scrapes.untilDelivered(store);
  expect(rollout.problems).toEqual([]);
  await until(() => counted(store).some(({ timestampMs }) => timestampMs > sinceMs), { what: 'the reading group' });
  await site.resolveAlert(rollout.url('alerts'));
  await webhook.waitForDeliveries('Notified', 2);
  const pages = webhook.deliveries.map(({ status, alerts }) => `${alerts[0]?.labels['alertname']} ${status}`);
  const duePages = [...(oldAlerts === undefined ? [] : ['Firing firing']), 'Notified firing', 'Notified resolved'];
  const findings = judgeRollout({ commit, scrapes, store, rolledUpMs: sinceMs, pages, duePages });
  findings.excuses.print(`the upgrade from ${commit}`);
  expect(findings.lines).toEqual([]);
}

async function expectRollingUpgrade(site: Site, commit: OldCommit): Promise<void> {
  const oldTandem = oldBuild(commit).script;
  const { brokers } = site.own(await acquireKafka());
  const stage = await startOld(site, commit, { brokers, redisUrl: site.own(await acquireRedis()).url });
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
  await expectNothingLost(stage, async () => {
    expect(await clusterStatus(rollout.url('dedup'), 'prod')).toMatchObject({
      epoch: 3,
      elected: { replica: 'a', pinned: true },
    });
    await expectFeaturesKept(stage);
    await site.run('ha whatif prod --failover-timeout=1m', oldTandem);
    await site.run('ha release prod --timeout=1m', oldTandem);
  });
}

/** Neither a command nor a service of a build opens the data folder. */
async function expectRefusal(site: Site, reason: RegExp, service: string, script?: string): Promise<void> {
  await expect(site.run('ha history prod', script)).rejects.toThrow(reason);
  await expect(site.launch(service, script)).rejects.toThrow(reason);
}

async function expectUpgradeAtOnce(site: Site, commit: OldCommit): Promise<void> {
  const oldTandem = oldBuild(commit).script;
  const isConverted = !has(commit, 'journal');
  const stage = await startOld(site, commit);
  const { rollout } = stage;
  const data = join(site.dir, 'data');
  const history = await site.run('ha history prod --json', oldTandem);
  await site.run('check config');
  const inUse = /an older version of Tandem is using it.*(?:Stop all processes|Use the command of the version)/s;
  if (isConverted) await expectRefusal(site, inUse, 'forward');
  await rollout.flow();

  await rollout.stopAll();
  await cp(data, `${data}.before`, { recursive: true });
  await settleAll(ORDER.map((service) => rollout.start(service)));
  await untilFlushed(rollout.url('alerts'));
  await rollout.flow();
  await expectUpgraded(stage);

  if (isConverted) await expectRefusal(site, /has format 2, (?:but )?this version/, 'up', oldTandem);
  await expectNothingLost(stage);

  await rollout.stopAll();
  await rm(data, { recursive: true });
  await rename(`${data}.before`, data);
  expect(await site.run('ha history prod --json', oldTandem)).toBe(history);
}

async function onSite(commit: OldCommit, scenario: (site: Site, commit: OldCommit) => Promise<void>): Promise<void> {
  const site = new Site();
  await scenario(site, commit).finally(() => site.stop());
}

/** Each commit has a test file that calls this. An upgrade mostly waits, so files and tests run side by side. */
export async function describeUpgrades(commit: OldCommit): Promise<void> {
  const describeWith = await requires(oldBuild(commit), kafka, redis);

  describeWith(`an upgrade from ${commit} loses no sample, roll-up, pin or silence, and notifies once`, () => {
    test.concurrent(
      'on the embedded log, with all processes stopped',
      () => onSite(commit, expectUpgradeAtOnce),
      TIMEOUT_MS,
    );
    test.concurrent(
      'on Kafka, service by service and back again',
      () => onSite(commit, expectRollingUpgrade),
      TIMEOUT_MS,
    );
  });
}
