// Every sender writes to Tandem through a proxy, which hands the same requests to the plain way. Each way has a store.
import {
  launchAlertmanager,
  launchBlackboxExporter,
  launchNodeExporter,
  launchPrometheus,
  launchPushgateway,
  launchTandem,
  type Peer,
  prometheus3,
  type TandemPeer,
  tempDir,
  until,
  vmagent150,
} from '@tandem/testing';

import { decodeBody, type SentSeries } from '../../harness/data/decode-body.ts';
import { RecordingProxy } from '../../harness/servers/recording-proxy.ts';
import { runAllSteps, settleAll, withCleanup } from '../../harness/stage/cleanup.ts';
import { withCompactEncoding } from '../../harness/stage/compact-encoding.ts';
import { FAST_DISCOVERY } from '../../harness/stage/prometheus.ts';
import { untilSeen } from '../../harness/stage/tandem-api.ts';
import { type Arrivals, record } from './arrivals.ts';
import { Exporters } from './exporters.ts';
import { type Page, Pager } from './pager.ts';
import { PlainWay } from './plain-way.ts';
import { ALONE, type Plan, PROD, type Way } from './plan.ts';
import { PUSHED } from './questions.ts';
import { isRuleResult, OWN_GROUP, writeRules } from './rules.ts';
import { launchSender, type Sender } from './senders.ts';
import { type Addresses, leafScrapeConfigs } from './shapes.ts';
import { launchMonitor } from './warnings.ts';
import { World } from './world.ts';

export interface Stage {
  readonly world: World;
  readonly exporters: Exporters;
  readonly tandem: TandemPeer;
  /** It evaluates the shipped alerts. */
  readonly monitor: Peer;
  readonly plainWay: PlainWay;
  readonly stores: Readonly<Record<Way, Peer>>;
  /** It gets the aggregates of every job, if the plan has it. */
  readonly reduced: Peer | undefined;
  /** What that store has got. It helps to explain a finding, and is not judged. */
  readonly storedReduced: Arrivals;
  /** By `<cluster>/<replica>`, as is `sent`. */
  readonly senders: ReadonlyMap<string, Sender>;
  readonly sent: ReadonlyMap<string, Arrivals>;
  /** The raw series, without the results of either way's rules. */
  readonly stored: Readonly<Record<Way, Arrivals>>;
  readonly pages: readonly Page[];
}

interface Tap {
  readonly writeUrl: string;
  stop(): Promise<void>;
}

/** Registers something to be stopped at the end of the run. */
type Keep = <T extends { stop(): Promise<unknown> }>(one: T) => T;

/** The entry of the manual. */
const EVERY_JOB = { match: ['{job=~".+"}'], without: ['pod', 'instance'] };

/** `script` starts another build of Tandem than this one. */
export function withStage<T>(plan: Plan, script: string | undefined, use: (stage: Stage) => Promise<T>): Promise<T> {
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  return withCleanup(
    async () => use(await launchStage(plan, script, keep)),
    () => runAllSteps(ends),
  );
}

async function launchStage(plan: Plan, script: string | undefined, keep: Keep): Promise<Stage> {
  await settleAll([prometheus3.acquire(), vmagent150.acquire()]);
  const world = new World(plan, Date.now());
  const exporters = keep(await new Exporters(world).start());
  const pager = keep(await new Pager().start());
  const rulesFolder = tempDir('rules');
  keep({ stop: () => rulesFolder.remove() });
  const rule_files = [await writeRules(plan, rulesFolder.path)];
  const alertmanagersOf = async (way: Way): Promise<readonly object[]> => {
    const { port } = keep(await launchAlertmanager({ name: `${way}-alertmanager`, config: pager.routingOf(way) }));
    return [{ static_configs: [{ targets: [`127.0.0.1:${port}`] }] }];
  };
  const launchStore = async (name: string, settings: object): Promise<Peer> => {
    const flags = ['--web.enable-remote-write-receiver', ...FAST_DISCOVERY];
    return keep(await launchPrometheus({ name, config: JSON.stringify(settings), flags }));
  };
  const [tandemStore, plainStore, alertmanagers, real] = await settleAll([
    launchStore('tandem-store', {}),
    alertmanagersOf('plain').then((own) =>
      launchStore('plain-store', { rule_files, alerting: { alertmanagers: own } }),
    ),
    alertmanagersOf('tandem'),
    launchRealExporters(plan, exporters.address, keep),
  ]);
  const plainWay = new PlainWay(`${plainStore.url}/api/v1/write`, plan.tracker);
  keep({ stop: () => plainWay.flush() });
  const stored: Stage['stored'] = { tandem: new Map(), plain: plainWay.stored };
  const store = keep(await tap(tandemStore.url, stored.tandem));
  const rollup = {
    rule_files,
    per_cluster: { groups: [OWN_GROUP] },
    evaluation_offset: 'prometheus',
    alerting: { enabled: true, alertmanagers },
  };
  const reduced = plan.hasReducedStore ? await launchStore('reduced-store', {}) : undefined;
  const storedReduced: Arrivals = new Map();
  const toReduced = reduced && keep(await tap(reduced.url, storedReduced));
  const targets = [
    { name: 'store', url: store.writeUrl },
    ...(toReduced === undefined ? [] : [{ name: 'reduced', url: toReduced.writeUrl, aggregate: [EVERY_JOB] }]),
  ];
  // Without this key, doctor rightly warns of an open console. An earlier build may not know it.
  const web = script === undefined ? { allowed_hosts: ['localhost'] } : undefined;
  const own = JSON.stringify({ web, dedup: plan.dedup, rollup, forward: { targets } });
  // An earlier build may not know the encoding `compact`.
  const config = plan.isCompact === true && script === undefined ? withCompactEncoding(own) : own;
  const tandem = keep(await launchTandem({ command: 'up', config, script }));
  const monitor = keep(await launchMonitor(tandem));
  const addresses: Addresses = { ...real, standIns: exporters.address, tandem: new URL(tandem.url).host };

  const senders = new Map<string, Sender>();
  const sent = new Map<string, Arrivals>();
  const launchCluster = async ({ name: cluster, replicas }: Plan['clusters'][number]): Promise<void> => {
    for (const [replica, program] of Object.entries(replicas)) {
      const arrivals: Arrivals = new Map();
      const { writeUrl } = keep(await tap(tandem.url, arrivals, (series) => plainWay.take(cluster, replica, series)));
      const folder = tempDir('sender');
      keep({ stop: () => folder.remove() });
      const options = { plan, addresses, cluster, replica, program, writeUrl, dir: folder.path };
      const sender = keep(await launchSender(options));
      senders.set(sender.name, sender);
      sent.set(sender.name, arrivals);
      // The first replica must be the first to be heard, also under the database's own cluster label.
      const awaited = cluster === PROD.name ? 'database_clock_seconds' : 'up';
      await until(() => [...arrivals.values()].some(({ labels }) => labels['__name__'] === awaited), {
        what: `${awaited} from ${sender.name}`,
        detail: () => sender.peer.process.output.tail(),
      });
      if (replica !== ALONE) await untilSeen(tandem.url, cluster, replica);
    }
  };
  await settleAll(plan.clusters.map(launchCluster));
  const stores = { tandem: tandemStore, plain: plainStore };
  return {
    world,
    exporters,
    tandem,
    monitor,
    plainWay,
    stores,
    reduced,
    storedReduced,
    senders,
    sent,
    stored,
    pages: pager.pages,
  };
}

/** Starts a proxy that records the writes that the server at `url` accepts. */
async function tap(url: string, arrivals: Arrivals, also?: (series: readonly SentSeries[]) => void): Promise<Tap> {
  const proxy = await new RecordingProxy({
    replica: '',
    ingestUrl: `${url}/api/v1/write`,
    offsetMs: 0,
    recording: {
      take: ({ protocol, arrivedAtMs }, body) => {
        const series = decodeBody(protocol, body).filter(({ labels }) => !isRuleResult(labels['__name__']));
        record(arrivals, series, arrivedAtMs);
        if (series.length > 0) also?.(series);
      },
    },
  }).start();
  // No event cuts the network, so this goes past the proxy's link.
  return { writeUrl: `http://127.0.0.1:${proxy.port}/api/v1/write`, stop: () => proxy.stop() };
}

async function launchRealExporters(
  { intervalMs }: Plan,
  standIns: string,
  keep: Keep,
): Promise<Omit<Addresses, 'standIns' | 'tandem'>> {
  const addressOf = async (peer: Promise<Peer>): Promise<string> => `127.0.0.1:${keep(await peer).port}`;
  const config = JSON.stringify({
    global: { scrape_interval: `${intervalMs}ms` },
    scrape_configs: leafScrapeConfigs(standIns),
  });
  const [node, blackbox, pushgateway, leaf] = await settleAll([
    addressOf(launchNodeExporter({ flags: ['--collector.time'] })),
    addressOf(launchBlackboxExporter()),
    addressOf(launchPushgateway()),
    addressOf(launchPrometheus({ name: 'leaf', config, flags: FAST_DISCOVERY })),
  ]);
  for (const [job, records] of Object.entries(PUSHED)) {
    const push = { method: 'PUT', body: `batch_records ${records}\n`, signal: AbortSignal.timeout(60_000) };
    const response = await fetch(`http://${pushgateway}/metrics/job/${job}`, push);
    const text = await response.text();
    if (!response.ok) throw new Error(`cannot push the job ${job}: ${text}`);
  }
  return { node, blackbox, pushgateway, leaf };
}
