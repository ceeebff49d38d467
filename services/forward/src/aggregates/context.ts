import type { AggregateSettings } from '@tandem/aggregates/forms';
import type { ConsumerGroups, ProgressReader, RecordReader } from '@tandem/log';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import type { MemoryBudget, OverBudgetReport } from '@tandem/runtime/memory';

import type { Target } from '../config/target.ts';
import type { Reporting } from '../metrics.ts';

/** What the aggregates of all targets share. */
export interface AggregationSettings {
  /** Full names of the topics. */
  readonly topics: Readonly<Record<'deduped' | 'aggregates' | 'forms' | 'layout', string>>;
  readonly clusters: AggregateSettings['clusters'];
}

/** What every part of one target's aggregates works with. */
export interface AggregatesContext extends AggregationSettings, Omit<Reporting, 'target'> {
  readonly target: Pick<Target, 'name' | 'aggregate'>;
  /** The ID by which the log knows the target. */
  readonly id: string;
  readonly log: ConsumerGroups & ProgressReader & RecordReader;
  /** Takes the log's place for joining the group. */
  readonly groups?: Pick<ConsumerGroups, 'join'> | undefined;
  readonly groupPrefix: string;
  readonly settings: { readonly maxDecodedBytes: number };
  /** Without it, they take what memory they need. */
  readonly memory?: { readonly budget: MemoryBudget; readonly report: Pick<OverBudgetReport, 'show'> } | undefined;
  readonly supervisor: Supervisor;
  readonly stopping: AbortSignal;
}
