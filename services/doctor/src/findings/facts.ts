import { type Instances, type InstanceSeries, seriesOf as seriesByName } from '@tandem/admin/status/instances';
import { firstFew } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import type { Overview } from '@tandem/api/overview';

import type { DoctorConfig } from '../config.ts';
import type { MetricName } from '../reported-metrics.ts';

export type StreamService = 'ingest' | 'dedup' | 'forward' | 'rollup';

/** Everything that the findings and the overview are made from. */
export interface Facts extends Instances, Pick<Overview, 'log' | 'senders' | 'alerts'> {
  /** That of this process. Other processes may have more targets and rules. */
  readonly config: DoctorConfig;
  readonly servesIngest: boolean;
  readonly pairFindings: readonly Finding[];
  /** What is wrong with the embedded log's disk and files. */
  readonly diskFindings: readonly Finding[];
  /** What went wrong while the clusters were read or the alerts counted. */
  readonly errors: { readonly pairs?: string | undefined; readonly alerts?: string | undefined };
}

/** Lists the series of a metric on the instances that are not silent. It takes only the names that are reported. */
export const seriesOf = seriesByName<MetricName>;

const LATELY_MS = 5 * 60_000;

/** Whether a counter has grown in the last five minutes, which is how long its finding lasts. */
export function grew({ quietMs }: InstanceSeries): boolean {
  return quietMs < LATELY_MS;
}

/** Whether a process that has reported lately runs the service. */
export function isRunning({ instances }: Facts, service: StreamService): boolean {
  return instances.some(({ isSilent, report }) => !isSilent && report.services.includes(service));
}

/** Returns what is known from the instances' reports alone. */
export function reportedFacts(config: DoctorConfig, instances: Instances): Facts {
  const { stream } = config;
  return {
    ...instances,
    config,
    servesIngest: false,
    log: { driver: stream.driver, partitions: stream.partitions },
    senders: { clusters: 0, replicas: 0, failoversIn24h: 0 },
    pairFindings: [],
    diskFindings: [],
    alerts: null,
    errors: {},
  };
}

/** Names the first few distinct values of a label or list. */
export function listed(values: readonly string[]): string {
  return firstFew([...new Set(values)].sort(), 3);
}
