// Reads and changes the settings of a topic, without retries.
import { LogError } from '../../log-error.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { alterTopicConfig, RESOURCE_TOPIC } from '../wire/alter-configs.ts';
import type { BrokerConnection } from '../wire/connection.ts';
import { BrokerError, expectOk } from '../wire/errors.ts';
import type { Exchanges } from '../wire/messages.ts';

export type TopicCluster = Pick<
  Cluster,
  'controller' | 'askAny' | 'topic' | 'leader' | 'connection' | 'forgetTopic' | 'replication' | 'liveBrokers'
>;

export type ConfigEntry = Exchanges['DescribeConfigs']['response']['resources'][number]['configEntries'][number];

const REQUEST_TIMED_OUT = 7;

/** Returns one broker's view of a topic's configuration, including its defaults. */
export async function describeConfig(broker: BrokerConnection, topic: string): Promise<readonly ConfigEntry[]> {
  const { resources } = await broker.call('DescribeConfigs', { resources: [{ type: RESOURCE_TOPIC, name: topic }] });
  for (const { errorCode } of resources) expectOk(errorCode);
  return resources[0]?.configEntries ?? [];
}

export function valuesOf(entries: readonly ConfigEntry[]): ReadonlyMap<string, string> {
  return new Map(
    entries.flatMap(({ configName, configValue }) => (configValue === null ? [] : [[configName, configValue]])),
  );
}

/** Returns the values of a topic's settings, as any broker has them. */
export async function fetchValues(cluster: TopicCluster, topic: string): Promise<ReadonlyMap<string, string>> {
  return valuesOf(await cluster.askAny((broker) => describeConfig(broker, topic)));
}

/** @throws {LogError} `misconfigured` with the brokers' reason if they refuse */
export async function setValues(
  cluster: TopicCluster,
  topic: string,
  values: ReadonlyMap<string, string>,
): Promise<void> {
  const { errorCode, errorMessage } = await alterTopicConfig(await cluster.controller(), topic, values);
  if (errorCode !== 0) throw refusal(`set ${[...values.keys()].join(', ')} of "${topic}"`, errorCode, errorMessage);
}

/** Keeps the brokers' own words, unless the error is one that passes. */
export function refusal(action: string, code: number, message: string | null): Error {
  const error = new BrokerError(code);
  if (error.transient || message === null) return error;
  return new LogError('misconfigured', `cannot ${action}: ${message}`, { cause: error });
}

/** Returns a transient error for a broker that has yet to learn of a change. */
export function notYetApplied(): BrokerError {
  return new BrokerError(REQUEST_TIMED_OUT);
}

/** INVALID_CONFIG, INVALID_REQUEST and POLICY_VIOLATION. A missing right has another code. */
const SETTING_REFUSALS: ReadonlySet<number> = new Set([40, 42, 44]);

/** Whether a provider may answer with this code because it does not let its users choose a setting. */
export function refusesSetting(code: number): boolean {
  return SETTING_REFUSALS.has(code);
}
