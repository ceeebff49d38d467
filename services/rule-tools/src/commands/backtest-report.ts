import { formatTable } from '@tandem/admin/terminal/output';
import { formatSeries } from '@tandem/admin/text/series';
import { formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { counted, printable } from '@tandem/admin/text/words';
import type { Label } from '@tandem/prometheus/series';

import type { TestedRule } from '../backtest/backtest.ts';
import type { Episode } from '../backtest/rule-history.ts';
import { type BacktestOutcome, roundedValue, ruleSummary, ruleWarnings } from '../trials/backtest.ts';

/** Formats each rule with its alerts or series. It is empty if nothing was evaluated. */
export function backtestText(outcome: BacktestOutcome, tenant: string): string {
  const { range, rules, samples } = outcome;
  if (range === undefined) return '';
  const times = `from ${formatTime(range.fromMs)} to ${formatTime(range.toMs)}`;
  const head = `${counted(rules.length, 'rule')} over ${counted(samples, 'sample')} of the tenant ${tenant}, ${times}`;
  return [head, ...rules.map((rule) => ruleText(rule, outcome))].join('\n\n');
}

function ruleText(rule: TestedRule, outcome: BacktestOutcome): string {
  const { name, file, line, episodes, series, activated, mostAtOnce } = rule;
  const alertRows = episodes.map(episodeRow);
  const seriesRows = series.map(({ labels, min, max, last }) => [
    ...[last, min, max].map(roundedValue),
    formatSeries(labels),
  ]);
  const unlisted = rule.kind === 'alerting' ? activated > episodes.length : mostAtOnce > series.length;
  const details = [
    ...ruleWarnings(rule, outcome).map((warning) => `warning: ${printable(warning)}`),
    ...(alertRows.length > 0
      ? formatTable(['PENDING', 'FIRING', 'ENDED', 'VALUE', 'LABELS'], alertRows).split('\n')
      : []),
    ...(seriesRows.length > 0 ? formatTable(['LAST', 'MIN', 'MAX', 'SERIES'], seriesRows).split('\n') : []),
    ...(unlisted ? ['--limit shows more'] : []),
  ];
  return [`${printable(name)} (${file}:${line}): ${ruleSummary(rule)}`, ...details.map((text) => `  ${text}`)].join(
    '\n',
  );
}

function episodeRow({ labels, value, activeAtMs, firedAtMs, endedAtMs }: Episode): readonly string[] {
  const times = [activeAtMs, firedAtMs, endedAtMs].map((timeMs) =>
    timeMs === undefined ? NOTHING : formatTime(timeMs),
  );
  return [...times, roundedValue(value), formatSeries(labels.filter(({ name }) => name !== 'alertname'))];
}

/** Values are text, as in Prometheus' API, because JSON has no NaN. */
export function backtestJson(outcome: BacktestOutcome, tenant: string): object {
  const { range, rules, samples, isFinished, warnings } = outcome;
  return {
    tenant,
    from: timeOf(range?.fromMs),
    to: timeOf(range?.toMs),
    finished: isFinished,
    samples,
    warnings,
    rules: rules.map((rule) => {
      const { name, kind, file, group, line, evaluations, failures } = rule;
      const common = { name, kind, file, group, line, evaluations, failures: failures?.count ?? 0 };
      return { ...common, warnings: ruleWarnings(rule, outcome), ...resultsJson(rule) };
    }),
  };
}

function resultsJson({ kind, activated, fired, episodes, mostAtOnce, series }: TestedRule): object {
  const alerts = episodes.map(({ labels, annotations, value, activeAtMs, firedAtMs, endedAtMs }) => ({
    labels: objectOf(labels),
    annotations: objectOf(annotations),
    value: String(value),
    active_at: timeOf(activeAtMs),
    fired_at: timeOf(firedAtMs),
    ended_at: timeOf(endedAtMs),
  }));
  const listed = series.map(({ labels, min, max, last, points }) => ({
    labels: objectOf(labels),
    min: String(min),
    max: String(max),
    last: String(last),
    values: points.map(([timeMs, value]) => [timeOf(timeMs), String(value)]),
  }));
  return kind === 'alerting'
    ? { fired, only_pending: activated - fired, alerts }
    : { most_series: mostAtOnce, series: listed };
}

function timeOf(timeMs: number | undefined): string | null {
  return rfc3339(timeMs ?? null);
}

function objectOf(labels: readonly Label[]): Readonly<Record<string, string>> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
