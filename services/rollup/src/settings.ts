import type { RecordReader } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';

import type { PendingLimits } from './pending/pending-evaluations.ts';

export interface RollupSettings {
  /** Full names of the topics. */
  readonly topics: {
    readonly samples: string;
    readonly deduped: string;
    readonly partials: string;
    readonly rollups: string;
    readonly windows: string;
    readonly windowIndex: string;
    readonly layout: string;
  };
  /** Dedup's consumer group. Its offsets distinguish an idle partition from one that dedup has not read. */
  readonly dedupGroup: string;
  /** Regular expressions for the names of clusters that may end at any time. */
  readonly ephemeralClusters?: readonly string[];
  /** The lag of dedup's watermarks behind the wall clock. */
  readonly watermarkDelayMs: number;
  /** How long alerts wait at most for samples that are no backlog of an outage. */
  readonly alertDelayMs?: number | undefined;
  /** The time for which the rules of a tenant go on after its last samples. Those of the default tenant never end. */
  readonly silentTenants: {
    readonly forMs: number;
    readonly defaultTenant?: string;
    /** The full name of `clusters`. With it, they go on beyond `forMs` while a cluster of the tenant is silent. */
    readonly clustersTopic?: string;
  };
  /** The idle time after which the wall clock advances the watermark of an unused partition. */
  readonly idleAfterMs: number;
  /** The same timeout for a partition that has had samples. It equals dedup's `watermark_patience`. */
  readonly usedIdleAfterMs: number;
  /** The interval for checking idle partitions and committing offsets when there is no output. */
  readonly tickMs: number;
  /** The longest time for which a merge partition without results puts its commit off. By default it does not. */
  readonly quietCommitMs?: number | undefined;
  /** How long the clusters of other partitions wait for a source. By default they wait like a tenant's rules. */
  readonly stalledAfterMs?: number | undefined;
  /** Limits on evaluations that are waiting for partials. */
  readonly pending: PendingLimits;
  /** The size above which long windows lose their oldest parts. */
  readonly windowsMaxBytes?: number | undefined;
  /** The maximum decompressed body size. */
  readonly maxDecodedBytes: number;
}

/** What it takes to read the topics of the service, until the signal aborts. */
export interface LogAccess {
  readonly log: RecordReader;
  readonly settings: RollupSettings;
  readonly signal: AbortSignal;
}

/** Returns the interval at which a source looks for evaluations that time alone has made due. */
export function checkIntervalOf({ tickMs }: RollupSettings): number {
  return Math.min(tickMs, 500);
}

export interface FederationSettings extends Pick<RollupSettings, 'maxDecodedBytes'> {
  readonly topics: Pick<RollupSettings['topics'], 'deduped' | 'rollups'>;
  /** The selectors that are followed from the start, without a scrape. */
  readonly warm: readonly string[];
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
