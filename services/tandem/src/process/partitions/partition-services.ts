// Dedup, its audit and forward keep all their state by partition, so each thread can run them for some partitions.
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { createDedup, type DedupService, dedupTopics, type SettingsRead } from '@tandem/dedup';
import { type BookSending, createForward, type TargetConfig, targetSettings } from '@tandem/forward';
import type { ConsumerGroups, RepartitionedLog } from '@tandem/log';
import { Auditor } from '@tandem/pairs';
import { changedKeys } from '@tandem/runtime/config';
import { type Component, onStop } from '@tandem/runtime/lifecycle';
import { OverBudgetReport, processBudget } from '@tandem/runtime/memory';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { dedupSettings, forwardSettings } from '../../setup/config/service-settings.ts';
import { openLeases } from '../../setup/log/drivers.ts';
import { backlogShare } from '../../setup/log/space.ts';
import type { ProcessBasics } from '../assemble.ts';

export interface PartitionOptions extends ProcessBasics {
  readonly config: TandemConfig;
  readonly log: RepartitionedLog;
  readonly groups?: Pick<ConsumerGroups, 'join'>;
  readonly settingsRead?: SettingsRead | undefined;
  readonly isReceiving: () => Promise<boolean>;
  /** Resolves to whether no running instance of dedup has the settings with a hash any more. */
  readonly isAbandoned: (hash: string) => Promise<boolean>;
  /** Books in the process' schedule for targets with a limit of the rate. */
  readonly book: BookSending;
  /** Returns the CPU time so far, of which the audit may take a share. */
  readonly cpuMs: () => number;
}

export interface ForwardParts {
  readonly components: readonly Component[];
  /** @throws {Error} without applying anything */
  readonly onTargets: (before: readonly TargetConfig[], after: readonly TargetConfig[]) => void;
}

export interface DedupParts {
  readonly service: DedupService;
  readonly components: readonly Component[];
  readonly onDedup: (config: TandemConfig) => void;
}

export function forwardParts(options: PartitionOptions, withRollups?: boolean): ForwardParts {
  const { config, log, groups, book, logger, metrics, version } = options;
  const prefix = config.stream.kafka.topic_prefix;
  const embedded = embeddedDriverOf(log);
  const service = createForward({
    log,
    groups,
    book,
    groupPrefix: prefix,
    roomUsedBy: embedded && ((group) => backlogShare(embedded.usage(), prefix, group)),
    memory: { budget: processBudget(), report: new OverBudgetReport(metrics, logger) },
    settings: forwardSettings(config, withRollups),
    logger: logger.child({ component: 'forward' }),
    metrics,
    userAgent: `tandem/${version}`,
    startedAtMs: Date.now() - Math.ceil(process.uptime() * 1000),
    now: Date.now,
  });
  return {
    components: [service],
    onTargets: (before, after) => {
      const unchanged = after.filter((target) => before.some((old) => changedKeys(old, target).length === 0));
      service.reload(after.map(targetSettings), new Set(unchanged.map(({ name }) => name)));
    },
  };
}

export async function dedupParts(options: PartitionOptions): Promise<DedupParts> {
  const { config, log, groups, settingsRead, logger, metrics, instance, isReceiving, cpuMs } = options;
  const leases = await openLeases(config, logger.child({ component: 'lease' }));
  const service = createDedup({
    log,
    groups,
    leases,
    settingsRead,
    isAbandoned: options.isAbandoned,
    instance,
    metrics,
    isReceiving,
    topics: dedupTopics(config.stream.kafka.topic_prefix),
    settings: dedupSettings(config),
    memory: processBudget(),
    logger: logger.child({ component: 'dedup' }),
    clock: SYSTEM_CLOCK,
    now: Date.now,
  });
  const auditor = new Auditor({
    log,
    config,
    metrics,
    cpuMs,
    logger: logger.child({ component: 'audit' }),
    now: Date.now,
    random: Math.random,
    status: () => service.status(),
    series: () => service.seriesCount(),
  });
  return {
    service,
    components: [onStop('leases', () => leases.close()), service, auditor],
    onDedup: (changed) => {
      service.reload(dedupSettings(changed));
      auditor.reload(changed);
    },
  };
}
