import { cp } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { LeaseStore } from '@tandem/leases';
import { openEmbeddedLeaseStore } from '@tandem/leases/embedded';
import { openRedisLeaseStore } from '@tandem/leases/redis';
import type { Log } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { openKafkaLog } from '@tandem/log/kafka';
import { rejectRecord, rejectRetriedRecord, replayRecord } from '@tandem/records';
import {
  fetchDecisions,
  kafkaProcess,
  redisCommand,
  redisServer,
  startKafka,
  startRedisServer,
  until,
  untilPasses,
  Webhook,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { countOf, type Sample } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { getJson } from '../../harness/stage/query.ts';
import { clusterStatus, metric } from '../../harness/stage/tandem-api.ts';
import { readTopic } from '../../harness/stage/topics.ts';
import { addedGroup, incompleteUntil } from './changes.ts';
import { type Driver, oldSurface, type Recording, unpack } from './fixtures.ts';
import { auditOf, HeldWork, recordedGroups, ruleAlerts, THROTTLED } from './held-work.ts';
import { has, OLD_COMMITS, type OldCommit } from './old-build.ts';
import { FAULTY_CLUSTERS, OpenWork, scrapesIn, SLOW_EVERY, SUBQUERY_STEPS } from './open-work.ts';
import { OPERATED_LABELS, OperatedPair, PINNED } from './operated-pair.ts';
import { aggregatesIn, RuledTenant } from './own-clocks.ts';
import { faketime, type PastClock, pastClock } from './past-clock.ts';
import { CLUSTERS, rollupsIn, Scrapes, WATERMARK_DELAY_MS } from './scrapes.ts';
import { OPERATED, RULED, Site, untilFlushed } from './site.ts';

const LOGS = {
  embedded: { title: 'a data folder', suite: await requires(faketime) },
  kafka: { title: 'Kafka and Redis data', suite: await requires(faketime, kafkaProcess, redisServer) },
} as const;

/** A view and an action of the console, for the routes that take a name. */
const NAMED: Readonly<Record<string, string>> = { views: 'session', actions: 'steerPair' };

/** The broker lives for a minute, in which no segment expires or can be compacted. */
const UNTIDY = {
  'log.retention.check.interval.ms': '600000',
  'log.cleaner.backoff.ms': '600000',
  'replica.high.watermark.checkpoint.interval.ms': '600000',
};

async function restoreServers(
  site: Site,
  old: Recording,
  { env }: PastClock,
): Promise<{ brokers: readonly string[]; redisUrl: string }> {
  const { brokers } = site.own(await startKafka({ dataFrom: join(site.dir, 'data'), env, properties: UNTIDY }));
  const { port } = site.own(await startRedisServer({ name: 'redis' }));
  for (const [key, fields] of Object.entries(old.redis)) await redisCommand({ port }, 'HSET', key, ...fields);
  return { brokers, redisUrl: `redis://127.0.0.1:${port}` };
}

async function rejectedSamples(log: Log): Promise<number> {
  let count = 0;
  for await (const { record } of readTopic(log, 'tandem.rejects')) {
    if (rejectRetriedRecord.is(record.headers) || replayRecord.is(record.headers)) continue;
    const reject = rejectRecord.decode(record);
    if (!reject.ok) throw new Error(reject.problem);
    const { sourceTopic, headers, value } = reject.value;
    if (sourceTopic !== 'tandem.deduped' || value === null || !CLUSTERS.some((name) => name === headers['cluster']))
      continue;
    count += decodeBody(headers['protocol']?.startsWith('2.0') === true ? 'v2' : 'v1', value).flatMap(
      ({ samples }) => samples,
    ).length;
  }
  return count;
}

/** The ledger no longer counts these two figures of a switch, and the changelog names them. */
function stillShown(reports: Recording['reports']): Recording['reports'] {
  const text = JSON.stringify(reports, (key, value: unknown) =>
    key === 'held' || key === 'widest_seam_seconds' ? undefined : value,
  );
  return JSON.parse(text) as Recording['reports'];
}

const HISTORY = 'ha history prod --json';
const LEDGER = 'ha ledger prod --json';

function isElection(entry: unknown): entry is Record<string, unknown> {
  return typeof entry === 'object' && entry !== null && 'epoch' in entry;
}

function containing(entry: Record<string, unknown>): unknown {
  return expect.objectContaining(entry);
}

/** Each commit has a test file that calls this, so that the commits are tested side by side. */
export function describeStoredData(commit: OldCommit, driver: Driver): void {
  const { title, suite } = LOGS[driver];
  suite(`today's build on ${title} from ${commit}`, () => {
    // The targets are named for how they treated the old build. All of them accept samples now.
    const store = new Recorder();
    const down = new Recorder();
    const rejecting = new Recorder();
    const throttling = new Recorder();
    const hasHeldWork = has(commit, 'heldWork');
    const reduced = new Recorder();
    const hasOwnClocks = has(commit, 'ownClocks');
    const hasChanges = has(commit, 'changes');
    const hasOperatedPair = has(commit, 'operatedPair');
    const rawTargets = { store, down, rejecting, ...(hasHeldWork && { throttling }) };
    const targets = { ...rawTargets, ...(hasOwnClocks && { reduced }) };
    const reports: Record<string, unknown> = {};
    let site: Site;
    let old: Recording;
    let webhook: Webhook;
    let log: Log;
    let leases: LeaseStore;
    let oldLeases: Awaited<ReturnType<LeaseStore['list']>>;
    let scrapes: Scrapes;
    /** The time of the third scrape that today's build receives. */
    let pastUpgradeMs: number;
    let url: string;
    let clock: PastClock;
    let audit: object | null;

    beforeAll(async () => {
      site = new Site();
      old = unpack(commit, driver, site.dir);
      clock = await pastClock(old.endedAtMs);
      const servers = driver === 'kafka' ? await restoreServers(site, old, clock) : undefined;
      for (const target of Object.values(targets)) site.own(await target.start());
      webhook = site.own(await Webhook.start());
      const urls = Object.fromEntries(Object.entries(targets).map(([name, { writeUrl }]) => [name, writeUrl]));
      // The tenant's file is broken, so its rule can only come from the last good version in the log.
      const tenantRules = hasOwnClocks ? 'groups: [' : undefined;
      const groups = recordedGroups(commit) + (hasChanges ? addedGroup(2) : '');
      await site.configure({ commit, clock, servers, targets: urls, webhook, groups, tenantRules });

      // Services refuse Kafka until the command has migrated it. `tandem up` migrates a data folder by itself, and then
      // adds to its history at once, so the commands read a migrated copy. Not so with a renamed pair, because the
      // migration then delivers the backlog, and a copy would deliver it a second time.
      const isCopied = servers === undefined && !hasOperatedPair;
      const migrated = isCopied ? ' --storage.path=copy' : '';
      if (servers) await expect(site.launch('up')).rejects.toThrow('tandem migrate');
      if (isCopied) await cp(join(site.dir, 'data'), join(site.dir, 'copy'), { recursive: true });
      // The releases take turns with the steps. `interrupted.e2e.ts` has every write.
      if (servers) await site.killAt('migrate', new RegExp(`^step ${OLD_COMMITS.indexOf(commit) + 2} of`, 'mu'));
      await site.run(`migrate${migrated}`);
      await settleAll(
        Object.keys(old.reports).map(async (command) => {
          reports[command] = JSON.parse(await site.run(command + migrated));
        }),
      );
      const openLeases = async (folder: string): Promise<LeaseStore> =>
        site.own(
          servers
            ? openRedisLeaseStore({ url: servers.redisUrl, keyPrefix: 'tandem.', timeoutMs: 30_000 })
            : await openEmbeddedLeaseStore({ path: join(site.dir, folder, 'log'), now: clock.now }),
        );
      oldLeases = await (await openLeases(isCopied ? 'copy' : 'data')).list();

      ({ url } = await site.launch('up'));
      // Today's audit adds to the results after a minute.
      if (hasHeldWork) audit = await auditOf(url);
      leases = await openLeases('data');
      log = site.own(
        servers
          ? await openKafkaLog({ brokers: servers.brokers, clientId: 'audit' })
          : await openEmbeddedLog({ path: join(site.dir, 'data/log'), now: clock.now }),
      );
    });
    beforeAll(async () => {
      const others = [
        ...(old.faults ? [new OpenWork(old.faults)] : []),
        ...(hasHeldWork ? [new HeldWork(old.scrapes)] : []),
        ...(old.ownClocks ? [new RuledTenant()] : []),
        ...(hasOperatedPair ? [new OperatedPair()] : []),
      ];
      scrapes = new Scrapes(old.firstScrapeMs, { count: old.scrapes, others, now: clock.now });
      pastUpgradeMs = scrapes.newestMs + 3000;
      // The slow series must be scraped again, and the lost target must recover.
      while (scrapes.count < (old.faults?.recoveredScrape ?? 0) + SLOW_EVERY) await scrapes.send(url);
      // This takes the watermark past the upgrade, also for the late cluster. It may trail a backlog by half a minute,
      // and more scrapes do not shorten that.
      while (scrapes.newestMs < pastUpgradeMs + 2 * WATERMARK_DELAY_MS) await scrapes.send(url);
      scrapes.stopCatchingUp();
      const isRolledUp = (): boolean => rollupsIn(store).some(({ timestampMs }) => timestampMs > pastUpgradeMs);
      await scrapes.sendUntil(url, 'a roll-up of new scrapes', isRolledUp);
      if (hasHeldWork) {
        const isPaged = (): boolean => ['Beginning', 'Ending'].every((name) => webhook.about(name).length > 0);
        if (!isPaged()) await scrapes.sendUntil(url, 'the pages of the rules', isPaged);
      }
      for (const target of Object.values(rawTargets)) await scrapes.untilDelivered(target);
    });
    afterAll(() => site.stop());

    // Where the old build has renamed `store`, only the log's list of targets leads to its position.
    test.each(CLUSTERS)('each target gets the samples of %s that it lacked, once and in order', (cluster) => {
      expect(store.samples(cluster)).toEqual(scrapes.expected(old.delivered));
      expect(down.samples(cluster)).toEqual(scrapes.expected());
    });

    test('rejected samples stay readable and are not sent again', async () => {
      const rejected = new Scrapes(old.firstScrapeMs, { count: old.delivered }).expected();
      expect(await rejectedSamples(log)).toBe(countOf(rejected) * CLUSTERS.length);
      expect(rejecting.samples('prod')).toEqual(scrapes.expected(old.delivered));
    });

    test('the election history, the ledger, the notification log and the rejects read the same', () => {
      const shown = stillShown(old.reports);
      // A migration that delivers the backlog adds its settings to the history, and those samples to the ledger.
      const { [HISTORY]: history, [LEDGER]: _ledger, ...others } = shown;
      const grown = {
        ...others,
        [HISTORY]: expect.arrayContaining([history].flat().filter(isElection).map(containing)),
      };
      expect(reports).toMatchObject(hasOperatedPair ? grown : shown);
    });

    test('elections and pins stay in force', async () => {
      expect(await clusterStatus(url, 'prod')).toMatchObject({ epoch: 2, elected: { replica: 'b', pinned: true } });
      expect(await clusterStatus(url, 'wide')).toMatchObject({ epoch: 1, shards: 2, elected: { replica: 'a' } });
    });

    test('leases are read and taken over', async () => {
      const elected = [
        ...(old.faults ? [{ cluster: 'anonymous/fill', replica: 'a', epoch: 1 }] : []),
        ...(hasHeldWork ? [{ cluster: 'anonymous/late', replica: 'a', epoch: 1 }] : []),
        { cluster: 'anonymous/prod', replica: 'b', epoch: 2 },
        ...(old.faults ? [{ cluster: 'anonymous/seam', replica: 'b', epoch: 2 }] : []),
        { cluster: 'anonymous/wide', replica: 'a', epoch: 1 },
        ...(hasOwnClocks ? [{ cluster: `${RULED}/${RULED}`, replica: 'a', epoch: 1 }] : []),
        ...(hasHeldWork ? [{ cluster: `${THROTTLED}/${THROTTLED}`, replica: 'a', epoch: 1 }] : []),
      ];
      // The pair with the Operator's labels gets another name, and so a new lease.
      const isKept = ({ cluster }: { readonly cluster: string }): boolean => !cluster.startsWith(`${OPERATED}/`);
      // The first two releases kept embedded leases in a folder that nobody reads now. Dedup writes them again.
      const areStored = driver === 'kafka' || has(commit, 'journal');
      expect(oldLeases.filter(isKept)).toMatchObject(areStored ? elected : []);
      const oldOwners = new Set(oldLeases.map(({ owner }) => owner));
      await untilPasses('the leases to change owner', async () => {
        const taken = (await leases.list()).filter(({ owner }) => !oldOwners.has(owner));
        expect(taken.filter(isKept)).toMatchObject(elected);
      });
    });

    test('roll-ups continue with the next evaluation, and their windows hold the old samples', async () => {
      const results = rollupsIn(store);
      expect(results).toEqual(scrapes.expectedRollups(old.lastRollupMs + 1000, results.length));
      await untilPasses('the result on /federate', async () => {
        expect(await (await fetch(`${url}/federate?match[]=all:samples:count`)).text()).toMatch(/^all:samples:count/m);
      });
    });

    test('undelivered roll-ups arrive once', async () => {
      await until(() => rollupsIn(down).some(({ timestampMs }) => timestampMs > old.lastRollupMs), {
        what: 'old roll-ups',
      });
      const results = rollupsIn(down);
      expect(results).toEqual(scrapes.expectedRollups(Math.ceil(old.firstScrapeMs / 1000) * 1000, results.length));
    });

    if (has(commit, 'openWork')) {
      test.each(FAULTY_CLUSTERS)('the %s that was open goes on without a gap, a double or an end', async (cluster) => {
        const numbers = Array.from({ length: scrapes.count }, (_, number) => number);
        await until(() => scrapesIn(down, cluster, 'fast').at(-1) === numbers.at(-1), { what: 'the newest scrape' });
        const stored = scrapesIn(down, cluster, 'fast');
        // The elected replica has not scraped the target until it recovers, and a fill needs the header `targets`.
        const mayLack = (number: number): boolean =>
          cluster === 'fill' &&
          !has(commit, 'targetsHeader') &&
          number >= old.delivered &&
          number < (old.faults?.recoveredScrape ?? 0);
        expect(stored).toEqual(numbers.filter((number) => !mayLack(number) || stored.includes(number)));
        expect(scrapesIn(down, cluster, 'slow')).toEqual(
          cluster === 'seam' ? numbers.filter((number) => number % SLOW_EVERY === 0) : [],
        );
        expect([...down.markers(cluster).keys()].filter((series) => !series.includes('early'))).toEqual([]);
      });

      test('a long window keeps its old sample, and a subquery its steps', async () => {
        const results = (cluster: string): readonly number[] => rollupsIn(down, cluster).map(({ value }) => value);
        for (const cluster of ['window', 'subquery']) {
          await until(() => rollupsIn(down, cluster).some(({ timestampMs }) => timestampMs > old.lastRollupMs + 2000), {
            what: `new results of the ${cluster}`,
          });
        }
        expect(new Set(results('window'))).toEqual(new Set([1]));
        expect(results('subquery')).toEqual(results('subquery').map((_, index) => Math.min(index + 1, SUBQUERY_STEPS)));
      });
    }

    if (hasHeldWork) {
      test('a tenant that was refused catches up, and the other tenant gets nothing again', async () => {
        const numbers = Array.from({ length: scrapes.count }, (_, number) => number);
        const caughtUp = (): readonly number[] => scrapesIn(throttling, THROTTLED, 'fast');
        await until(() => caughtUp().at(-1) === numbers.at(-1), { what: 'the newest scrape of the tenant' });
        expect(caughtUp()).toEqual(numbers);
        for (const cluster of CLUSTERS) expect(throttling.samples(cluster)).toEqual(scrapes.expected(old.delivered));
      });

      test('an average is right at every evaluation, also where the old build had computed a part of it', async () => {
        const results = (): readonly Sample[] =>
          rollupsIn(down, 'average').filter(({ timestampMs }) => timestampMs >= old.firstScrapeMs);
        await until(() => results().length > old.scrapes, { what: 'the averages of all old scrapes' });
        // Twelve series have the number of the scrape, and one has 0.
        expect(results()).toEqual(
          results().map((_, number) => ({
            timestampMs: (Math.ceil(old.firstScrapeMs / 1000) + number) * 1000,
            value: expect.closeTo((number * 12) / 13, 9),
          })),
        );
      });

      test('alerts of rules keep their state, and only those that change are paged', async () => {
        const { Firing, Pending } = old.held?.alerts ?? {};
        expect(await ruleAlerts(url)).toEqual({
          Firing: { ...Firing, state: 'firing' },
          Pending: { ...Pending, state: 'pending' },
          Beginning: { activeAt: expect.any(String), state: 'firing' },
        });
        const pages = webhook.deliveries.map(({ alerts, status }) => `${alerts[0]?.labels['alertname']} ${status}`);
        expect(pages.toSorted()).toEqual(['Beginning firing', 'Ending resolved']);
      });

      test('the series ALERTS of a firing alert goes on without a gap or a double', async () => {
        const timesMs = (): number[] =>
          [...down.samples('late')]
            .filter(([series]) => series.includes('Firing') && series.includes('firing'))
            .flatMap(([, samples]) => samples.map(({ timestampMs }) => timestampMs));
        await until(() => timesMs().some((timeMs) => timeMs > old.lastRollupMs + 2000), { what: 'new evaluations' });
        const firedAtMs = Date.parse(old.held?.alerts['Firing']?.activeAt ?? '') + 2000;
        expect(timesMs()).toEqual(timesMs().map((_, index) => firedAtMs + index * 1000));
      });

      test('the console shows the results of the old audit', () => {
        expect(audit).toMatchObject({ faults: 0, ...old.held?.audit });
      });
    }

    if (hasOwnClocks) {
      test('a tenant’s stored rule goes on without a gap or a double, although its file is broken', async () => {
        const results = (): readonly Sample[] => rollupsIn(down, 'own');
        await scrapes.sendUntil(url, 'results for new scrapes', () => (results().at(-1)?.value ?? 0) > old.scrapes);
        const first = results()[0]?.value ?? Infinity;
        expect(first).toBeLessThan(old.delivered);
        expect(results()).toEqual(
          results().map((_, index) => ({
            timestampMs: (Math.ceil(old.firstScrapeMs / 1000) + first + index) * 1000,
            value: first + index,
          })),
        );
      });

      test('an aggregated counter goes on from its last value, and its raw series stay away', async () => {
        const { timestampMs = 0, value = 0 } = old.ownClocks?.lastAggregate ?? {};
        // Forward dates aggregates eight seconds later than rollup did.
        const isPastUpgrade = (): boolean => (aggregatesIn(reduced).at(-1)?.timestampMs ?? 0) > pastUpgradeMs + 8000;
        await scrapes.sendUntil(url, 'aggregates of new scrapes', isPastUpgrade);
        // Each of six series grows by 1 in a second.
        const samples = aggregatesIn(reduced);
        expect(samples.map((sample) => sample.value)).toEqual(samples.map((_, index) => value + (index + 1) * 6));
        const stepsMs = samples.map(
          (sample, index) => sample.timestampMs - (samples[index - 1]?.timestampMs ?? timestampMs),
        );
        expect(stepsMs.filter((stepMs) => stepMs !== 1000)).toEqual(has(commit, 'forwardAggregates') ? [] : [9000]);
        // The raw series get only the stale markers that hand them over.
        expect([...reduced.samples('prod').values()].filter(({ length }) => length > 0)).toHaveLength(1);
      });
    }

    if (has(commit, 'forwardAggregates')) {
      test('no total of the aggregates begins anew', async () => {
        expect(await metric(url, 'tandem_forward_aggregated_samples_total')).toBeGreaterThan(0);
        expect(await metric(url, 'tandem_forward_aggregate_restarts_total')).toBe(0);
      });
    }

    if (hasChanges) {
      test('added rules keep their beginning through an edit of their labels or their expression', async () => {
        await scrapes.sendUntil(url, 'the edited rules', () => rollupsIn(store, 'edition').at(-1)?.value === 2);
        const time = await until(() => incompleteUntil(url), { what: 'the status of their reader', intervalMs: 250 });
        expect(time).toBe(old.windows?.incompleteUntil);
      });

      test('the long windows keep their size', async () => {
        expect(old.windows?.windowBytes).toBeGreaterThan(0);
        expect(await metric(url, 'tandem_rollup_long_window_stored_bytes')).toBe(old.windows?.windowBytes);
      });
    }

    if (hasOperatedPair) {
      test('a pair with the Operator’s labels keeps its pin under its new name, without a gap or a double', async () => {
        const { cluster, prometheus } = OPERATED_LABELS;
        const numbers = Array.from({ length: scrapes.count }, (_, number) => number);
        await until(() => scrapesIn(down, cluster, 'fast').at(-1) === numbers.at(-1), { what: 'the newest scrape' });
        expect(scrapesIn(down, cluster, 'fast')).toEqual(numbers);
        const latenessMs = rollupsIn(store, cluster).map(({ timestampMs }) => (timestampMs - old.firstScrapeMs) % 1000);
        expect(new Set(latenessMs)).toEqual(new Set([PINNED.laterMs]));
        expect(await clusterStatus(url, `${cluster}//${prometheus}`)).toMatchObject({
          epoch: 2,
          elected: { replica: PINNED.replica, pinned: true },
        });
        // Nobody misses a name that has only guests.
        expect(await clusterStatus(url, prometheus)).toMatchObject({ hasOnlyGuests: true });
      });
    }

    test('alerts and silences survive, and the only further notification is the resolution', async () => {
      await untilFlushed(url);
      const responses = Object.keys(old.responses).map(async (path) => [path, await getJson(url + path)]);
      expect(Object.fromEntries(await Promise.all(responses))).toMatchObject(old.responses);
      await until(async () => (await fetchDecisions({ url }, 'Notified')).some(({ outcome }) => outcome === 'sent'), {
        what: 'the old decision in the index',
      });
      expect(
        hasHeldWork ? ['Notified', 'Silenced'].flatMap((name) => webhook.about(name)) : webhook.deliveries,
      ).toEqual([]);
      await site.resolveAlert(url);
      expect(await webhook.waitForDeliveries('Notified', 1)).toMatchObject([{ status: 'resolved' }]);
    });

    test.each(['rollup', 'alerts', 'alerts_index'])('%s skips no record as unreadable', async (reader) => {
      expect(await metric(url, `tandem_${reader}_unreadable_records_total`)).toBe(0);
    });

    test('every old route is served', async () => {
      const unserved = [];
      for (const [kind, method = '', path = ''] of Object.keys(oldSurface(commit)).map((name) => name.split(' '))) {
        if (kind !== 'request') continue;
        const response = await fetch(
          url + path.replace(/(\w+)\/\{name\}/, (_, of: string) => `${of}/${NAMED[of] ?? ''}`),
          { method },
        );
        await response.arrayBuffer();
        if ([404, 405].includes(response.status)) unserved.push(`${method} ${path}`);
      }
      expect(unserved).toEqual([]);
    });
  });
}
