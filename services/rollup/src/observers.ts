import { type PlannedGroup } from './engine/plan/plan-groups.ts';
import { type Instruments, type Logger } from '@tandem/runtime/telemetry';

import { type MergeObserver } from './merge/merge-partition.ts';
import { type ROLLUP_METRICS } from './metrics.ts';
import { type PartitionObserver } from './source/source-partition.ts';

export interface Telling {
  readonly metrics: Instruments<typeof ROLLUP_METRICS>;
  readonly logger: Logger;
  readonly partition: number;
}

/** Returns `file;name`, which is how Prometheus labels a group. */
export function labelOf({ group }: PlannedGroup): string {
  return `${group.file};${group.name}`;
}

/** Reports a source partition's events as metrics and log lines. */
export function observeSource({ metrics, logger, partition }: Telling): PartitionObserver {
  const label = { partition: String(partition) };
  return {
    evaluated: () => undefined,
    late: (group) => {
      metrics.late.inc({ rule_group: group });
    },
    old: () => {
      metrics.old.inc();
    },
    unreadable: (problem) => {
      metrics.unreadable.inc({ topic: 'deduped' });
      logger.warn({ partition, problem }, 'a record of deduped cannot be read; rules do not see it');
    },
    lost: ({ topic, from, to }) => {
      metrics.lostToRetention.inc(to - from);
      logger.error({ topic, partition, from, to }, 'retention removed records before they were read');
    },
    stands: (series, lagRecords) => {
      metrics.series.set(label, series);
      metrics.lagRecords.set(label, lagRecords);
    },
    ended: () => {
      metrics.series.remove(label);
      metrics.lagRecords.remove(label);
    },
  };
}

/** Reports a merge partition's events as metrics and log lines. */
export function observeMerge({ metrics, logger, partition }: Telling): MergeObserver {
  return {
    recorded: (group, timeMs, series) => {
      const label = { rule_group: labelOf(group) };
      metrics.evaluations.inc(label);
      metrics.last.set(label, timeMs / 1000);
      metrics.samples.set({ ...label, partition: String(partition) }, series);
    },
    failed: (group, rule, problem) => {
      metrics.failures.inc({ rule_group: labelOf(group) });
      logger.warn({ group: labelOf(group), rule, problem }, 'a rule did not record what it came to');
    },
    leftOut: (group, evaluations) => {
      metrics.leftOut.inc({ rule_group: labelOf(group) }, evaluations);
    },
    unreadable: (topic, problem) => {
      metrics.unreadable.inc({ topic });
      logger.warn({ topic, partition, problem }, 'a record cannot be read; rules do not see it');
    },
    gone: (group) => {
      const label = { rule_group: labelOf(group) };
      metrics.last.remove(label);
      metrics.samples.remove({ ...label, partition: String(partition) });
    },
  };
}
