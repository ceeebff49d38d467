import type { ConnectionOptions } from 'node:tls';

import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { KafkaSasl, SocketFactory } from '../wire/connection.ts';
import { parseAddress } from './brokers.ts';
import { Cluster } from './cluster.ts';
import type { ThrottleListener } from './throttling.ts';

const MAX_CONNECT_MS = 5000;

export interface KafkaClientOptions {
  /** Bootstrap brokers, as `host:port`. */
  readonly brokers: readonly string[];
  /** The client's name in broker logs and quotas. */
  readonly clientId: string;
  /** Returns the options of `tls.connect` for each new connection. Without it, connections are not encrypted. */
  readonly tls?: () => ConnectionOptions;
  readonly sasl?: KafkaSasl;
  readonly logger?: Logger;
  /** Called for each request to a broker, with its name in Kafka's protocol. */
  readonly onRequest?: (apiName: string) => void;
  /** Called for each answer to a write, with the broker's `host:port`. */
  readonly onWritten?: (broker: string, durationMs: number) => void;
  /** Called when a quota makes the client wait. */
  readonly onThrottled?: ThrottleListener;
}

/** Connects on first use. @throws {LogError} `misconfigured` for an invalid address */
export function openCluster(options: KafkaClientOptions, timeoutMs: number, sockets?: SocketFactory): Cluster {
  const settings = {
    clientId: options.clientId,
    ssl: options.tls ?? null,
    sasl: options.sasl ?? null,
    connectTimeoutMs: Math.min(MAX_CONNECT_MS, Math.ceil(timeoutMs / 2)),
    requestTimeoutMs: timeoutMs,
    logger: options.logger ?? NO_LOGGER,
    sockets,
    onRequest: options.onRequest,
    onWritten: options.onWritten,
  };
  return new Cluster(options.brokers.map(parseAddress), settings, options.onThrottled);
}
