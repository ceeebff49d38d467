import { countFlag, durationFlag, tenantFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import { formatJson, formatTable } from '@tandem/admin/terminal/output';
import { firstFew, printable } from '@tandem/admin/text/words';
import type { Cardinality, Ranked } from '@tandem/api/pairs';

import { findCardinality } from '../cardinality/cardinality.ts';
import type { PairsConfig } from '../config.ts';
import { reportFromLog } from './with-log.ts';

interface CardinalityFlags {
  readonly cluster?: string;
  readonly tenant?: string;
  readonly window: string;
  readonly since: string;
  readonly limit: string;
  readonly json?: boolean;
}

/** Runs `tandem cardinality`. */
export function runCardinality(
  argv: readonly string[],
  flags: CardinalityFlags,
  host: Host<PairsConfig>,
): Promise<number> {
  const query = {
    cluster: flags.cluster,
    tenant: tenantFlag(flags.tenant),
    windowMs: durationFlag('--window', flags.window, '5m') ?? 0,
    sinceMs: durationFlag('--since', flags.since, '1h') ?? 0,
    limit: countFlag('--limit', flags.limit),
  };
  return reportFromLog(host, argv, async (log, topics) => {
    const { notes, ...found } = await findCardinality(log, topics, { ...query, nowMs: Date.now() });
    return { text: flags.json === true ? formatJson(found) : formatCardinality(found, flags), notes };
  });
}

function formatCardinality(found: Omit<Cardinality, 'notes'>, { window, since }: CardinalityFlags): string {
  const { series, growth, blame } = found;
  if (series === 0) return `No series has a sample in the last ${window}.`;
  const table = (name: string, unit: string, rows: readonly Ranked[]): string[] => {
    const cells = rows.map((row) => [row.name, String(row.count), signed(row.growth)]);
    return rows.length === 0 ? [] : [formatTable([name, unit, `IN ${since}`], cells)];
  };
  const advice = ({ label, metrics, rule, tenant }: NonNullable<Cardinality['blame']>): string =>
    printable(
      `To drop the series of ${firstFew(metrics, 3)} that have the label ${label}, add to ${placeOf(tenant)}:`,
    ) + `\n  ${printable(rule)}`;
  return [
    `${series} series in the last ${window}${growth === null ? '' : `, ${signed(growth)} in ${since}`}.`,
    ...(found.clusters.length > 1 ? table('TENANT/CLUSTER', 'SERIES', found.clusters) : []),
    ...table('METRIC', 'SERIES', found.metrics),
    ...table('LABEL', 'VALUES', found.labels),
    ...table('METRIC THAT GREW', 'SERIES', found.grownMetrics),
    ...table('LABEL THAT GREW', 'VALUES', found.grownLabels),
    ...(blame === null ? [] : [advice(blame)]),
  ].join('\n\n');
}

function placeOf(tenant: string | undefined): string {
  return tenant === undefined ? 'ingest.relabel_configs' : `relabel_configs of tenant ${tenant} in ingest.overrides`;
}

function signed(growth: number | null): string {
  return growth === null ? '-' : `${growth > 0 ? '+' : ''}${growth}`;
}
