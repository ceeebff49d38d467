import { type Label } from '@tandem/prometheus/series';

import { type RollupSettings } from '../settings.ts';

/** What federation is told about its work. */
export interface FederationSettings extends Pick<RollupSettings, 'maxDecodedBytes'> {
  /** Full name of the topic `rollups`. */
  readonly topic: string;
  /** How old the newest sample of a series may be, ms. */
  readonly lookbackMs: number;
  /** Series held at most. */
  readonly maxSeries: number;
  /** How long an answer may take, ms. */
  readonly timeoutMs: number;
  readonly externalLabels: readonly Label[];
  /** Header that names the tenant, and the tenant of requests without it. */
  readonly tenantHeader: string;
  readonly defaultTenant: string;
}
