import { firstFew } from '@tandem/admin/text/words';
import { MISFITS } from '@tandem/aggregates/forms';
import type { Finding } from '@tandem/api/common';

import { type Facts, grew, listed, seriesOf } from './facts.ts';
import { failing, warning } from './finding.ts';

/** An aggregator reads up to two minutes again when it starts. */
const MAX_LAG_SECONDS = 180;
const MAX_NAMED = 10;

/** Says which metrics a target gets raw in spite of its entries, and whether its aggregates are late or have begun anew. */
export function aggregateFindings({ instances }: Facts): readonly Finding[] {
  const raw = seriesOf(instances, 'tandem_forward_aggregate_raw_metrics');
  const ofMisfits = Object.entries(MISFITS).flatMap(([reason, { problem, remedy }]) => {
    const own = raw.filter(({ labels }) => labels['reason'] === reason);
    return Array.from(
      Map.groupBy(own, ({ labels }) => labels['target'] ?? ''),
      ([target, series]) => {
        const names = series.map(({ labels }) => labels['metric'] ?? '').sort();
        const named = firstFew(names.filter(Boolean), MAX_NAMED) + (names.includes('') ? ' and others' : '');
        return warning(`Store ${target} gets a metric raw if ${problem}: ${named}.`, remedy, '#/');
      },
    );
  });
  const targetsOf = (series: typeof raw): string => listed(series.map(({ labels }) => labels['target'] ?? ''));
  const late = seriesOf(instances, 'tandem_forward_aggregate_lag_seconds').filter(
    ({ value }) => value > MAX_LAG_SECONDS,
  );
  const restarted = seriesOf(instances, 'tandem_forward_aggregate_restarts_total').filter(grew);
  const findings = [...ofMisfits];
  if (late.length > 0) {
    const remedy =
      'After an outage they catch up by themselves. Otherwise one thread is too little for the store: give its process a core to spare, or divide its tenants among several stores.';
    findings.push(failing(`The aggregates of ${targetsOf(late)} are over three minutes behind.`, remedy));
  }
  if (restarted.length > 0) {
    const problem = `The totals of ${targetsOf(restarted)} have begun anew, so they lack the growth of about a scrape.`;
    findings.push(warning(problem, 'The log of the process says why. Queries take it for a counter reset.'));
  }
  return findings;
}
