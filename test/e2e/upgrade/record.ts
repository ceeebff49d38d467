// Runs an old build and saves what it offers and what it stores. test/README.md has the command.
import { cp, mkdir, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { dirname, join } from 'node:path';

import type { Log } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  redisCommand,
  type RedisServer,
  startKafka,
  startRedisServer,
  type TandemPeer,
  until,
  Webhook,
} from '@tandem/testing';

import { inflateBody } from '../../harness/data/decode-body.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { getJson } from '../../harness/stage/query.ts';
import { metric, untilSeen } from '../../harness/stage/tandem-api.ts';
import {
  addedGroup,
  FIRST_NAMES,
  incompleteUntil,
  RETIRED,
  RETIRED_GROUP,
  RETIRED_SCRAPES,
  RetiredCluster,
} from './changes.ts';
import { type Driver, type FixtureName, fixturesOf, MANY_PARTITIONS, pack, type Recording } from './fixtures.ts';
import { countFormats, countPartitionedFormats } from './formats.ts';
import { auditOf, HeldWork, recordedGroups, ruleAlerts, ThrottlingRecorder } from './held-work.ts';
import { has, OLD_COMMITS, oldBuild, type OldCommit } from './old-build.ts';
import { FAULTY_CLUSTERS, OpenWork, scrapesIn, SLOW_EVERY } from './open-work.ts';
import { OPERATED_LABELS, OperatedPair, PINNED } from './operated-pair.ts';
import { aggregatesIn, RuledTenant, TENANT_RULES } from './own-clocks.ts';
import { type PastClock, pastClock } from './past-clock.ts';
import { rollupsIn, Scrapes } from './scrapes.ts';
import { OPERATED, Site, type SiteOptions, untilFlushed } from './site.ts';
import { referenceOf, surfaceOf } from './surface.ts';

const named = OLD_COMMITS.find((known) => known === process.argv[2]);
if (named === undefined) throw new Error(`cannot record: name one of the commits ${OLD_COMMITS.join(', ')}`);
const commit: OldCommit = named;
const OLD_BUILD = oldBuild(commit);
const OLD_TANDEM = OLD_BUILD.script;
const FIXTURES = fixturesOf(commit);
const HAS_OPEN_WORK = has(commit, 'openWork');
const HAS_HELD_WORK = has(commit, 'heldWork');
const HAS_OWN_CLOCKS = has(commit, 'ownClocks');
const HAS_CHANGES = has(commit, 'changes');
const HAS_OPERATED_PAIR = has(commit, 'operatedPair');

/** A fixture is older than every retention from the start, so a test that depends on its age fails at once. */
const RECORDED_AT_MS = Date.parse('2024-01-01T12:00:00Z');
/** Dedup's next owner waits for each cluster that has sent in the last two minutes, even if it is retired. */
const SILENCE_MS = 130_000;
const REPORTS = [
  'ha history prod --json',
  'ha ledger prod --json',
  'nflog search --json',
  ...(HAS_OPEN_WORK ? ['rejects list --cluster=seam --include-retried --limit=1000 --json'] : []),
];
const PATHS = ['/api/v2/silences', '/api/v2/alerts?filter=alertname=~"Notified|Silenced"'];
/** These hold wording, list all settings that a build knows, or depend on when the command ran. */
const UNSTABLE_FIELDS = new Set(['summary', 'detail', 'changes', 'from', 'until']);

/** Answers with the status that the path names, until it is repaired. */
class StatusServer extends LoopbackServer {
  isRepaired = false;

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Forward retries if an empty request is refused too.
    const isEmpty = inflateBody(await readBody(request)).length === 0;
    response.writeHead(this.isRepaired || isEmpty ? 204 : Number(request.url?.slice(1))).end();
  }
}

async function record(driver: Driver, site: Site): Promise<void> {
  const clock = await pastClock(RECORDED_AT_MS);
  const kafka = driver === 'kafka' ? site.own(await startKafka({ env: clock.env })) : undefined;
  const redis = site.own(await startRedisServer({ name: 'redis' }));
  const store = site.own(await new Recorder().start());
  const failing = site.own(await new StatusServer().start());
  const throttling = site.own(await new ThrottlingRecorder().start());
  const reduced = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  const options: SiteOptions = {
    commit,
    clock,
    // In the releases, the first result of the audit waits for this window.
    dedup: HAS_HELD_WORK ? { seam_window: '30s' } : {},
    groups: recordedGroups(commit),
    tenantRules: HAS_OWN_CLOCKS ? TENANT_RULES : undefined,
    servers: kafka && { brokers: kafka.brokers, redisUrl: `redis://127.0.0.1:${redis.port}` },
    targets: {
      store: store.writeUrl,
      down: `${failing.url}/503`,
      rejecting: `${failing.url}/400`,
      ...(HAS_HELD_WORK && { throttling: throttling.writeUrl }),
      ...(HAS_OWN_CLOCKS && { reduced: reduced.writeUrl }),
    },
    webhook,
  };
  await site.configure({ ...options, ...(HAS_CHANGES && { targetNames: FIRST_NAMES }) });
  await site.run('topics create', OLD_TANDEM);
  const openWork = HAS_OPEN_WORK ? new OpenWork() : undefined;
  const ruled = HAS_OWN_CLOCKS ? new RuledTenant() : undefined;
  const held = HAS_HELD_WORK ? new HeldWork() : undefined;
  const operated = HAS_OPERATED_PAIR ? new OperatedPair() : undefined;
  const others = [openWork, held, ruled, operated].filter((other) => other !== undefined);
  // On empty partitions rollup would follow the wall clock, and seal the long window before it has its sample.
  const ingest = await site.launch('ingest', OLD_TANDEM);
  const scrapes = new Scrapes(clock.now(), { others, now: clock.now });
  await scrapes.send(ingest.url);
  await ingest.stop();
  const up = await site.launch('up', OLD_TANDEM);
  await site.raiseAlerts(up.url);
  const seen = await runPipeline(up, { site, options, scrapes, openWork, store, throttling, reduced, webhook });
  const delivered = scrapes.count;
  const lastRollupMs = rollupsIn(store).at(-1)?.timestampMs ?? 0;
  if (HAS_OPEN_WORK) {
    failing.isRepaired = true;
    await resend(site);
  }
  await leaveBacklog(site, scrapes);
  const reports = await collect(REPORTS, async (command) => JSON.parse(await site.run(command, OLD_TANDEM)) as object);
  const formats = HAS_CHANGES && { formats: await countFormats(await openLog(site, clock, kafka?.brokers)) };
  await kafka?.kill();
  await save(driver, {
    firstScrapeMs: scrapes.firstMs,
    endedAtMs: clock.now(),
    scrapes: scrapes.count,
    delivered,
    lastRollupMs,
    ...(openWork && { faults: { ...openWork.faults, recoveredScrape: scrapes.count + 4 } }),
    ...(HAS_OWN_CLOCKS && { ownClocks: { lastAggregate: aggregatesIn(reduced).at(-1) } }),
    reports,
    ...seen,
    ...formats,
    redis: await hashesOf(redis),
  } satisfies Recording);
  pack(commit, driver, kafka ? dirname(kafka.dataPath) : site.dir);
}

/**
 * Many partitions cost CPU at every evaluation, so this log has little else. It does have the retired cluster, which
 * holds the watermark back for the whole patience. The other logs need a long patience for their pauses.
 */
async function recordPartitioned(site: Site): Promise<void> {
  const clock = await pastClock(RECORDED_AT_MS);
  const store = site.own(await new Recorder().start());
  const webhook = site.own(await Webhook.start());
  const targets = { store: store.writeUrl };
  await site.configure({
    commit,
    clock,
    partitions: MANY_PARTITIONS,
    patience: '1m',
    groups: RETIRED_GROUP,
    servers: undefined,
    targets,
    webhook,
  });
  const up = await site.launch('up', OLD_TANDEM);
  const scrapes = new Scrapes(clock.now(), { others: [new RetiredCluster()], now: clock.now });
  await scrapes.sendUntil(up.url, 'the last scrape of a cluster', () => scrapes.count >= RETIRED_SCRAPES);
  const silentAtMs = Date.now() + SILENCE_MS;
  await scrapes.sendUntil(up.url, 'its silence', () => Date.now() > silentAtMs);
  await site.run(`ha retire ${RETIRED} --timeout=1m`, OLD_TANDEM);
  await scrapes.sendUntilRolledUp(up.url, store);
  await scrapes.untilDelivered(store);
  await up.stop();
  const delivered = scrapes.count;
  await leaveBacklog(site, scrapes);
  await save('partitioned', {
    firstScrapeMs: scrapes.firstMs,
    endedAtMs: clock.now(),
    scrapes: scrapes.count,
    delivered,
    lastRollupMs: rollupsIn(store).at(-1)?.timestampMs ?? 0,
    formats: await countPartitionedFormats(await openLog(site, clock)),
    reports: {},
    responses: {},
    redis: {},
  } satisfies Recording);
  pack(commit, 'partitioned', site.dir);
}

interface Stage {
  readonly site: Site;
  readonly options: SiteOptions;
  readonly scrapes: Scrapes;
  readonly openWork: OpenWork | undefined;
  readonly store: Recorder;
  readonly reduced: Recorder;
  readonly throttling: Recorder;
  readonly webhook: Webhook;
}

async function runPipeline(up: TandemPeer, stage: Stage): Promise<Pick<Recording, 'responses' | 'held' | 'windows'>> {
  const { site, options, scrapes, store, throttling } = stage;
  await scrapes.send(up.url);
  await untilSeen(up.url, 'prod', 'b');
  await scrapes.sendUntilRolledUp(up.url, store);
  // This renames two targets and adds a group. Before the first roll-up, the group would count as having always run.
  if (HAS_CHANGES) await site.reload(up, { ...options, groups: options.groups + addedGroup(1) });
  await site.run('ha pin prod b --why=maintenance --timeout=1m', OLD_TANDEM);
  if (HAS_OPERATED_PAIR) {
    const pin = `ha pin ${OPERATED_LABELS.prometheus} ${PINNED.replica} --tenant=${OPERATED}`;
    await site.run(`${pin} --why=maintenance --timeout=1m`, OLD_TANDEM);
  }
  await scrapes.sendUntilRolledUp(up.url, store);
  if (HAS_HELD_WORK) await untilPagedAndAudited(stage, up.url);
  if (HAS_OWN_CLOCKS) await untilAggregatedAndRuled(stage, up.url);
  if (HAS_CHANGES) await scrapes.sendUntil(up.url, 'the added rules', () => rollupsIn(store, 'added').length > 0);
  await openFaults(stage, up.url);
  await scrapes.untilDelivered(store);
  if (HAS_HELD_WORK) await scrapes.untilDelivered(throttling);
  await untilFlushed(up.url);
  await until(async () => (await metric(up.url, 'tandem_forward_lag_records', { target: 'rejecting' })) === 0, {
    what: 'all records to be rejected',
    timeoutMs: 300_000,
    intervalMs: 1000,
  });
  const responses = await collect(PATHS, async (path) => (await getJson(up.url + path)) as object);
  const held = HAS_HELD_WORK && { held: { alerts: await ruleAlerts(up.url), audit: await auditOf(up.url) } };
  const windowBytes = await metric(up.url, 'tandem_rollup_long_window_stored_bytes');
  const windows = HAS_CHANGES && { windows: { incompleteUntil: await incompleteUntil(up.url), windowBytes } };
  await up.stop();
  return { responses, ...held, ...windows };
}

/** The audit has its first result after two minutes. */
async function untilPagedAndAudited({ scrapes, webhook }: Stage, url: string): Promise<void> {
  await scrapes.sendUntil(url, 'the pages', () => ['Firing', 'Ending'].every((name) => webhook.about(name).length > 0));
  await scrapes.sendUntil(url, 'a result of the audit', () => auditOf(url), 300_000);
}

async function untilAggregatedAndRuled({ scrapes, store, reduced }: Stage, url: string): Promise<void> {
  await scrapes.sendUntil(url, 'aggregates', () => aggregatesIn(reduced).length > 2);
  await scrapes.sendUntil(url, 'a result of the tenant’s rule', () => rollupsIn(store, 'own').length > 0);
}

/** Today's build reads a copy of the data folder, so that it leaves no trace in the fixture. */
async function openLog(site: Site, { now }: PastClock, brokers?: readonly string[]): Promise<Log> {
  if (brokers !== undefined) return site.own(await openKafkaLog({ brokers, clientId: 'record' }));
  await cp(join(site.dir, 'data/log'), join(site.dir, 'copy'), { recursive: true });
  return site.own(await openEmbeddedLog({ path: join(site.dir, 'copy'), now }));
}

/** Starts a failover and a fill. It returns before the slow series' next scrape, so that one is still to be joined. */
async function openFaults({ site, scrapes, openWork, store }: Stage, url: string): Promise<void> {
  if (openWork === undefined) return;
  await scrapes.sendUntil(url, 'a scrape of the slow series', () => scrapes.count % SLOW_EVERY === 1);
  openWork.faults = { firstScrape: scrapes.count, recoveredScrape: Infinity };
  await scrapes.sendUntil(url, 'three scrapes', () => scrapes.count % SLOW_EVERY === 4);
  await site.run('ha failover seam b --timeout=1m', OLD_TANDEM);
  await scrapes.sendUntil(url, 'two more scrapes', () => scrapes.count % SLOW_EVERY === 6);
  for (const cluster of FAULTY_CLUSTERS) {
    await until(() => scrapesIn(store, cluster, 'fast').at(-1) === scrapes.count - 1, {
      what: `the standby of ${cluster}`,
    });
  }
  for (const name of ['tandem_dedup_fills_open', 'tandem_rollup_long_window_written_bytes_total']) {
    await until(() => metric(url, name), { what: `${name} to be above 0`, timeoutMs: 60_000 });
  }
}

/** Leaves a closed reject and a finished replay. */
async function resend(site: Site): Promise<void> {
  const [reject] = JSON.parse(await site.run('rejects list --cluster=seam --limit=1000 --json', OLD_TANDEM)) as {
    id: string;
  }[];
  await site.run(`rejects retry ${reject?.id ?? ''}`, OLD_TANDEM);
  await site.run('replay --target=rejecting --from=1h --cluster=prod', OLD_TANDEM);
}

/** Leaves a repeated scrape and new ones that dedup has not read, in a log that was not closed. */
async function leaveBacklog(site: Site, scrapes: Scrapes): Promise<void> {
  const ingest = await site.launch('ingest', OLD_TANDEM);
  await scrapes.send(ingest.url, scrapes.count - 1);
  for (let i = 0; i < 4; i++) await scrapes.send(ingest.url);
  await ingest.process.kill();
}

async function hashesOf({ port }: RedisServer): Promise<Recording['redis']> {
  const keys = (await redisCommand({ port }, 'KEYS', '*')) as string[];
  return collect(keys, async (key) => (await redisCommand({ port }, 'HGETALL', key)) as string[]);
}

async function collect<T>(keys: readonly string[], read: (key: string) => Promise<T>): Promise<Record<string, T>> {
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await read(key)] as const)));
}

function save(name: string, content: object): Promise<void> {
  const json = JSON.stringify(content, (field, value: unknown) => (UNSTABLE_FIELDS.has(field) ? undefined : value));
  return writeFile(join(FIXTURES, `${name}.json`), json);
}

await OLD_BUILD.acquire();
await mkdir(FIXTURES, { recursive: true });
await save('surface', surfaceOf(referenceOf(OLD_BUILD.root)));
const all: readonly FixtureName[] = has(commit, 'firstLayout')
  ? ['embedded', 'kafka', 'partitioned']
  : ['embedded', 'kafka'];
const wanted = all.filter((name) => name === (process.argv[3] ?? name));
if (wanted.length === 0) throw new Error(`cannot record: name none or one of the fixtures ${all.join(', ')}`);
await settleAll(
  wanted.map(async (name) => {
    const site = new Site();
    await (name === 'partitioned' ? recordPartitioned(site) : record(name, site)).finally(() => site.stop());
    process.stdout.write(`recorded ${name}\n`);
  }),
);
