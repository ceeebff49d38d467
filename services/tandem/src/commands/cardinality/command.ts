import type { Cardinality, Ranked } from '@tandem/api/pairs';

import { findCardinality } from '../../operations/cardinality/cardinality.ts';
import { firstFew, printable } from '../../text/words.ts';
import { countFlag, durationFlag, tenantFlag } from '../parsing/flags.ts';
import { reportFromLog } from '../parsing/with-log.ts';
import { formatJson, formatTable } from '../terminal/output.ts';

interface CardinalityFlags {
  readonly cluster?: string;
  readonly tenant?: string;
  readonly window: string;
  readonly since: string;
  readonly limit: string;
  readonly json?: boolean;
}

/** Runs `tandem cardinality`. */
export function runCardinality(argv: readonly string[], flags: CardinalityFlags): Promise<number> {
  const query = {
    cluster: flags.cluster,
    tenant: tenantFlag(flags.tenant),
    windowMs: durationFlag('--window', flags.window, '5m') ?? 0,
    sinceMs: durationFlag('--since', flags.since, '1h') ?? 0,
    limit: countFlag('--limit', flags.limit),
  };
  return reportFromLog(argv, async (log, topics) => {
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
