import { KafkaCluster, type KafkaProcess, type RedisSentinels, startRedisSentinels } from '@tandem/testing';

import { type BackendSource, kafkaBackend } from '../../harness/stage/backend.ts';
import { ChaosRun } from '../run.ts';
import { type Host, Network } from './network.ts';
import { StoreWatch } from './store-watch.ts';

export const CLUSTERS = ['c0', 'c1'] as const;

/** Three brokers and seven services must keep up on a busy machine. */
const FRUGAL = {
  // A broker waits this long, 30 s by default, before it ends a transaction without a peer that it cannot reach.
  'request.timeout.ms': '8000',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
  'log.retention.check.interval.ms': '60000',
  'log.cleaner.backoff.ms': '60000',
  'replica.high.watermark.checkpoint.interval.ms': '60000',
};

export interface Broker {
  readonly host: Host;
  readonly process: KafkaProcess;
}

/** Tandem on three hosts under load, with three brokers, Redis behind Sentinels, and a store. */
export interface Site {
  readonly network: Network;
  readonly run: ChaosRun;
  readonly store: StoreWatch;
  readonly cluster: KafkaCluster;
  readonly redis: RedisSentinels;
  readonly brokers: readonly Broker[];
  readonly hosts: {
    readonly ingest: Host;
    /** Each runs dedup, rollup and forward. */
    readonly workers: readonly [Host, Host];
    readonly redisPrimary: Host;
    /** The Sentinels and the replica. */
    readonly redisOthers: Host;
    readonly store: Host;
  };
}

/** @param stopLater is given each part as soon as that runs */
export async function startSite(stopLater: (part: { stop(): Promise<unknown> }) => void): Promise<Site> {
  const network = new Network();
  const add = (): Host => network.addHost();
  const workers = [add(), add()] as const;
  const hosts = { ingest: add(), workers, redisPrimary: add(), redisOthers: add(), store: add() };
  const brokerHosts = [add(), add(), add()];

  const cluster = await KafkaCluster.start((nodeId) => ({
    properties: FRUGAL,
    runWith: brokerHosts[nodeId - 1]?.runWith,
  }));
  stopLater(cluster);
  const brokers = brokerHosts.flatMap((host, at) =>
    cluster.nodes.slice(at, at + 1).map((process) => ({ process, host })),
  );
  for (const { host, process } of brokers) host.ports.push(...process.ports);

  const redis = await startRedisSentinels(hosts.redisOthers.runWith);
  stopLater({ stop: () => redis.close() });
  const [primary, replica] = redis.servers;
  hosts.redisPrimary.ports.push(primary.port);
  hosts.redisOthers.ports.push(replica.port, ...redis.addresses.map((address) => Number(address.split(':')[1])));

  const run = await ChaosRun.start({
    title: 'network',
    source: sourceOf(cluster, redis, hosts),
    size: { ingest: 1, dedup: 2, rollup: 2, forward: 2 },
    clusters: CLUSTERS,
    isLight: true,
  });
  stopLater(run);
  hosts.store.ports.push(run.receiver.port);
  return { network, run, store: new StoreWatch(run), cluster, redis, brokers, hosts };
}

/** Tandem's timeouts for Kafka and Redis are the defaults. */
function sourceOf(cluster: KafkaCluster, redis: RedisSentinels, { ingest, workers }: Site['hosts']): BackendSource {
  // The processes of a service have consecutive numbers.
  const hostOf = (name: string): Host => (name.startsWith('ingest') ? ingest : workers[/[02468]$/u.test(name) ? 0 : 1]);
  return {
    name: 'kafka',
    open: async () => {
      const backend = await kafkaBackend(cluster, { partitions: 2, kafka: 'replication_factor: 3' });
      const sentinels = { sentinels: redis.addresses, sentinel_name: redis.name, key_prefix: backend.prefix };
      const config = `${backend.config}lease: ${JSON.stringify({ driver: 'redis', redis: sentinels })}\n`;
      return { ...backend, config, runWith: (name) => hostOf(name).runWith };
    },
  };
}
