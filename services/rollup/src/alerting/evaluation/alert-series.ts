import { METRIC_NAME } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';

import { labelsKey } from '../../engine/grouping.ts';
import { ALERT_STATE, ALERTS, ALERTS_FOR_STATE } from '../../engine/plan/alerting.ts';
import type { Element } from '../../engine/value.ts';
import { type RuleAlerts, stateOf } from './alert.ts';
import { sortedByName } from './alerting-rule.ts';

/** An evaluation usually needs the series of the one before it again. */
const cache = new WeakMap<RuleAlerts['alerts'], ReadonlyMap<string, Element>>();

/** Returns `ALERTS` and `ALERTS_FOR_STATE` of a rule's pending and firing alerts, by label key. */
export function seriesOf({
  labels: written,
  alerts,
}: Pick<RuleAlerts, 'labels' | 'alerts'>): ReadonlyMap<string, Element> {
  const cached = cache.get(alerts);
  if (cached !== undefined) return cached;
  const series = new Map<string, Element>();
  for (const alert of alerts) {
    const state = stateOf(alert);
    if (state === 'resolved') continue;
    // Where a template yields nothing, Prometheus gives the series the template's own text.
    const lacking = written.filter(({ name, value }) => value !== '' && !alert.labels.some((own) => own.name === name));
    const add = (value: number, ...added: readonly Label[]): void => {
      const others = [...alert.labels, ...lacking].filter(({ name }) => !added.some((own) => own.name === name));
      const labels = sortedByName([...added, ...others]);
      series.set(labelsKey(labels), { labels, value });
    };
    add(1, { name: METRIC_NAME, value: ALERTS }, { name: ALERT_STATE, value: state });
    add(Math.floor(alert.activeAtMs / 1000), { name: METRIC_NAME, value: ALERTS_FOR_STATE });
  }
  cache.set(alerts, series);
  return series;
}
