import { type OutgoingRecord } from '../../record.ts';
import { type TopicSettings } from '../../topics.ts';
import { type Cluster } from '../cluster/cluster.ts';
import { encodeBatch, recordBytes } from '../wire/encode-batch.ts';
import { BrokerError, expectOk } from '../wire/errors.ts';
import { type Exchanges } from '../wire/messages.ts';
import { decodeProduceAnswer, produceRequest } from '../wire/produce.ts';
import { isSealedAt, SEALED_BYTES, topicConfiguration } from './configuration.ts';

const RESOURCE_TOPIC = 2;
const MAX_BYTES = 'max.message.bytes';
/** The source of what was set for a topic itself. */
const OF_TOPIC = 1;

const CORRUPT_MESSAGE = 2;
const MESSAGE_TOO_LARGE = 10;
const REQUEST_TIMED_OUT = 7;

/** What of a cluster topics are sealed by. */
export type SealedCluster = Pick<Cluster, 'controller' | 'askAny' | 'topic' | 'leader' | 'connection'>;

/** Lets brokers refuse every batch for a topic as too large; or take them again, as large as its settings say. */
export async function setSealed(cluster: SealedCluster, settings: TopicSettings, isSealed: boolean): Promise<void> {
  const { name } = settings;
  const entries = await configurationOf(cluster, name);
  if (isSealedBy(entries) === isSealed) return;
  const kept = entries.filter(({ configName, configSource }) => configSource === OF_TOPIC && configName !== MAX_BYTES);
  const value = isSealed ? String(SEALED_BYTES) : (topicConfiguration(settings)[MAX_BYTES] ?? '');
  const controller = await cluster.controller();
  // It takes the place of everything that was set.
  const configEntries = [
    ...kept.map(({ configName, configValue }) => ({ name: configName, value: configValue ?? '' })),
    { name: MAX_BYTES, value },
  ];
  const altered = await controller.call('AlterConfigs', { resources: [{ type: RESOURCE_TOPIC, name, configEntries }] });
  for (const { errorCode } of altered.resources) expectOk(errorCode);
}

/**
 * Finds out whether the leader of each partition goes by it, by sending what it would never take: a batch whose sum is wrong.
 * Its size is looked at first.
 *
 * @throws {BrokerError} transient, while one does not
 */
export async function expectSealed(
  cluster: SealedCluster,
  topic: string,
  { isSealed, timeoutMs }: { readonly isSealed: boolean; readonly timeoutMs: number },
): Promise<void> {
  const { leaders } = await cluster.topic(topic);
  const expected = isSealed ? MESSAGE_TOO_LARGE : CORRUPT_MESSAGE;
  const batch = corruptBatch();
  const codes = await Promise.all(
    leaders.map(async (_, partition) => {
      const connection = await cluster.connection(await cluster.leader(topic, partition), 'produce');
      const request = produceRequest([{ topic, partition, batch }], { transactionalId: null, timeoutMs });
      return decodeProduceAnswer(await connection.send(request, timeoutMs))[0]?.errorCode;
    }),
  );
  for (const code of codes) {
    if (code === expected) continue;
    const isLate = code === undefined || code === CORRUPT_MESSAGE || code === MESSAGE_TOO_LARGE;
    throw new BrokerError(isLate ? REQUEST_TIMED_OUT : code);
  }
}

/** Whether records that were refused as too large are that; else their topic is sealed, or was until just now. */
export async function areTooLarge(cluster: SealedCluster, records: readonly OutgoingRecord[]): Promise<boolean> {
  for (const topic of new Set(records.map((record) => record.topic))) {
    const entries = await configurationOf(cluster, topic);
    const limit = Number(entries.find(({ configName }) => configName === MAX_BYTES)?.configValue);
    const largest = Math.max(...records.map((record) => (record.topic === topic ? recordBytes(record) : 0)));
    if (!isSealedBy(entries) && largest > limit - SEALED_BYTES) return true;
  }
  return false;
}

type ConfigEntries = Exchanges['DescribeConfigs']['answer']['resources'][number]['configEntries'];

function isSealedBy(entries: ConfigEntries): boolean {
  return entries.some(({ configName, configValue }) => configName === MAX_BYTES && isSealedAt(configValue));
}

/** All settings of a topic, with the broker's defaults. */
export async function configurationOf(cluster: SealedCluster, topic: string): Promise<ConfigEntries> {
  const { resources } = await cluster.askAny((broker) =>
    broker.call('DescribeConfigs', { resources: [{ type: RESOURCE_TOPIC, name: topic }] }),
  );
  for (const { errorCode } of resources) expectOk(errorCode);
  return resources[0]?.configEntries ?? [];
}

function corruptBatch(): Buffer {
  const origin = { producerId: '-1', producerEpoch: -1, baseSequence: -1, transactional: false };
  const batch = encodeBatch([{ key: null, value: new Uint8Array(2 * SEALED_BYTES) }], origin);
  const last = batch.length - 1;
  batch[last] = (batch[last] ?? 0) ^ 1;
  return batch;
}
