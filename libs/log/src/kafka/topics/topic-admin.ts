import { LogError } from '../../log-error.ts';
import { CONFIGURED_PARTITIONS, type TopicDifference, type TopicMismatch, type TopicOutcome } from '../../log.ts';
import type { TopicSettings } from '../../topics.ts';
import { retryOrFail } from '../cluster/cluster.ts';
import { BrokerError, isTransient } from '../wire/errors.ts';
import { type Comparison, compareTopic, isOptional, MIN_IN_SYNC, topicConfiguration } from './configuration.ts';
import { BROKERS_FACTOR, factorsAboveDefault } from './replication-factor.ts';
import {
  type ConfigEntry,
  describeConfig,
  fetchValues,
  refusal,
  refusesSetting,
  setValues,
  type TopicCluster,
  valuesOf,
} from './topic-config.ts';

const UNKNOWN_TOPIC = 3;
const TOPIC_ALREADY_EXISTS = 36;
const INVALID_PARTITIONS = 37;
const INVALID_REPLICATION_FACTOR = 38;
/** Kafka's config source for a per-topic override. */
const DYNAMIC_TOPIC_CONFIG = 1;

/** The brokers have accepted a value, but show another. They apply it a moment later, or never. */
class NotShownError extends Error {}

/** A setting is `fixed` if the brokers refuse the value, or accept it and keep their own. */
export type Alteration = { readonly outcome: 'set' } | { readonly outcome: 'fixed'; readonly message: string };

type SettingFilter = (setting: string, value: string) => boolean;
type Outcomes = ReadonlyMap<string, TopicOutcome['outcome']>;

/** Creates, checks and changes Kafka topics. */
export class KafkaTopicAdmin {
  readonly #cluster: TopicCluster;
  readonly #timeoutMs: number;
  /** The optional settings that the brokers have ignored once. Further topics do not wait for them. */
  readonly #ignored = new Set<string>();

  constructor(cluster: TopicCluster, timeoutMs: number) {
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
  }

  /** A topic that the brokers refuse is created without its optional settings, and then gets those that they take. */
  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    const whole = await this.#create(topics, () => true, refusesSetting);
    const refused = topics.filter(({ name }) => !whole.has(name));
    const bare = await this.#create(
      refused,
      (setting, value) => !isOptional(setting, value),
      () => false,
    );
    for (const { name, partitions } of topics) await this.#waitForLeaders(name, partitions);
    await Promise.all(
      refused.filter(({ name }) => bare.get(name) === 'created').map((topic) => this.#addOptional(topic)),
    );
    for (const { name } of topics) await this.#requireTwoCopies(name).catch(throwOutage);
    return topics.map(({ name }) => ({ topic: name, outcome: whole.get(name) ?? bare.get(name) ?? 'exists' }));
  }

  /** Each is sent by itself, because providers word their refusals differently, and may name only one setting. */
  async #addOptional(topic: TopicSettings): Promise<void> {
    for (const [setting, value] of Object.entries(topicConfiguration(topic))) {
      if (isOptional(setting, value)) await this.alterTopic(topic.name, setting, value).catch(throwOutage);
    }
  }

  /**
   * Raises `min.insync.replicas` from the brokers' default of 1, once the real replication factor is known. A value that
   * was set for the topic stays, and so does one that may not be changed. The check reports both.
   */
  async #requireTwoCopies(name: string): Promise<void> {
    const isWeak = ({ configName, configValue, configSource }: ConfigEntry): boolean =>
      configName === MIN_IN_SYNC && configValue === '1' && configSource !== DYNAMIC_TOPIC_CONFIG;
    const entries = await retryOrFail(this.#timeoutMs, `check topic "${name}"`, async () => {
      const { factor } = await this.#cluster.replication(name);
      return factor < 3 ? [] : this.#cluster.askAny((broker) => describeConfig(broker, name));
    });
    if (entries.some(isWeak)) await this.alterTopic(name, MIN_IN_SYNC, '2');
  }

  /** Gives each topic the highest factor that the brokers take. The result leaves out those whose error `isTolerated`. */
  async #create(
    topics: readonly TopicSettings[],
    isSent: SettingFilter,
    isTolerated: (code: number) => boolean,
  ): Promise<Outcomes> {
    let outcomes: Outcomes = new Map();
    const left = (): readonly TopicSettings[] => topics.filter(({ name }) => !outcomes.has(name));
    const isOpen = ({ replicationFactor }: TopicSettings): boolean => replicationFactor === undefined;
    const factors = topics.some(isOpen)
      ? await retryOrFail(this.#timeoutMs, 'create topics', () => factorsAboveDefault(this.#cluster))
      : [];
    for (const factor of factors) {
      const tried = await this.#request(left().filter(isOpen), factor, isSent, refusesFactor);
      outcomes = new Map([...outcomes, ...tried]);
    }
    return new Map([...outcomes, ...(await this.#request(left(), BROKERS_FACTOR, isSent, isTolerated))]);
  }

  /** @param factor applies to the topics that have none configured */
  async #request(
    topics: readonly TopicSettings[],
    factor: number,
    isSent: SettingFilter,
    isTolerated: (code: number) => boolean,
  ): Promise<Outcomes> {
    const outcomes = new Map<string, TopicOutcome['outcome']>();
    if (topics.length === 0) return outcomes;
    const requests = topics.map((settings) => ({
      topic: settings.name,
      numPartitions: settings.partitions,
      replicationFactor: settings.replicationFactor ?? factor,
      configEntries: Object.entries(topicConfiguration(settings))
        .filter(([name, value]) => isSent(name, value))
        .map(([name, value]) => ({ name, value })),
    }));
    await retryOrFail(this.#timeoutMs, 'create topics', async () => {
      const controller = await this.#cluster.controller();
      const { topicErrors } = await controller.call('CreateTopics', { topics: requests, timeout: this.#timeoutMs });
      const results = new Map(topicErrors.map((entry) => [entry.topic, entry]));
      for (const topic of topics) {
        const { name } = topic;
        const { errorCode = 0, errorMessage = null } = results.get(name) ?? {};
        if (errorCode === 0) outcomes.set(name, 'created');
        else if (errorCode === TOPIC_ALREADY_EXISTS) outcomes.set(name, 'exists');
        else if (!isTolerated(errorCode)) throw creationRefusal(topic, errorCode, errorMessage);
      }
    });
    return outcomes;
  }

  /** Waits until every partition has a leader, because a new topic takes time to reach all brokers. */
  async #waitForLeaders(name: string, partitions: number): Promise<void> {
    await retryOrFail(this.#timeoutMs, `create topic "${name}"`, async () => {
      this.#cluster.forgetTopic(name);
      const { leaders } = await this.#newTopic(name);
      for (let partition = 0; partition < Math.min(partitions, leaders.length); partition++) {
        await this.#cluster.leader(name, partition);
      }
    });
  }

  /** Looks up a topic that is known to exist, so "unknown topic" is a transient error. */
  async #newTopic(name: string): ReturnType<TopicCluster['topic']> {
    try {
      return await this.#cluster.topic(name);
    } catch (error) {
      throw error instanceof LogError && error.reason === 'unknown-topic' ? new BrokerError(UNKNOWN_TOPIC) : error;
    }
  }

  async checkTopics(
    topics: readonly TopicSettings[],
    onDifference?: (difference: TopicDifference) => void,
  ): Promise<readonly TopicMismatch[]> {
    const compared = await Promise.all(
      topics.map((entry) => retryOrFail(this.#timeoutMs, `check topic "${entry.name}"`, () => this.#compare(entry))),
    );
    for (const difference of compared.flatMap(({ differences }) => differences)) onDifference?.(difference);
    return compared.flatMap(({ mismatches }) => mismatches);
  }

  async #compare(settings: TopicSettings): Promise<Comparison> {
    const { name, partitions } = settings;
    try {
      this.#cluster.forgetTopic(name);
      const { leaders } = await this.#cluster.topic(name);
      const replication = await this.#cluster.replication(name);
      const entries = await this.#cluster.askAny((broker) => describeConfig(broker, name));
      const fixed = new Set(entries.filter(({ readOnly }) => readOnly).map(({ configName }) => configName));
      return compareTopic(settings, { ...replication, partitions: leaders.length, values: valuesOf(entries), fixed });
    } catch (error) {
      if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
      const missing = { topic: name, setting: 'partitions', expected: String(partitions), actual: 'missing' };
      return { mismatches: [missing], differences: [] };
    }
  }

  /** Resolves once a broker shows the value. @throws {LogError} after an outage, or without the right */
  async alterTopic(name: string, setting: string, value: string): Promise<Alteration> {
    const action = `set ${setting} of "${name}"`;
    try {
      await retryOrFail(this.#timeoutMs, action, () => setValues(this.#cluster, name, new Map([[setting, value]])));
      await retryOrFail(this.#ignored.has(setting) ? 0 : this.#timeoutMs, action, async () => {
        const shown = (await fetchValues(this.#cluster, name)).get(setting);
        if (shown !== value && Number(shown) !== Number(value)) throw new NotShownError('the brokers ignore it');
      });
      return { outcome: 'set' };
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      const { cause, message } = error;
      const isIgnored = cause instanceof NotShownError;
      if (isIgnored && isOptional(setting, value)) this.#ignored.add(setting);
      if (isIgnored || (cause instanceof BrokerError && refusesSetting(cause.code)))
        return { outcome: 'fixed', message };
      throw error;
    }
  }
}

/** A provider that prescribes the factor answers as it does for a setting. */
function refusesFactor(code: number): boolean {
  return code === INVALID_REPLICATION_FACTOR || refusesSetting(code);
}

/** Names the key that the brokers object to. A provider that prescribes the factor says so only in its text. */
function creationRefusal(topic: TopicSettings, code: number, message: string | null): Error {
  const action = `create topic "${topic.name}"`;
  const reason = message ?? new BrokerError(code).message;
  if (code === INVALID_REPLICATION_FACTOR || /replication.factor/iu.test(reason)) {
    const key = 'stream.kafka.replication_factor';
    const factor = topic.replicationFactor === undefined ? `without ${key}` : `with ${key} ${topic.replicationFactor}`;
    return refusal(`${action} ${factor}`, code, reason);
  }
  if (code === INVALID_PARTITIONS)
    return refusal(`${action} with ${topic.partitions} partitions (${CONFIGURED_PARTITIONS})`, code, reason);
  return refusal(action, code, message);
}

/** Lets any answer of the brokers pass that a retry would not change. */
function throwOutage(error: unknown): void {
  if (isTransient(error instanceof LogError ? (error.cause ?? error) : error)) throw error;
}
