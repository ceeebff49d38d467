import type { Instances, InstanceSeries } from '@tandem/admin/status/instances';
import { firstFew } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import type { Overview } from '@tandem/api/overview';
import { type AgeLimit, ageLimitOf, type Target, tenancyOf } from '@tandem/forward';
import { hasRollups } from '@tandem/rollup/setup';

import type { DoctorConfig } from '../config.ts';

export type StreamService = 'ingest' | 'dedup' | 'forward' | 'rollup';

/** Everything that the overview is made from. */
export interface Facts extends Instances, Pick<Overview, 'log' | 'senders' | 'alerts'> {
  /** What the configuration of this process asks for. Other processes may have more. */
  readonly configured: {
    readonly targets: readonly string[];
    /** By the target's name. */
    readonly tenancies: ReadonlyMap<string, Target['tenancy']>;
    readonly ageLimits: ReadonlyMap<string, AgeLimit | undefined>;
    readonly hasRollups: boolean;
    readonly servesIngest: boolean;
    readonly sendersPort?: number | undefined;
    readonly clusterLabel: string;
    readonly replicaLabel: string;
  };
  readonly pairFindings: readonly Finding[];
  /** The disk, the clocks and differences between instances, for which `doctor` has checks of their own. */
  readonly siteFindings?: readonly Finding[];
  /** What went wrong while the clusters were read or the alerts counted. */
  readonly errors: { readonly pairs?: string | undefined; readonly alerts?: string | undefined };
}

export function configuredFacts(config: DoctorConfig, servesIngest: boolean): Facts['configured'] {
  const { cluster_label: clusterLabel, replica_label: replicaLabel } = config.dedup;
  const targets = config.forward.targets.map(({ name }) => name);
  const tenancies = new Map(config.forward.targets.map((target) => [target.name, tenancyOf(target)]));
  const ageLimits = new Map(config.forward.targets.map((target) => [target.name, ageLimitOf(target)]));
  const sendersPort = config.web.senders_listen_address?.port;
  const ofTargets = { targets, tenancies, ageLimits };
  return { ...ofTargets, hasRollups: hasRollups(config), servesIngest, sendersPort, clusterLabel, replicaLabel };
}

const LATELY_MS = 5 * 60_000;

/** Whether a counter has grown in the last five minutes, which is how long its finding lasts. */
export function grew({ quietMs }: InstanceSeries): boolean {
  return quietMs < LATELY_MS;
}

/** Whether a process that has reported lately runs the service. */
export function isRunning({ instances }: Facts, service: StreamService): boolean {
  return instances.some(({ isSilent, report }) => !isSilent && report.services.includes(service));
}

/** Returns what the overview can judge from the instances' reports alone. */
export function reportedFacts(config: DoctorConfig, instances: Instances): Facts {
  const { stream } = config;
  return {
    ...instances,
    configured: configuredFacts(config, false),
    log: { driver: stream.driver, partitions: stream.partitions },
    senders: { clusters: 0, replicas: 0, failoversIn24h: 0 },
    pairFindings: [],
    alerts: null,
    errors: {},
  };
}

/** Names the first few distinct values of a label or list. */
export function listed(values: readonly string[]): string {
  return firstFew([...new Set(values)].sort(), 3);
}
