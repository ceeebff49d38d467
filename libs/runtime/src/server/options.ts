import type { Address } from '../config/address.ts';
import type { Logger } from '../telemetry/logger.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { ReadinessCheck, Route } from './http.ts';
import type { ServerSecurity } from './security.ts';

export type ListenAddress = Address;

export interface ServerOptions {
  readonly listenAddress: ListenAddress;
  /** Additional listen addresses. */
  readonly additionalAddresses?: readonly ListenAddress[];
  /** One more address. `security` learns which requests arrive there, and decides what it serves. */
  readonly sendersAddress?: ListenAddress | undefined;
  /** A route with the path of a built-in route replaces it. */
  readonly routes: readonly Route[];
  /** If set, the server counts and logs each remote write to a wrong path, and tells its sender the right one. */
  readonly reportsMisdirectedWrites?: boolean;
  /** The path prefix of the built-in routes. Empty by default. */
  readonly routePrefix?: string;
  /** TLS, authentication and common response headers. All are off by default. */
  readonly security?: ServerSecurity;
  readonly logger: Logger;
  /** The message logged for each bound address, with the field `address`. Defaults to `listening`. */
  readonly listeningMessage?: string;
  /** Says in that message why the server has `listenAddress`, and how to change that. */
  readonly listeningNote?: string | undefined;
  readonly metrics: Metrics;
  /** Returns why the process should be restarted, if it should. `/-/healthy` then answers 503, whoever serves it. */
  readonly unhealthy?: () => readonly string[];
  /** The named checks behind `/-/ready`. `addReadiness` adds more. */
  readonly readiness?: Readonly<Record<string, ReadinessCheck>>;
  /** The body limit for routes without their own. Defaults to 32 MiB. */
  readonly maxBodyBytes?: number;
  /** The limit on bodies and reserved bytes across all in-flight requests. Defaults to 256 MiB. */
  readonly maxBytesInFlight?: number;
  /** The limit on the request line and headers. Defaults to 1 MiB, as in Prometheus. */
  readonly maxHeaderBytes?: number;
  /** Connections above this limit are closed immediately. Defaults to 10,000. */
  readonly maxConnections?: number;
  /** The time a client has to send its headers. Defaults to 10 s. */
  readonly headersTimeoutMs?: number;
  /** The time a client has to send its whole request. Defaults to 30 s, which is Prometheus' own timeout. */
  readonly requestTimeoutMs?: number;
  /** The inactivity timeout during a request. Defaults to 120 s. */
  readonly socketTimeoutMs?: number;
  /** The time that `stop` gives in-flight requests. Defaults to 8 s. */
  readonly stopDeadlineMs?: number;
  /** The timeout of each readiness check. Defaults to 2 s. */
  readonly readinessTimeoutMs?: number;
}
