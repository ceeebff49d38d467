import type { Caller } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { QueryFile } from '@tandem/aggregates/savings';
import type { Savings } from '@tandem/api/savings';
import { z } from 'zod';

import { savingsRequest } from '../savings/find-savings.ts';
import { runApart } from '../trials/run-apart.ts';
import type { RulesContext } from './context.ts';

/** These are the defaults of `tandem savings`. */
const WINDOW_MS = 300_000;
const LISTED = 10;
const FILES = z.array(z.object({ name: z.string(), text: z.string() }));

/** Like the cardinality, it shows the names of metrics and labels, but no values. */
export async function countSavings(
  context: RulesContext,
  query: URLSearchParams,
  { signal }: Caller['request'],
): Promise<Savings> {
  const toMs = context.now();
  const request = await savingsRequest(context.log, context.config(), {
    match: query.getAll('match'),
    without: query.getAll('without'),
    gauges: 'sum',
    tenant: query.get('tenant') ?? undefined,
    cluster: query.get('cluster') ?? undefined,
    files: filesIn(query.get('text') ?? '[]'),
    limit: LISTED,
    fromMs: toMs - WINDOW_MS,
    toMs,
  });
  const outcome = await runApart(
    context.log,
    { name: 'savings', request },
    AbortSignal.any([signal, context.stopping]),
  );
  if (!outcome.ok) throw new Refused(400, outcome.problems.join('\n'));
  return outcome.savings;
}

function filesIn(text: string): readonly QueryFile[] {
  try {
    return FILES.parse(JSON.parse(text));
  } catch {
    throw new Refused(400, 'text: expected a JSON list of files, each with a name and a text');
  }
}
