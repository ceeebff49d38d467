import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Admin } from 'kafkajs';

import { freePorts } from '../launch/ports.ts';
import { until } from '../until.ts';
import { type KafkaOptions, type KafkaProcess, startKafka } from './process.ts';

const REPLICATED = {
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  // Leadership goes back to a broker soon after it has caught up.
  'leader.imbalance.check.interval.seconds': '2',
};

/** Three brokers, each a controller as well, so that any one of them may fail. */
export class KafkaCluster {
  readonly nodes: readonly KafkaProcess[];

  private constructor(nodes: readonly KafkaProcess[]) {
    this.nodes = nodes;
  }

  /** @param optionsOf returns what a node has of its own */
  static async start(
    optionsOf?: (nodeId: number) => Pick<KafkaOptions, 'properties' | 'runWith' | 'security'>,
  ): Promise<KafkaCluster> {
    const controllerPorts = await freePorts(3);
    const starts = [1, 2, 3].map((nodeId) => {
      const { properties, ...own } = optionsOf?.(nodeId) ?? {};
      return startKafka({ ...own, properties: { ...REPLICATED, ...properties }, node: { nodeId, controllerPorts } });
    });
    try {
      return new KafkaCluster(await Promise.all(starts));
    } catch (error) {
      await Promise.allSettled(starts.map(async (start) => (await start).stop()));
      throw error;
    }
  }

  get brokers(): readonly string[] {
    return this.nodes.flatMap(({ brokers }) => brokers);
  }

  /** The active controller. Metadata names any broker as that, so the quorum's own file is read. */
  controller(): Promise<KafkaProcess> {
    return until(() => this.nodes.find((node) => this.#leaderKnownTo(node) === node), { what: 'a controller' });
  }

  /**
   * Kills a node, empties its disk and starts it again. In between, it waits until the other nodes have elected a new
   * controller. They would otherwise tell the empty node that it still leads, and Kafka would exit with an error.
   */
  async replaceDiskOf(node: KafkaProcess): Promise<void> {
    await node.replaceDisk();
    const hasMovedOn = (other: KafkaProcess): boolean => (this.#leaderKnownTo(other) ?? node) !== node;
    await until(() => this.nodes.filter((other) => other !== node).every(hasMovedOn), { what: 'another controller' });
    await node.restart();
  }

  /** The leader of a topic's first partition. */
  leaderOf(topic: string): Promise<KafkaProcess> {
    const ask = async (): Promise<KafkaProcess | undefined> => {
      const { topics } = await withKafkaAdmin(this.brokers, (admin) => admin.fetchTopicMetadata({ topics: [topic] }));
      return this.nodes[(topics[0]?.partitions.find(({ partitionId }) => partitionId === 0)?.leader ?? 0) - 1];
    };
    return until(ask, { what: `a leader of ${topic}` });
  }

  /**
   * Waits until every broker says that all replicas are in sync, and each partition is back at its preferred leader.
   */
  async untilInSync(): Promise<void> {
    for (const { brokers } of this.nodes) {
      const isWhole = async (): Promise<boolean> => {
        const { topics } = await withKafkaAdmin(brokers, (admin) => admin.fetchTopicMetadata());
        return topics
          .flatMap(({ partitions }) => partitions)
          .every(({ leader, replicas, isr }) => leader === replicas[0] && isr.length === replicas.length);
      };
      await until(isWhole, { what: 'the cluster to be whole', intervalMs: 500, timeoutMs: 180_000 });
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  #leaderKnownTo({ dataPath }: KafkaProcess): KafkaProcess | undefined {
    const state = readFileSync(join(dataPath, '__cluster_metadata-0', 'quorum-state'), 'utf8');
    return this.nodes.find((_, index) => state.includes(`"leaderId":${index + 1}`));
  }
}

/** Asks or changes a cluster through a client that is not Tandem's. */
export async function withKafkaAdmin<T>(brokers: readonly string[], use: (admin: Admin) => Promise<T>): Promise<T> {
  const { default: kafkajs } = await import('kafkajs');
  const admin = new kafkajs.Kafka({
    brokers: [...brokers],
    connectionTimeout: 10_000,
    logLevel: kafkajs.logLevel.NOTHING,
  }).admin();
  try {
    await admin.connect();
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
}
