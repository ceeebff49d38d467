import { type Random, until } from '@tandem/testing';
import { Pool } from 'undici';

import type { Source } from '../data/traced-samples.ts';
import { TcpProxy } from '../servers/tcp-proxy.ts';
import { SentLedger } from './ledger.ts';
import { Sender, type SenderOptions } from './sender.ts';

/** The share of ingest's responses that are lost. */
const LOSS_RATE = 1 / 60;
/** The series of each of a sender's targets. */
const SERIES_PER_SHARD = 2;
/** The counters began this long before the load, so that all values are positive. */
const COUNTER_AGE_MS = 60_000;
const PROGRESS_TIMEOUT_MS = 90_000;

interface LoadOptions {
  readonly clusters: readonly string[];
  readonly random: Random;
  /** The time between a sender's requests. */
  readonly intervalMs: number;
  /** Ports of the ingest processes. */
  readonly ports: readonly number[];
  /** Otherwise a replica's senders share their targets but not their times. */
  readonly hasJobPerSender?: boolean;
}

/** Sends HA pairs with one shard per remote-write version, series without HA labels, and requests that mix both. */
export class Load {
  readonly ledger = new SentLedger();
  readonly #proxies: readonly TcpProxy[];
  readonly #pools: readonly Pool[];
  /** The key is `cluster/replica`, or `-` for senders without HA labels. */
  readonly #senders: ReadonlyMap<string, readonly Sender[]>;

  private constructor(proxies: readonly TcpProxy[], options: LoadOptions) {
    this.#proxies = proxies;
    this.#pools = proxies.map(({ url }) => new Pool(url, { pipelining: 1 }));
    const zeroMs = Date.now() - COUNTER_AGE_MS;
    const common = { targets: this.#pools, ledger: this.ledger, intervalMs: options.intervalMs, zeroMs };
    this.#senders = sendersOf(options.clusters, (sender) => {
      const job = options.hasJobPerSender === true ? sender.name.replace(/.*\//u, 'chaos-') : 'chaos';
      return new Sender({ ...common, ...sender, job, random: options.random.fork() });
    });
  }

  /** Starts the proxies without sending anything yet. */
  static async open(options: LoadOptions): Promise<Load> {
    const proxies = await Promise.all(
      options.ports.map((port) => {
        const random = options.random.fork();
        return new TcpProxy().start(port, () => random.chance(LOSS_RATE));
      }),
    );
    return new Load(proxies, options);
  }

  get lostAnswers(): number {
    return this.#proxies.reduce((sum, { lost }) => sum + lost, 0);
  }

  start(): void {
    for (const sender of this.#all()) sender.start();
  }

  startReplica(cluster: string, replica: string): void {
    for (const sender of this.#of(cluster, replica)) sender.start();
  }

  /** Stops a replica without retrying its requests in flight. */
  async crashReplica(cluster: string, replica: string): Promise<void> {
    await Promise.all(this.#of(cluster, replica).map((sender) => sender.crash()));
  }

  /** Waits for this many more acknowledgements, or throws on timeout. Scenarios measure time this way. */
  async progress(requests: number): Promise<void> {
    const inTime = await this.progresses(requests, PROGRESS_TIMEOUT_MS);
    if (!inTime)
      throw new Error(`fewer than ${requests} more requests were acknowledged within ${PROGRESS_TIMEOUT_MS} ms`);
  }

  async progresses(requests: number, timeoutMs: number): Promise<boolean> {
    const wanted = this.ledger.acknowledgedRequests + requests;
    const reached = () => this.ledger.acknowledgedRequests >= wanted;
    return until(reached, { what: 'progress', timeoutMs }).catch(reached);
  }

  /** Stops sending and waits until everything sent is acknowledged. */
  async stop(): Promise<void> {
    await Promise.all(this.#all().map((sender) => sender.stop()));
  }

  async close(): Promise<void> {
    await Promise.all(this.#all().map((sender) => sender.crash()));
    await Promise.all(this.#pools.map((pool) => pool.destroy()));
    await Promise.all(this.#proxies.map((proxy) => proxy.stop()));
  }

  #all(): readonly Sender[] {
    return [...this.#senders.values()].flat();
  }

  #of(cluster: string, replica: string): readonly Sender[] {
    const senders = this.#senders.get(`${cluster}/${replica}`);
    if (senders === undefined) throw new Error(`cannot find the senders of ${cluster}/${replica}`);
    return senders;
  }
}

type SenderShape = Pick<SenderOptions, 'name' | 'protocol' | 'sources'>;

function sendersOf(
  clusters: readonly string[],
  create: (shape: SenderShape) => Sender,
): ReadonlyMap<string, readonly Sender[]> {
  const senders = new Map<string, readonly Sender[]>();
  for (const cluster of clusters) {
    for (const replica of ['a', 'b']) senders.set(`${cluster}/${replica}`, replicaShapes(cluster, replica).map(create));
  }
  const alone: readonly SenderShape[] = [
    { name: 'alone/v1', protocol: 'v1', sources: [{ series: seriesOf('alone-v1', 2 * SERIES_PER_SHARD) }] },
    { name: 'alone/v2', protocol: 'v2', sources: [{ series: seriesOf('alone-v2', 2 * SERIES_PER_SHARD) }] },
  ];
  senders.set('-', alone.map(create));
  return senders;
}

function replicaShapes(cluster: string, replica: string): readonly SenderShape[] {
  const name = `${cluster}/${replica}`;
  const source = (shard: string): Source => ({
    pair: { cluster, replica },
    series: seriesOf(shard, SERIES_PER_SHARD),
  });
  return [
    { name: `${name}/0`, protocol: 'v1', sources: [source('shard-0')] },
    { name: `${name}/1`, protocol: 'v2', sources: [source('shard-1')] },
    {
      name: `${name}/mixed`,
      protocol: 'v1',
      sources: [source('mixed'), { series: seriesOf(`beside-${cluster}-${replica}`, 2) }],
    },
  ];
}

function seriesOf(shard: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `${shard}-${index}`);
}
