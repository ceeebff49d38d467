import { type Label, sharedLabel } from '@tandem/prometheus/series';
import { type Element, labelsKey, sortedByName } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { ALERT_STATE, ALERTS, ALERTS_FOR_STATE } from '../plan/alerting.ts';
import { type Alert, type RuleAlerts, stateOf } from './alert.ts';

interface Series {
  readonly key: string;
  readonly labels: readonly Label[];
}

/** The two series of an alert in one state. */
interface AlertSeries {
  readonly state: string;
  readonly alerts: Series;
  readonly forState: Series;
}

/** An alert keeps its labels, and so its rule's, from one evaluation to the next. */
const cache = new WeakMap<Alert['labels'], AlertSeries>();

/** Returns `ALERTS` and `ALERTS_FOR_STATE` of a rule's pending and firing alerts, by label key. */
export function seriesOf({
  labels: written,
  alerts,
}: Pick<RuleAlerts, 'labels' | 'alerts'>): ReadonlyMap<string, Element> {
  const series = new Map<string, Element>();
  for (const alert of alerts) {
    const state = stateOf(alert);
    if (state === 'resolved') continue;
    let own = cache.get(alert.labels);
    if (own?.state !== state) cache.set(alert.labels, (own = nameSeries(alert.labels, state, written)));
    series.set(own.alerts.key, { labels: own.alerts.labels, value: 1 });
    series.set(own.forState.key, { labels: own.forState.labels, value: Math.floor(alert.activeAtMs / 1000) });
  }
  return series;
}

function nameSeries(own: readonly Label[], state: string, written: readonly Label[]): AlertSeries {
  // Where a template yields nothing, Prometheus gives the series the template's own text.
  const lacking = written.filter(({ name, value }) => value !== '' && !own.some((label) => label.name === name));
  const seriesWith = (...added: readonly Label[]): Series => {
    const others = [...own, ...lacking].filter(({ name }) => !added.some((label) => label.name === name));
    const labels = sortedByName([...added, ...others]).map(sharedLabel);
    return { key: labelsKey(labels), labels };
  };
  return {
    state,
    alerts: seriesWith({ name: METRIC_NAME, value: ALERTS }, { name: ALERT_STATE, value: state }),
    forState: seriesWith({ name: METRIC_NAME, value: ALERTS_FOR_STATE }),
  };
}
