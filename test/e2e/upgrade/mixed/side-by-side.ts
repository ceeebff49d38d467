import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { acquireKafka, type Kafka, kafka, postAlert, redis, type TandemPeer, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { NumberedSender } from '../../../harness/load/numbered-sender.ts';
import { settleAll } from '../../../harness/stage/cleanup.ts';
import { dedupStatus, metric } from '../../../harness/stage/tandem-api.ts';
import { has, oldBuild, type OldCommit } from '../old-build.ts';
import { Site, untilFlushed } from '../site.ts';
import { describeArrivals } from './arrivals.ts';
import { endRun, missedBy } from './end-run.ts';
import { judge } from './judge.ts';
import { PAIRS, setStage, type Stage } from './stage.ts';

const TIMEOUT_MS = 1_200_000;
const WAIT = { intervalMs: 500, timeoutMs: 300_000 };

/** The scenarios mostly wait, so the commits share a broker and run at the same time. */
export async function describeSideBySide(commits: readonly OldCommit[]): Promise<void> {
  const describeWith = await requires(...commits.map(oldBuild), kafka, redis);

  describeWith('all services of a release and of today side by side on Kafka, under load and with failovers', () => {
    let broker: Kafka;
    beforeAll(async () => {
      broker = await acquireKafka();
    }, TIMEOUT_MS);
    afterAll(() => broker.stop());

    test.concurrent.each(commits)(
      'from %s and back: no sample is lost, rules go on, silences hold and nobody is paged twice',
      async (commit) => {
        const site = new Site();
        await expectToGoAndReturn(site, commit, broker).finally(() => site.stop());
      },
      TIMEOUT_MS,
    );
  });
}

async function expectToGoAndReturn(site: Site, commit: OldCommit, { brokers }: Kafka): Promise<void> {
  const stage = await setStage(site, commit, brokers);
  const { old, store, webhook, senders } = stage;
  await site.raiseAlerts(old.url);
  await settleAll([site.run('topics create'), untilFlushed(old.url), untilAllRecorded(stage, 0)]);

  const upgradeMs = Date.now();
  const today = await stage.launchToday();
  await handOver(stage, old, today);
  const upgradeTook = secondsSince(upgradeMs);

  // The rollback meets a silent cluster and a tenant that is set aside, of which the early builds know less.
  senders.late.isCutOff = true;
  store.refusedTenant = 'two';
  await postAlert(today, 'Later');
  await webhook.waitForDeliveries('Later', 1);
  const duePages = ['Notified firing', 'Later firing'];
  if (has(commit, 'heldWork')) {
    senders.steady.isInTrouble = true;
    await webhook.waitForDeliveries('Trouble', 1, WAIT.timeoutMs);
    senders.steady.isInTrouble = false;
    await webhook.waitForDeliveries('Trouble', 2, WAIT.timeoutMs);
    duePages.push('Trouble firing', 'Trouble resolved');
  } else await untilRecorded(stage, senders.refused);

  const rollbackMs = Date.now();
  await old.process.start();
  if (has(commit, 'reports') && !has(commit, 'configHash'))
    await until(() => today.process.output.text.includes('(an earlier build)'), { ...WAIT, what: 'the finding' });
  const missed = await handOver(stage, today, old);
  const rollbackTook = secondsSince(rollbackMs);
  senders.late.isCutOff = false;
  store.refusedTenant = undefined;
  const healedMs = Date.now();
  await settleAll([untilFlushed(old.url), untilAllRecorded(stage, healedMs)]);

  const run = await endRun(stage, { commit, upgradeMs, rollbackMs, healedMs, missed, duePages });
  const figures = [
    `${run.ledger.entries.size} samples`,
    `up in ${upgradeTook} s, ${describeArrivals(store, upgradeMs, rollbackMs)}`,
    `back in ${rollbackTook} s, ${describeArrivals(store, rollbackMs, Infinity)}`,
  ];
  process.stderr.write(`${commit}: ${figures.join('; ')}\n`);
  const findings = judge(run);
  findings.excuses.print(`the upgrade beside ${commit}`);
  expect(findings.lines).toEqual([]);
}

function secondsSince(atMs: number): number {
  return Math.round((Date.now() - atMs) / 1000);
}

/** Waits until the store has the rule's result for a scrape, by default for one that is not yet taken. */
async function untilRecorded({ store }: Stage, sender: NumberedSender, atMs = Date.now()): Promise<void> {
  const series = `${sender.options.cluster}/number`;
  await until(() => store.samples(series).some(({ timestampMs }) => timestampMs > atMs), { ...WAIT, what: series });
}

async function untilAllRecorded(stage: Stage, atMs: number): Promise<void> {
  await settleAll(Object.values(stage.senders).map((sender) => untilRecorded(stage, sender, atMs)));
}

/**
 * Lets both builds work, and stops one. One pair fails over while both run, and the other as that one leaves.
 *
 * @returns the evaluations that it counted as missed
 */
async function handOver(stage: Stage, leaving: TandemPeer, staying: TandemPeer): Promise<number> {
  const builds = [leaving, staying];
  const [first = '', second = ''] = PAIRS;
  await settleAll(builds.map(untilWorking));
  await failOver(stage, first, builds);
  const missed = await missedBy(leaving);
  await failOver(stage, second, builds, async () => {
    expect(await leaving.process.stop()).toMatchObject({ code: 0 });
  });
  return missed;
}

/** Waits until a build's ingest takes requests, and its other services hold partitions. */
async function untilWorking({ url }: TandemPeer): Promise<void> {
  await until(() => metric(url, 'tandem_ingest_requests_total'), { ...WAIT, what: `requests at ${url}` });
  const holdsPartitions = async (): Promise<boolean> => {
    const text = await (await fetch(`${url}/metrics`)).text();
    return ['dedup', 'rollup', 'forward'].every((service) => text.includes(`\ntandem_${service}_lag_records{`));
  };
  await until(holdsPartitions, { ...WAIT, intervalMs: 1000, what: `partitions for all services at ${url}` });
}

/** Stops a cluster's elected replica until the other one is elected. */
async function failOver(
  { load }: Stage,
  cluster: string,
  builds: readonly TandemPeer[],
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const electedBesides = (other?: string): Promise<string> =>
    until(
      async () => {
        const statuses = await Promise.allSettled(builds.map((build) => dedupStatus(build.url)));
        return statuses
          .flatMap((status) => (status.status === 'fulfilled' ? status.value.clusters : []))
          .find((status) => status.cluster === cluster && status.elected?.replica !== other)?.elected?.replica;
      },
      { ...WAIT, what: `an election in ${cluster}` },
    );
  const before = await electedBesides();
  await load.crashReplica(cluster, before);
  await meanwhile?.();
  await electedBesides(before);
  load.startReplica(cluster, before);
}
