import { formatSpan, formatTime } from '@tandem/admin/text/times';
import { counted, firstFew, unreadableNote } from '@tandem/admin/text/words';
import type { RecordReader } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { type RollupConfig, rollupSettings } from '@tandem/rollup/setup';
import { externalOf, perClusterSettings } from '@tandem/rule-sources';
import type { RuleGroup } from '@tandem/rules/planning';

import type { TestedRule } from '../backtest/backtest.ts';
import { backtestLog, type BacktestReport } from '../backtest/backtest-log.ts';

/** The log may end this long before the range without a word, because senders need some time. */
const USUAL_DELAY_MS = 300_000;
/** Every selector looks back this far, which is not worth a warning. */
const LOOKBACK_MS = 300_000;

/** What a backtest needs of the configuration, as plain data. */
export interface BacktestSettings {
  /** The topic `deduped`. */
  readonly topic: string;
  readonly maxDecodedBytes: number;
  readonly external: ReturnType<typeof externalOf>;
  readonly isLabel: RuleGroup['isLabel'];
  readonly defaultStepMs: number;
  /** Senders have delivered their samples after this time. */
  readonly settledAfterMs: number;
}

export function backtestSettings(config: RollupConfig): BacktestSettings {
  const { topics, maxDecodedBytes } = rollupSettings(config);
  return {
    topic: topics.deduped,
    maxDecodedBytes,
    external: externalOf(config),
    isLabel: perClusterSettings(config.dedup).isLabel,
    defaultStepMs: config.rollup.evaluation_interval,
    settledAfterMs: config.dedup.watermark_delay,
  };
}

/** How a caller follows and ends a backtest. */
export interface BacktestLimits {
  readonly onProgress: (share: number, samples: number) => void;
  readonly signal: AbortSignal;
  /** Ends only the reading, so that what has been read is still evaluated. */
  readonly hasReadEnough?: () => boolean;
}

/** Times are Unix ms. */
export interface BacktestRequest extends BacktestLimits {
  readonly tried: readonly RuleGroup[];
  /** The rules that run already. A tried rule takes the place of one with its name and labels. */
  readonly running: readonly RuleGroup[];
  /** Whether a stream aggregation records a metric. */
  readonly isAggregated?: (metric: string) => boolean;
  readonly tenant: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly nowMs: number;
  /** The most alerts or series to list for each rule. */
  readonly listed: number;
  /** Leaves out the results that contradict these labels, and asks who sent the samples of the series that do not. */
  readonly about?: readonly Label[];
  /** Later samples do not count for their senders. */
  readonly suppliedToMs?: number;
}

export interface BacktestOutcome extends BacktestReport {
  /** The part of the range that was evaluated, if any. */
  readonly range: { readonly fromMs: number; readonly toMs: number } | undefined;
  /** Sentences about what the results lack. */
  readonly warnings: readonly string[];
}

/** Runs rules over the past of the log, with the running rules that they read. It writes nothing. */
export async function backtestRules(
  log: RecordReader,
  settings: BacktestSettings,
  request: BacktestRequest,
): Promise<BacktestOutcome> {
  const { nowMs } = request;
  const { isLabel } = settings;
  const withLabels = (group: RuleGroup): RuleGroup => ({ ...group, ...(isLabel && { isLabel }) });
  const tried = request.tried.map(withLabels);
  const running = request.running.map(withLabels);
  const identityOf = ({ record, labels }: RuleGroup['rules'][number]): string => JSON.stringify([record, labels]);
  const replaced = new Set(tried.flatMap(({ rules }) => rules.map(identityOf)));
  const inPlace = running.map((group) => {
    const same = tried.find(({ file, name }) => file === group.file && name === group.name);
    return same ?? { ...group, rules: group.rules.filter((rule) => !replaced.has(identityOf(rule))) };
  });
  const report = await backtestLog({
    ...request,
    ...settings,
    log,
    groups: [...new Set([...inPlace, ...tried])],
    isTried: (group) => tried.includes(group),
    settledMs: nowMs - settings.settledAfterMs,
  });
  const fromMs = Math.max(request.fromMs, report.logBeginsMs ?? -Infinity);
  const range = fromMs <= report.evaluatedToMs ? { fromMs, toMs: report.evaluatedToMs } : undefined;
  const late = `${counted(report.lateSamples, 'sample')} reached the log too late for an evaluation, as for running rules`;
  const warnings = [
    ...rangeWarnings(report, request),
    ...(report.lateSamples > 0 ? [late] : []),
    ...unreadableNote(settings.topic, report.unreadableRecords),
  ];
  return { ...report, range, warnings };
}

function rangeWarnings(report: BacktestReport, { tenant, fromMs, toMs }: BacktestRequest): readonly string[] {
  const { logBeginsMs = -Infinity, evaluatedToMs, otherTenants, isFinished } = report;
  if (logBeginsMs === Infinity) {
    const others = otherTenants.length === 0 ? '' : `, only of ${firstFew(otherTenants, 5)}`;
    return isFinished ? [`the log has no samples of the tenant ${tenant} in that time${others}`] : [];
  }
  const short = `the log does not reach back to ${formatTime(fromMs)}: its samples begin at ${formatTime(logBeginsMs)}`;
  const end =
    evaluatedToMs === -Infinity
      ? 'no evaluation has all its samples yet'
      : `the log ends at ${formatTime(evaluatedToMs)}`;
  const endsEarly = evaluatedToMs < Math.max(fromMs, toMs - USUAL_DELAY_MS);
  return [...(logBeginsMs > fromMs ? [short] : []), ...(isFinished && endsEarly ? [end] : [])];
}

/** Says why a rule's results may not be what the user expects. */
export function ruleWarnings(rule: TestedRule, { logBeginsMs = -Infinity, range }: BacktestOutcome): readonly string[] {
  const { refusal, failures, unmatched, reachMs } = rule;
  if (refusal !== undefined) return [`it cannot be computed on the stream: ${refusal}`];
  if (range === undefined) return [];
  const fullMs = logBeginsMs + reachMs;
  const until = fullMs > range.toMs ? 'all its results lack' : `its results before ${formatTime(fullMs)} lack`;
  return [
    ...(failures
      ? [`it failed ${counted(failures.count, 'time')}, first at ${formatTime(failures.firstMs)}: ${failures.problem}`]
      : []),
    ...unmatched.map((selector) => `no series matches ${selector}`),
    ...(reachMs > LOOKBACK_MS && fullMs > range.fromMs
      ? [
          `it looks back ${formatSpan(reachMs)}, so ${until} samples from before the log begins: a backtest reads only the log`,
        ]
      : []),
  ];
}

export function ruleSummary({ kind, refusal, evaluations, activated, fired, mostAtOnce }: TestedRule): string {
  if (refusal !== undefined) return 'not run';
  const runs = `in ${counted(evaluations, 'evaluation')}`;
  if (kind === 'recording') return mostAtOnce === 0 ? `no results ${runs}` : `up to ${mostAtOnce} series ${runs}`;
  const pending = activated > fired ? `, and was only pending ${counted(activated - fired, 'time')}` : '';
  return `${fired === 0 ? 'never fired' : `fired ${counted(fired, 'time')}`} ${runs}${pending}`;
}

export function roundedValue(value: number): string {
  return String(Number.isInteger(value) ? value : Number(value.toPrecision(6)));
}
