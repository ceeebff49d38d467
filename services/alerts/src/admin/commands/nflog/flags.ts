import { CommandExit } from '@tandem/admin/command-exit';
import { timeFlag } from '@tandem/admin/command/flags';

import { type DecisionFilter, parseDecisionFilter } from '../../../decisions/decision-filter.ts';

/** These flags mirror the filter parameters of the HTTP API. */
export interface NflogFilterFlags {
  readonly receiver?: string;
  readonly group?: string;
  readonly filter?: readonly string[];
  readonly outcome?: readonly string[];
  readonly instance?: readonly string[];
  /** A duration, or a time. */
  readonly since?: string;
  readonly until?: string;
  readonly cluster?: string;
  readonly json?: boolean;
}

/** Builds a filter. Durations count back from `nowMs`. @throws {CommandExit} 2 if a flag is invalid */
export function parseFilterFlags(flags: NflogFilterFlags, nowMs: number): DecisionFilter {
  const { receiver, group, filter, outcome, instance } = flags;
  const sinceMs = timeFlag('--since', flags.since, nowMs);
  const untilMs = timeFlag('--until', flags.until, nowMs);
  const parsed = parseDecisionFilter({ receiver, group, filter, outcome, instance, sinceMs, untilMs }, 'default');
  if (!parsed.ok) throw CommandExit.usage(parsed.error);
  return parsed.value;
}
