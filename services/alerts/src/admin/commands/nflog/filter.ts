import { CommandExit } from '@tandem/admin/command-exit';
import type { Arguments } from '@tandem/admin/operation/parameters';

import { type DecisionFilter, parseDecisionFilter } from '../../../decisions/decision-filter.ts';
import type { FILTER } from '../parameters.ts';

/** @throws {CommandExit} 2 if a part of it is invalid */
export function filterOf(args: Arguments<typeof FILTER>): DecisionFilter {
  const parsed = parseDecisionFilter(args, 'default');
  if (!parsed.ok) throw CommandExit.usage(parsed.error);
  return parsed.value;
}
