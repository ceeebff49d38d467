import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import { RuleRunner, type Tick } from '@tandem/rollup/offline';
import { planGroups, type RecordingRule } from '@tandem/rules/planning';
import type { Random } from '@tandem/testing';

import { objectOf, writtenRule } from '../../harness/data/written-rule.ts';
import { type RandomSeries, randomSeriesFor, type Scrapes } from './random-series.ts';

const MINUTE_MS = 60_000;
/** A multiple of a day, so that the evaluations of any interval of this command begin here. */
const START_MS = 19_675 * 86_400_000;
const EVALUATIONS = 20;
const ATTEMPTS = 12;
const EXTERNAL = { externalLabels: [{ name: 'region', value: 'eu' }], externalUrl: 'http://tandem.invalid/prefix' };

/** One rule over random series, with what Tandem made of them. */
export interface Trial {
  readonly hasFired: boolean;
  readonly hasResolved: boolean;
  /** Whether an evaluation failed, as it must in Prometheus too. */
  readonly hasFailed: boolean;
  /** The rule file, and a unit test that expects Tandem's results at every evaluation. */
  readonly rules: object;
  readonly test: object;
}

/** Evaluates a rule over random series until it fires. Returns why it cannot be planned, if it cannot. */
export function tryRule(rule: RecordingRule, random: Random): Trial | string {
  const { name = '', forMs = 0 } = rule.alerting ?? {};
  const intervalMs = Math.max(1, Math.ceil(forMs / 6 / MINUTE_MS)) * MINUTE_MS;
  const perEvaluation = Math.min(10, (2 * intervalMs) / MINUTE_MS);
  const scrapes = {
    startMs: START_MS,
    intervalMs: intervalMs / perEvaluation,
    count: (EVALUATIONS - 1) * perEvaluation + 1,
  };
  const group = {
    name: 'g',
    file: '',
    intervalMs,
    evaluationOffsetMs: START_MS % intervalMs,
    queryOffsetMs: 0,
    limit: 0,
    rules: [rule],
  };
  const { groups, refused } = planGroups([group], { maxWindowMs: Infinity, defaultStepMs: intervalMs });
  for (const { refusal } of refused) return refusal.reason;
  const attempt = (): Attempt => {
    const series = randomSeriesFor(rule, scrapes, random);
    return attemptOf(
      series,
      evaluate(new RuleRunner(groups), series, scrapes).filter(({ outcomes }) => outcomes.length > 0),
    );
  };
  let best = attempt();
  for (let attempts = 1; attempts < ATTEMPTS && !(best.hasFired && !best.hasFailed); attempts++) {
    const next = attempt();
    if (best.hasFailed || !next.hasFailed) best = next;
  }
  return {
    hasFired: best.hasFired,
    hasResolved: best.hasResolved,
    hasFailed: best.hasFailed,
    rules: { groups: [{ name: 'g', rules: [writtenRule(rule)] }] },
    test: { evaluation_interval: `${intervalMs}ms`, tests: [unitTestOf(name, best, scrapes)] },
  };
}

interface Attempt extends Pick<Trial, 'hasFired' | 'hasResolved' | 'hasFailed'> {
  readonly series: readonly RandomSeries[];
  readonly ticks: readonly Tick[];
}

function attemptOf(series: readonly RandomSeries[], ticks: readonly Tick[]): Attempt {
  const alerts = ticks.flatMap(alertsOf);
  const hasFailed = ticks.some(({ outcomes, steps }) =>
    [...outcomes, ...steps.map((step) => step.outcome)].some(({ ok }) => !ok),
  );
  const hasResolved = alerts.some(({ resolvedAtMs }) => resolvedAtMs !== undefined);
  return { series, ticks, hasFailed, hasResolved, hasFired: alerts.some(({ firedAtMs }) => firedAtMs !== undefined) };
}

function evaluate(
  runner: RuleRunner,
  all: readonly RandomSeries[],
  { startMs, intervalMs, count }: Scrapes,
): readonly Tick[] {
  for (const { labels, values } of all) {
    const { high, low } = fingerprintOf(labels);
    const series = runner.input.open(high, low, labels);
    for (const [scrape, value] of series < 0 ? [] : values.entries()) {
      if (value === 'stale') runner.input.addStaleMarker(series, startMs + scrape * intervalMs);
      else if (value !== undefined) runner.input.add(series, startMs + scrape * intervalMs, value);
    }
  }
  runner.begin({ fromMs: () => startMs, external: EXTERNAL });
  return [...runner.advance(startMs + (count - 1) * intervalMs)];
}

function alertsOf({ alerts }: Tick): NonNullable<Tick['alerts']>['snapshot']['rules'][number]['alerts'] {
  return alerts?.snapshot.rules.flatMap((rule) => rule.alerts) ?? [];
}

/** `ALERTS` has the pending and the firing alerts, and `ALERTS_FOR_STATE` the time at which each became active. */
function unitTestOf(alertname: string, { series, ticks }: Attempt, { startMs, intervalMs }: Scrapes): object {
  const at = ({ timeMs }: Tick): object => ({ eval_time: `${timeMs - startMs}ms` });
  return {
    interval: `${intervalMs}ms`,
    start_timestamp: startMs / 1000,
    external_labels: objectOf(EXTERNAL.externalLabels),
    external_url: EXTERNAL.externalUrl,
    input_series: series.map(({ labels, values }) => ({
      series: notationOf(labels),
      values: values.map((value) => value ?? '_').join(' '),
    })),
    alert_rule_test: ticks.map((tick) => ({
      ...at(tick),
      alertname,
      exp_alerts: alertsOf(tick)
        .filter(({ firedAtMs, resolvedAtMs }) => firedAtMs !== undefined && resolvedAtMs === undefined)
        .map(({ labels, annotations }) => ({ exp_labels: objectOf(labels), exp_annotations: objectOf(annotations) })),
    })),
    promql_expr_test: ticks.map((tick) => ({
      ...at(tick),
      expr: `{__name__=~"ALERTS|ALERTS_FOR_STATE", alertname=${JSON.stringify(alertname)}}`,
      exp_samples: tick.elements.map(({ labels, value }) => ({ labels: notationOf(labels), value })),
    })),
  };
}

function notationOf(labels: readonly Label[]): string {
  return `{${labels.map(({ name, value }) => `${JSON.stringify(name)}=${JSON.stringify(value)}`).join(',')}}`;
}
