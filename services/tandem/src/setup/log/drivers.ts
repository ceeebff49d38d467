import { join, resolve } from 'node:path';

import { defined } from '@tandem/admin/defined';
import { FORWARDED, isTopicOf } from '@tandem/admin/log/embedded';
import { warnAboutNetworkFileSystem } from '@tandem/admin/log/network-file-system';
import { InstancesTopic } from '@tandem/admin/status/instances-topic';
import type { LeaseStore } from '@tandem/leases';
import type { Log, LogLayout, RepartitionedLog } from '@tandem/log';
import type { Needs } from '@tandem/log/embedded';
import type { KafkaLog } from '@tandem/log/kafka';
import type { Secret } from '@tandem/runtime/config';
import { type SecretSource, secretSource, tlsOptionsOf } from '@tandem/runtime/secret-files';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { requireWritable, withActiveLayout } from '@tandem/topics/setup';

import { VERSION } from '../../version.ts';
import { usesTls } from '../config/redis-tls.ts';
import type { TandemConfig } from '../config/schema.ts';
import type { LogHealth } from './health.ts';

/** The sections of the configuration that say where the log is. */
export type LogConfig = Pick<TandemConfig, 'storage' | 'stream'> & Partial<Pick<TandemConfig, 'rollup'>>;

/** A service passes these when it opens the log. A command passes none, and fails where a service would wait. */
interface LogObservers {
  /** Called with the stored layout. */
  readonly onLayout?: (layout: LogLayout) => void;
  readonly health?: LogHealth;
  readonly needs?: Needs;
  /** Another client of the process frees and measures the space of the embedded log. */
  readonly isGuest?: boolean;
}

/** A follower learns of a commit a moment late, so only the topics that make the traffic are read from one. */
const BULK_TOPICS = ['samples', 'deduped', 'partials', 'rollups', 'windows'] as const;

/** Opens the configured log and maps its topics through the active layout. */
export async function openLog(
  config: LogConfig,
  logger: Logger,
  { onLayout, ...observers }: LogObservers = {},
): Promise<RepartitionedLog> {
  return withActiveLayout(await openDriver(config, logger, observers), config, onLayout, observers.health?.writes);
}

/** Opens the configured log without applying a layout. Only the configured driver is imported. */
export async function openDriver(
  config: LogConfig,
  logger: Logger,
  { health, needs, isGuest = false }: LogObservers = {},
): Promise<Log> {
  if (config.stream.driver === 'embedded') {
    const { openEmbeddedLog } = await import('@tandem/log/embedded');
    const path = join(config.storage.path, 'log');
    if (health !== undefined) requireWritable(path);
    const onDiskFull = (isFull: boolean): void => health?.reportDisk(resolve(config.storage.path), isFull);
    const keepsBacklog = (topic: string): boolean =>
      config.stream.keep_backlog &&
      isTopicOf(config.stream.kafka.topic_prefix, ['samples', 'partials', ...FORWARDED], topic);
    const common = { path, logger, needs, keepsBacklog, maxBytes: config.storage.max_size } as const;
    if (isGuest) return openEmbeddedLog({ ...common, housekeepingMs: Infinity });
    const log = await openEmbeddedLog({ ...common, onDiskFull });
    health?.watch(log, config.stream.kafka.topic_prefix);
    warnAboutNetworkFileSystem(path, logger);
    return log;
  }
  return openKafka(config, logger, health);
}

export async function openKafka(
  config: LogConfig,
  logger: Logger,
  health?: LogHealth,
  { isLight = false } = {},
): Promise<KafkaLog> {
  const { clientOptionsOf, openKafkaLog } = await import('@tandem/log/kafka');
  const { request_timeout: timeoutMs } = config.stream.kafka;
  const { session_timeout: sessionTimeoutMs, client_rack: rack, topic_prefix: prefix } = config.stream.kafka;
  return openKafkaLog(
    defined({
      ...(await clientOptionsOf(config.stream.kafka, `tandem/${VERSION}`, logger)),
      timeoutMs,
      sessionTimeoutMs,
      handoverTimeoutMs: config.stream.kafka.handover_timeout,
      rack: rack === undefined ? undefined : { id: rack, topics: BULK_TOPICS.map((id) => prefix + id) },
      onLastingError: health?.report,
      onRequest: health?.reportRequest,
      onWritten: health?.reportWrite,
      onThrottled: health?.reportThrottling,
      onPositionExpired: health?.reportExpiredPosition,
      onTopicReplaced: health?.reportReplacedTopic,
      onDamage: health?.reportDamagedBatch,
      failReads: health === undefined,
      isLight,
    }),
  );
}

export function instancesTopicOf(config: LogConfig, shared: Log): InstancesTopic {
  const connect =
    config.stream.driver === 'embedded' ? undefined : () => openKafka(config, NO_LOGGER, undefined, { isLight: true });
  return new InstancesTopic(config.stream.kafka.topic_prefix, shared, connect);
}

export async function openLeases(config: TandemConfig, logger: Logger): Promise<LeaseStore> {
  if (config.lease.driver === 'embedded') {
    const { openEmbeddedLeaseStore } = await import('@tandem/leases/embedded');
    const path = join(config.storage.path, 'log');
    requireWritable(path);
    const leases = await openEmbeddedLeaseStore({ path, logger });
    if (config.stream.driver !== 'embedded') warnAboutNetworkFileSystem(path, logger);
    return leases;
  }
  const { openRedisLeaseStore } = await import('@tandem/leases/redis');
  const { redis } = config.lease;
  return openRedisLeaseStore(
    defined({
      url: redis.url?.reveal(),
      sentinels: redis.sentinels,
      name: redis.sentinel_name,
      clusterNodes: redis.cluster_nodes,
      username: redis.username,
      password: passwordOf(redis.password, redis.password_file),
      sentinelUsername: redis.sentinel_username,
      sentinelPassword: passwordOf(redis.sentinel_password, redis.sentinel_password_file),
      keyPrefix: redis.key_prefix,
      timeoutMs: redis.timeout,
      tls: usesTls(redis) ? tlsOptionsOf(redis.tls) : undefined,
      logger,
    }),
  );
}

function passwordOf(password: Secret | undefined, file: string | undefined): SecretSource | undefined {
  return password && secretSource(password.reveal(), file);
}
