import { atOnce } from '@tandem/admin/console/at-once';
import type { Caller } from '@tandem/admin/console/handlers';
import { limitedLog } from '@tandem/admin/console/limited-log';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { readSeriesNames, type SeriesNames } from '../history/series-names.ts';
import { backtestSettings } from '../trials/backtest.ts';
import type { Running } from '../trials/running-rules.ts';
import type { RulesContext } from './context.ts';
import { admitToTenant } from './tenant-access.ts';

/** A selector finds the series that have a sample in this time. */
const RECENT_MS = 300_000;
const KEPT_MS = 60_000;
const MAX_NAMES = 10_000;

type Complete = (query: URLSearchParams, running: Running, request: Caller['request']) => Promise<readonly string[]>;

/** Offers the editor the names in a tenant's recent series. It keeps those of the last tenant for a minute. */
export function completions(context: RulesContext): Complete {
  const { log, config, now, stopping } = context;
  const limited = atOnce(1, 'other names are being read, so try again in a moment');
  let kept: { readonly tenant: string; readonly atMs: number; readonly names: Promise<SeriesNames> } | undefined;
  const namesOf = (tenant: string): Promise<SeriesNames> => {
    if (kept?.tenant === tenant && Math.abs(now() - kept.atMs) < KEPT_MS) return kept.names;
    const request = { ...backtestSettings(config()), tenant, fromMs: now() - RECENT_MS };
    return limited(() => {
      kept = { tenant, atMs: now(), names: readSeriesNames(limitedLog(log, [stopping]), request) };
      return kept.names;
    });
  };
  return async (query, { groups }, { headers }) => {
    const names = await namesOf((await admitToTenant(context, headers, query.get('tenant') ?? '')).tenant);
    const metric = query.get('metric') ?? '';
    const label = query.get('label') ?? '';
    const recorded = groups.flatMap(({ rules }) =>
      rules.map(({ type, name }) => (type === 'alerting' ? 'ALERTS' : name)),
    );
    const found = [...names].flatMap(([name, labels]) =>
      metric === '' || metric === name ? [...((label === '' ? labels.keys() : labels.get(label)) ?? [])] : [],
    );
    const all = new Set([...(label === METRIC_NAME ? recorded : []), ...found]);
    return [...all]
      .filter((name) => name !== '' && name !== METRIC_NAME)
      .slice(0, MAX_NAMES)
      .sort();
  };
}
