import { join } from 'node:path';

import { readPemFile } from '@tandem/runtime/config/text-file';
import type { LeaseStore } from '@tandem/leases';
import { type LaidOutLog, type Log, type LogLayout } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';
import { defined, type Defined } from './defined.ts';
import { laidOut } from './laid-out.ts';
import { type LogHealth } from './log-health.ts';
import { warnOfNetworkFileSystem } from './network-file-system.ts';

/** A service passes these when it opens the log. A command passes none, and fails where a service would wait. */
export interface LogObservers {
  /** Called with the layout when it was read, if there is one. */
  readonly onLayout?: (layout: LogLayout) => void;
  readonly health?: LogHealth;
}

/** Opens the log of the configuration, by the layout that is in force. */
export async function openLog(
  config: Pick<TandemConfig, 'storage' | 'stream'>,
  logger: Logger,
  { onLayout, health }: LogObservers = {},
): Promise<LaidOutLog> {
  return laidOut(await openDriver(config, logger, health), config, onLayout);
}

/** Opens the log of the configuration as the driver has it. Only the one that is used is loaded. */
export async function openDriver(
  config: Pick<TandemConfig, 'storage' | 'stream'>,
  logger: Logger,
  health?: LogHealth,
): Promise<Log> {
  if (config.stream.driver === 'embedded') {
    const { openEmbeddedLog } = await import('@tandem/log/embedded');
    const path = join(config.storage.path, 'log');
    const log = await openEmbeddedLog({ path, logger });
    warnOfNetworkFileSystem(path, logger);
    return log;
  }
  const { openKafkaLog } = await import('@tandem/log/kafka');
  const { brokers, client_id: clientId, request_timeout: timeoutMs, tls, sasl } = config.stream.kafka;
  return openKafkaLog(
    defined({
      brokers,
      clientId,
      timeoutMs,
      logger,
      tls: tls.enabled ? kafkaTls(tls) : undefined,
      sasl: saslOf(sasl),
      onLastingError: health?.report,
      failReads: health === undefined,
    }),
  );
}

/** Opens the lease store of the configuration. */
export async function openLeases(config: TandemConfig, logger: Logger): Promise<LeaseStore> {
  if (config.lease.driver === 'embedded') {
    const { openEmbeddedLeaseStore } = await import('@tandem/leases/embedded');
    const path = join(config.storage.path, 'leases');
    const leases = await openEmbeddedLeaseStore({ path });
    warnOfNetworkFileSystem(path, logger);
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
      password: redis.password?.reveal(),
      sentinelUsername: redis.sentinel_username,
      sentinelPassword: redis.sentinel_password?.reveal(),
      keyPrefix: redis.key_prefix,
      timeoutMs: redis.timeout,
      tls: redis.tls.enabled ? tlsOf(redis.tls) : undefined,
      logger,
    }),
  );
}

type TlsConfig = TandemConfig['lease']['redis']['tls'];
type SaslConfig = TandemConfig['stream']['kafka']['sasl'];

const SASL_MECHANISMS = {
  plain: 'PLAIN',
  'scram-sha-256': 'SCRAM-SHA-256',
  'scram-sha-512': 'SCRAM-SHA-512',
} as const;

/** A login, as the log on Kafka takes it. */
interface KafkaLogin {
  readonly mechanism: (typeof SASL_MECHANISMS)[keyof typeof SASL_MECHANISMS];
  readonly username: string;
  readonly password: string;
}

function saslOf({ mechanism, username, password }: SaslConfig): KafkaLogin | undefined {
  if (mechanism === undefined) return undefined;
  return { mechanism: SASL_MECHANISMS[mechanism], username: username ?? '', password: password?.reveal() ?? '' };
}

/** TLS as drivers take it: contents, not files. */
type DriverTls = Defined<Record<'ca' | 'cert' | 'key' | 'serverName', string | undefined>>;

function tlsOf(tls: TlsConfig): DriverTls & { readonly insecureSkipVerify: boolean } {
  return { ...verification(tls), insecureSkipVerify: tls.insecure_skip_verify };
}

function kafkaTls(tls: TlsConfig): DriverTls & { readonly insecure: boolean } {
  return { ...verification(tls), insecure: tls.insecure_skip_verify };
}

function verification(tls: TlsConfig): DriverTls {
  const read = (file: string | undefined): string | undefined => (file === undefined ? undefined : readPemFile(file));
  return defined({
    ca: read(tls.ca_file),
    cert: read(tls.cert_file),
    key: read(tls.key_file),
    serverName: tls.server_name,
  });
}
