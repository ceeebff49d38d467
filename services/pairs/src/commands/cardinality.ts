import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatTable } from '@tandem/admin/terminal/output';
import { firstFew, printable } from '@tandem/admin/text/words';
import type { Cardinality, Ranked } from '@tandem/api/pairs';
import { formatDuration } from '@tandem/runtime/config';

import { findCardinality } from '../cardinality/cardinality.ts';
import type { PairsConfig } from '../config.ts';
import { topicsOf } from './on-topics.ts';
import type { CARDINALITY } from './parameters.ts';

type Query = Arguments<typeof CARDINALITY>;

export function runCardinality(query: Query, host: Host<PairsConfig>): Promise<Answer> {
  return host.withLog(async (site) => {
    const { notes, ...result } = await findCardinality(site.log, topicsOf(site), query);
    return { result, text: formatCardinality(result, query), notes };
  });
}

function formatCardinality(found: Omit<Cardinality, 'notes'>, { windowMs, sinceMs }: Query): string {
  const window = formatDuration(windowMs);
  const since = formatDuration(sinceMs);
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
