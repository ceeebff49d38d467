import { CommandExit } from '@tandem/admin/command-exit';
import type { Caller } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { RuleTrial } from '@tandem/api/rules';
import type { RollupConfig } from '@tandem/rollup/setup';
import { clusterLabelsOf, readAggregations } from '@tandem/rule-sources';
import { isFor } from '@tandem/rules/groups';
import { parseDuration } from '@tandem/runtime/config/duration';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { backtestSettings } from '../trials/backtest.ts';
import { runApart } from '../trials/run-apart.ts';
import type { Running } from '../trials/running-rules.ts';
import type { RulesContext } from './context.ts';
import { admitToTenant } from './tenant-access.ts';

/** Plans pasted rules, and evaluates them if the caller may see the tenant's series. */
export async function runTrial(
  context: RulesContext,
  query: URLSearchParams,
  { groups, problem }: Running,
  { headers, signal }: Caller['request'],
): Promise<RuleTrial> {
  const text = query.get('text') ?? '';
  if (text.trim() === '') throw new Refused(400, 'paste a rule file, a rule or an expression');
  const scrapeIntervalMs = durationOf('the scrape interval', query.get('scrapeInterval') ?? '15s');
  const rangeMs = durationOf('the range', query.get('range') ?? '1h');
  const config = context.config();
  const { evaluation_interval: intervalMs, query_offset: queryOffsetMs, max_window: maxWindowMs } = config.rollup;
  const { aggregated, warnings } = aggregatedNames(config);
  const admitted = await admitToTenant(context, headers, query.get('tenant') ?? '').catch((error: unknown) => {
    if (!(error instanceof Refused)) throw error;
    warnings.push(`Nothing was evaluated: ${error.message}`);
  });
  const nowMs = context.now();
  const running = groups.filter((group) => isFor(group, admitted?.tenant ?? ''));
  const request = {
    defaults: { intervalMs, queryOffsetMs },
    maxWindowMs,
    scrapeIntervalMs,
    text,
    running,
    aggregated,
    clusterLabels: clusterLabelsOf(config.dedup),
    isPerCluster: query.get('perCluster') === 'true',
    ...(admitted && {
      past: { settings: backtestSettings(config), tenant: admitted.tenant, fromMs: nowMs - rangeMs, nowMs },
    }),
  };
  const trial = await runApart(context.log, { name: 'try', request }, AbortSignal.any([signal, context.stopping]));
  return { ...trial, warnings: [...(problem === null ? [] : [problem]), ...warnings, ...trial.warnings] };
}

function durationOf(what: string, text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs === undefined) throw new Refused(400, `${what}: expected a duration such as 15s, got "${text}"`);
  if (durationMs <= 0) throw new Refused(400, `${what} must be positive`);
  return durationMs;
}

function aggregatedNames(config: RollupConfig): {
  readonly aggregated: readonly string[];
  readonly warnings: string[];
} {
  try {
    return { aggregated: readAggregations(config, NO_LOGGER).names, warnings: [] };
  } catch (error) {
    if (!(error instanceof CommandExit)) throw error;
    return { aggregated: [], warnings: ['This process cannot read the stream aggregations, so they are left out.'] };
  }
}
