import type { RoleOf } from '@tandem/prometheus/series';
import type { SpreadCluster } from '@tandem/records';
import type { TenantLabels } from '@tandem/remote-write';

import type { OtlpConfig } from './config.ts';
import type { LimitSettings } from './limits.ts';

/** Settings resolved from the configuration. */
export interface IngestSettings {
  /** Full name of the `samples` topic. */
  readonly topic: string;
  /** Full name of the `heartbeats` topic. */
  readonly heartbeatsTopic: string;
  /** The spread clusters, which must match dedup's. This is only read after the log has responded. */
  readonly spread: readonly SpreadCluster[];
  /** Returns a tenant's HA labels. The defaults must match dedup's. */
  readonly labelsOf: (tenant: string) => TenantLabels;
  /** Says what the operator has declared a value of the cluster label to be. */
  readonly roleOf: RoleOf;
  /** If true and the first series has both HA labels, they apply to the whole request. */
  readonly firstSeriesDecides: boolean;
  /** Header that names the tenant, in lower case, and the tenant of requests without it. */
  readonly tenantHeader: string;
  readonly defaultTenant: string;
  /** Largest request body as received, bytes (413 beyond). */
  readonly maxBodyBytes: number;
  /** Limit on the bodies of all requests in flight, bytes. */
  readonly maxInflightBytes: number;
  /** Largest decompressed body. Larger ones get 400, as in Prometheus. */
  readonly maxDecodedBytes: number;
  /** Largest value of a record of `samples`, bytes; a larger body is split by series. */
  readonly maxRecordBytes: number;
  /** Samples further ahead of the local clock are refused. Without it, the stores judge them. */
  readonly maxFutureMs: number | undefined;
  readonly limits: LimitSettings;
  readonly otlp: OtlpConfig;
}

/** The reloadable settings. */
export type TenantSettings = Pick<IngestSettings, 'labelsOf' | 'limits' | 'otlp'>;
