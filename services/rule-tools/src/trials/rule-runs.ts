// Turns a backtest into what a page can draw.
import { formatSeries } from '@tandem/admin/text/series';
import type { AlertEpisode, RuleRun } from '@tandem/api/rules';
import type { RecordReader } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { type Expression, isComparison, METRIC_NAME } from '@tandem/promql/syntax';
import type { RuleGroup } from '@tandem/rules/planning';

import type { TestedRule } from '../backtest/backtest.ts';
import type { Episode } from '../backtest/rule-history.ts';
import { agreesWith } from '../backtest/suppliers.ts';
import {
  type BacktestOutcome,
  type BacktestRequest,
  backtestRules,
  type BacktestSettings,
  roundedValue,
  ruleSummary,
  ruleWarnings,
} from './backtest.ts';

const GRAPHS = 'the graphs of alerting rules';
/** All rules together keep this many series, from which those that are shown are chosen. */
const KEPT_SERIES = 2000;
const SHOWN_SERIES = 8;
const SHOWN_EPISODES = 20;
/** Further rules get no series, which bounds the size of the answer. */
const MAX_GRAPHS = 20;
const MIRRORED: Readonly<Record<string, string>> = { '<': '>', '<=': '>=', '>': '<', '>=': '<=' };

export interface RanRule extends Pick<TestedRule, 'name' | 'group' | 'line' | 'unmatched'> {
  readonly warnings: readonly string[];
  readonly run: RuleRun | undefined;
}

/** It consists of plain data, so that it can be sent to another process. */
export interface RuleRuns extends Pick<BacktestOutcome, 'range' | 'samples' | 'suppliers' | 'warnings' | 'isFinished'> {
  readonly rules: readonly RanRule[];
  /** Whether the tenant has samples, but all are too new to be known as complete. */
  readonly isTooEarly: boolean;
}

/** Runs rules over the log. Beside each alerting rule runs one that records what it watches. */
export async function runRules(
  log: RecordReader,
  settings: BacktestSettings,
  request: Omit<BacktestRequest, 'listed'>,
): Promise<RuleRuns> {
  const written = request.tried.flatMap((group) => group.rules.map((rule) => ({ group, rule })));
  const watchers = written.flatMap(({ group, rule }, index): readonly RuleGroup[] => {
    if (rule.alerting === undefined || index >= MAX_GRAPHS) return [];
    // A rule without a name is read by no other.
    const watcher = {
      record: '',
      labels: [],
      text: rule.text,
      line: rule.line,
      expression: watchedBy(rule.expression).side,
    };
    return [{ ...group, file: GRAPHS, name: String(index), limit: 0, rules: [watcher] }];
  });
  const listed = Math.max(SHOWN_EPISODES, Math.floor(KEPT_SERIES / written.length));
  const outcome = await backtestRules(log, settings, { ...request, tried: [...request.tried, ...watchers], listed });
  const { range, samples, suppliers, warnings, isFinished } = outcome;
  const rules = written.flatMap(({ group, rule }, index): RanRule | [] => {
    const tested = outcome.rules.filter((each) => each.file === group.file && each.group === group.name)[
      group.rules.indexOf(rule)
    ];
    if (tested === undefined) return [];
    const { name, line, unmatched, episodes, activated } = tested;
    const watched = outcome.rules.find((each) => each.file === GRAPHS && each.group === String(index)) ?? tested;
    const threshold = rule.alerting === undefined ? null : watchedBy(rule.expression).threshold;
    const firedFirst = episodes.toSorted(
      (a, b) => Number(a.firedAtMs === undefined) - Number(b.firedAtMs === undefined),
    );
    const shown = firedFirst.slice(0, SHOWN_EPISODES).sort((a, b) => a.activeAtMs - b.activeAtMs);
    const run = range && {
      ...range,
      summary: ruleSummary(tested),
      hasUnmatched: unmatched.length > 0,
      threshold,
      stepMs: Math.max(1, Math.ceil(outcome.resolutionMs / group.intervalMs)) * group.intervalMs,
      series: index < MAX_GRAPHS ? chosenSeries(watched, shown, threshold) : [],
      seriesCount: watched.mostAtOnce,
      episodes: shown.map(episodeOf),
      episodeCount: activated,
    };
    const hasRun = tested.refusal === undefined;
    return {
      name,
      group: group.name,
      line,
      unmatched,
      warnings: hasRun ? ruleWarnings(tested, outcome) : [],
      run: hasRun ? run : undefined,
    };
  });
  const isTooEarly = isFinished && range === undefined && Number.isFinite(outcome.logBeginsMs);
  return { range, samples, suppliers, warnings, isFinished, rules, isTooEarly };
}

/** A comparison hides the values that do not pass it, and those show how near an alert came. */
function watchedBy(expression: Expression): { readonly side: Expression; readonly threshold: RuleRun['threshold'] } {
  if (expression.kind === 'binary' && isComparison(expression.operator) && !expression.bool) {
    const { operator, left, right } = expression;
    if (right.kind === 'number' && Number.isFinite(right.value))
      return { side: left, threshold: { operator, value: right.value } };
    if (left.kind === 'number' && Number.isFinite(left.value))
      return { side: right, threshold: { operator: MIRRORED[operator] ?? operator, value: left.value } };
  }
  return { side: expression, threshold: null };
}

/** Those of alerts come first, and then those that came nearest to the threshold. */
function chosenSeries(
  { series }: TestedRule,
  episodes: readonly Episode[],
  threshold: RuleRun['threshold'],
): RuleRun['series'] {
  const distanceOf = ({ labels, min, max }: TestedRule['series'][number]): number => {
    if (episodes.some((episode) => agreesWith(labels, episode.labels))) return -1;
    return threshold === null ? 0 : Math.max(0, min - threshold.value, threshold.value - max);
  };
  return series
    .map((each) => ({ ...each, distance: distanceOf(each) }))
    .sort((a, b) => a.distance - b.distance)
    .slice(0, SHOWN_SERIES)
    .map(({ labels, last, min, max, points }) => ({
      name: formatSeries(labels.filter(({ name, value }) => name !== METRIC_NAME || value !== PASTED_EXPRESSION)),
      last: roundedValue(last),
      min: roundedValue(min),
      max: roundedValue(max),
      points: points.map(([timeMs, value]) => [timeMs, roundedValue(value)] as const),
    }));
}

/** The name under which a bare expression is tried. */
export const PASTED_EXPRESSION = 'pasted:expression';

export function episodeOf({ labels, annotations, value, activeAtMs, firedAtMs, endedAtMs }: Episode): AlertEpisode {
  const textOf = (name: string): string | undefined => annotations.find((each) => each.name === name)?.value;
  return {
    labels: labels.flatMap((label: Label) => (label.name === 'alertname' ? [] : [[label.name, label.value] as const])),
    summary: textOf('summary') ?? textOf('description') ?? '',
    value: roundedValue(value),
    activeAtMs,
    firedAtMs: firedAtMs ?? null,
    endedAtMs: endedAtMs ?? null,
  };
}
