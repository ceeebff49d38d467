import type { TopicPartition } from '../../assignment.ts';
import type { TopicSettings } from '../../topics.ts';
import { retryOrFail } from '../cluster/cluster.ts';
import { KEPT_SUFFIX, RETENTION_MS } from '../group/kept-position.ts';
import { offsetMetadata } from '../group/offset-metadata.ts';
import { APPEND_TIME, LIMIT_SETTINGS, TIMESTAMP_TYPE } from '../topics/configuration.ts';
import { fetchValues, notYetApplied } from '../topics/topic-config.ts';
import { asLogError, expectOk } from '../wire/errors.ts';
import { fetchMetadata } from '../wire/metadata.ts';
import { commitLasting } from '../wire/offset-requests.ts';
import { type FillContext, openPadder, type PartitionFill, PartitionFiller } from './partition-filler.ts';

/** Where a group stands in a partition. */
export interface GroupPosition extends TopicPartition {
  readonly group: string;
  readonly position: number;
  readonly progress?: string | undefined;
}

/** The settings that a copy of a topic takes from the original, rather than from the configuration. */
export type TopicState = Required<Pick<TopicSettings, 'limits' | 'isBeingFilled'>>;

const UNKNOWN_TOPIC = 3;
const GROUP_ID_NOT_FOUND = 69;

/** Replaces the topics and groups of a log that no process uses. All its methods throw a `LogError`. */
export class KafkaMaintenance {
  readonly #context: FillContext;

  constructor(context: FillContext) {
    this.#context = context;
  }

  /** Returns the names of all topics that this user may describe. */
  topicNames(): Promise<readonly string[]> {
    return retryOrFail(this.#context.timeoutMs, 'list the topics', () => this.#list());
  }

  async stateOf(topic: string): Promise<TopicState> {
    const { cluster, timeoutMs } = this.#context;
    const values = await retryOrFail(timeoutMs, `describe topic "${topic}"`, () => fetchValues(cluster, topic));
    return {
      limits: Object.fromEntries([...values].filter(([setting]) => LIMIT_SETTINGS.includes(setting))),
      isBeingFilled: values.get(TIMESTAMP_TYPE) !== APPEND_TIME,
    };
  }

  /** Resolves once a broker no longer lists them. This client must not use the same names again. */
  async deleteTopics(topics: readonly string[]): Promise<void> {
    if (topics.length === 0) return;
    const { cluster, timeoutMs } = this.#context;
    await retryOrFail(timeoutMs, 'delete topics', async () => {
      const controller = await cluster.controller();
      const { topicErrors } = await controller.call('DeleteTopics', { topics, timeout: timeoutMs });
      for (const { errorCode } of topicErrors) if (errorCode !== UNKNOWN_TOPIC) expectOk(errorCode);
    });
    await retryOrFail(timeoutMs, 'delete topics', async () => {
      if ((await this.#list()).some((name) => topics.includes(name))) throw notYetApplied();
    });
  }

  /** Deletes a group's positions and their copies. It fails if the group has members. */
  deleteGroup(group: string): Promise<void> {
    return this.#onGroupAndCopy(group, `delete group "${group}"`, async (name, node) => {
      const coordinator = await this.#context.cluster.connection(node, 'control');
      for (const { errorCode } of (await coordinator.call('DeleteGroups', [name])).results)
        if (errorCode !== GROUP_ID_NOT_FOUND) expectOk(errorCode);
    });
  }

  /** Stores a position and its copy. It fails if the group has members. */
  setPosition({ group, topic, partition, position, progress }: GroupPosition): Promise<void> {
    const committed = { offset: position, metadata: offsetMetadata(position, progress) ?? '' };
    return this.#onGroupAndCopy(group, `store the position of group "${group}"`, async (name, node) => {
      const coordinator = await this.#context.cluster.connection(node, 'control');
      await commitLasting(coordinator, { group: name, topic, partition }, committed, RETENTION_MS);
    });
  }

  /**
   * Ends the transactions that a killed `fill` has left open. They block readers, and their markers would go to a new
   * topic of the same name, so call it before these topics are read or created.
   */
  async endFills(topics: readonly Pick<TopicSettings, 'name' | 'partitions'>[]): Promise<void> {
    for (const { name: topic, partitions } of topics) {
      const ending = Array.from({ length: partitions }, (_, partition) =>
        openPadder(this.#context, { topic, partition }),
      );
      await Promise.all(ending).catch((error: unknown) => {
        throw asLogError(error, `begin to fill "${topic}"`);
      });
    }
  }

  /** Writes records to an empty partition with their offsets and append times. */
  async fill(fill: PartitionFill): Promise<void> {
    try {
      await new PartitionFiller(this.#context, fill).run();
    } catch (error) {
      throw asLogError(error, `fill "${fill.topic}"`);
    }
  }

  async #list(): Promise<readonly string[]> {
    const { topics } = await this.#context.cluster.askAny((broker) => fetchMetadata(broker, 'all'));
    return topics.map(({ name }) => name);
  }

  async #onGroupAndCopy(
    group: string,
    action: string,
    request: (name: string, node: number) => Promise<void>,
  ): Promise<void> {
    const { cluster, timeoutMs } = this.#context;
    for (const name of [group, group + KEPT_SUFFIX])
      await retryOrFail(timeoutMs, action, () => cluster.withGroupCoordinator(name, (node) => request(name, node)));
  }
}
