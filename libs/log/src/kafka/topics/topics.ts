import { LogError } from '../../log-error.ts';
import { type OutgoingRecord } from '../../record.ts';
import { type TopicAdmin, type TopicMismatch, type TopicOutcome } from '../../log.ts';
import { type TopicSettings } from '../../topics.ts';
import { type Cluster, insist } from '../cluster/cluster.ts';
import { BrokerError } from '../wire/errors.ts';
import { configurationMismatches, topicConfiguration } from './configuration.ts';
import { areTooLarge, configurationOf, expectSealed, setSealed } from './seal.ts';

const UNKNOWN_TOPIC = 3;
const TOPIC_ALREADY_EXISTS = 36;

/** What of a cluster topics are created and checked by. */
export type TopicCluster = Pick<Cluster, 'controller' | 'askAny' | 'topic' | 'leader' | 'connection' | 'forgetTopic'>;

/** Creates topics with explicit settings, and checks those of existing ones. */
export class Topics implements TopicAdmin {
  readonly #cluster: TopicCluster;
  readonly #timeoutMs: number;

  constructor(cluster: TopicCluster, timeoutMs: number) {
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
  }

  /** @inheritdoc */
  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    if (topics.length === 0) return [];
    const outcomes = await insist(this.#timeoutMs, 'create topics', () => this.#create(topics));
    for (const { name, partitions } of topics) await this.#served(name, partitions);
    return outcomes;
  }

  async #create(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    const controller = await this.#cluster.controller();
    const answer = await controller.call('CreateTopics', {
      topics: topics.map((settings) => ({
        topic: settings.name,
        numPartitions: settings.partitions,
        replicationFactor: settings.replicationFactor ?? -1,
        configEntries: Object.entries(topicConfiguration(settings)).map(([name, value]) => ({ name, value })),
      })),
      timeout: this.#timeoutMs,
    });
    const results = new Map(answer.topicErrors.map((one) => [one.topic, one]));
    return topics.map(({ name }) => {
      const { errorCode = 0, errorMessage = null } = results.get(name) ?? {};
      if (errorCode !== 0 && errorCode !== TOPIC_ALREADY_EXISTS) throw creationError(name, errorCode, errorMessage);
      return { topic: name, outcome: errorCode === 0 ? 'created' : 'exists' };
    });
  }

  /** Brokers learn of a new topic one after the other, the one that is asked too: waits until its partitions are led. */
  async #served(name: string, partitions: number): Promise<void> {
    await insist(this.#timeoutMs, `create topic "${name}"`, async () => {
      this.#cluster.forgetTopic(name);
      const { leaders } = await this.#newTopic(name);
      for (let partition = 0; partition < Math.min(partitions, leaders.length); partition++) {
        await this.#cluster.leader(name, partition);
      }
    });
  }

  /** A topic that is there, whether a broker knows it yet or not: asking again will find it. */
  async #newTopic(name: string): ReturnType<TopicCluster['topic']> {
    try {
      return await this.#cluster.topic(name);
    } catch (error) {
      throw error instanceof LogError && error.reason === 'unknown-topic' ? new BrokerError(UNKNOWN_TOPIC) : error;
    }
  }

  /** @inheritdoc */
  async checkTopics(topics: readonly TopicSettings[]): Promise<readonly TopicMismatch[]> {
    const found = await Promise.all(
      topics.map((one) => insist(this.#timeoutMs, `check topic "${one.name}"`, () => this.#check(one))),
    );
    return found.flat();
  }

  async #check(settings: TopicSettings): Promise<readonly TopicMismatch[]> {
    const { name, partitions } = settings;
    try {
      this.#cluster.forgetTopic(name);
      const { leaders } = await this.#cluster.topic(name);
      const setting = { topic: name, setting: 'partitions', expected: String(partitions), actual: `${leaders.length}` };
      const actual = await this.#configuration(name);
      return [...(leaders.length === partitions ? [] : [setting]), ...configurationMismatches(settings, actual)];
    } catch (error) {
      if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
      return [{ topic: name, setting: 'partitions', expected: String(partitions), actual: 'missing' }];
    }
  }

  /** @inheritdoc */
  async seal(topics: readonly TopicSettings[], isSealed: boolean): Promise<void> {
    const timeoutMs = this.#timeoutMs;
    for (const settings of topics) {
      const doing = `${isSealed ? 'seal' : 'unseal'} topic "${settings.name}"`;
      await insist(timeoutMs, doing, () => setSealed(this.#cluster, settings, isSealed));
      await insist(timeoutMs, doing, () => expectSealed(this.#cluster, settings.name, { isSealed, timeoutMs }));
    }
  }

  /** Whether records that were refused as too large are that; else their topic is sealed. */
  areTooLarge(records: readonly OutgoingRecord[]): Promise<boolean> {
    return insist(this.#timeoutMs, 'append', () => areTooLarge(this.#cluster, records));
  }

  async #configuration(topic: string): Promise<ReadonlyMap<string, string>> {
    const entries = await configurationOf(this.#cluster, topic);
    return new Map(entries.map(({ configName, configValue }) => [configName, configValue ?? '']));
  }
}

function creationError(topic: string, code: number, message: string | null): Error {
  const error = new BrokerError(code);
  if (error.transient || message === null) return error;
  return new LogError('misconfigured', `cannot create topic "${topic}": ${message}`, { cause: error });
}
