import { type Label } from '@tandem/prometheus/series';

import { type RollupSettings } from '../settings.ts';

export interface FederationSettings extends Pick<RollupSettings, 'maxDecodedBytes'> {
  /** Full name of the topic `rollups`. */
  readonly topic: string;
  /** The maximum age of a series' newest sample. */
  readonly lookbackMs: number;
  readonly maxSeries: number;
  /** The time limit for a response. */
  readonly timeoutMs: number;
  readonly externalLabels: readonly Label[];
  /** The header that names the tenant. Requests without it use `defaultTenant`. */
  readonly tenantHeader: string;
  readonly defaultTenant: string;
}
