import { CommandExit } from '@tandem/admin/command-exit';
import { durationFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import type { ReadOnlyLog } from '@tandem/admin/context';
import { formatFields, formatJson, formatTable, type Report, type WithJson } from '@tandem/admin/terminal/output';
import { parseSelector } from '@tandem/admin/text/series-selector';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { printable } from '@tandem/admin/text/words';
import { parseTime } from '@tandem/runtime/config';

import type { PairsConfig } from '../config.ts';
import { type ExplainQuery, explainSettings, type ExplainSettings, findExplanation } from '../explain/explain.ts';
import { conclusion, type Explanation, type JudgedCopy, originText, type Unmatched } from '../explain/explanation.ts';
import { formatValue, type SampleKind, type SeriesSample } from '../explain/samples.ts';
import { verdictText } from '../explain/verdict-text.ts';
import { isEmitted, type Nearest } from '../explain/verdict.ts';
import type { HaTopics } from '../topics.ts';
import { reportFromLog } from './with-log.ts';

interface HaExplainFlags {
  readonly tenant?: string;
  readonly cluster?: string;
  readonly window: string;
  readonly search: string;
  readonly json?: boolean;
}

const USAGE = `tandem ha explain 'up{cluster="team1"}' 2026-03-01T12:00:00Z`;

export async function haExplain(
  args: readonly string[],
  flags: HaExplainFlags,
  host: Host<PairsConfig>,
): Promise<number> {
  const { tenant, cluster, json = false } = flags;
  const windowMs = durationFlag('--window', flags.window, '30s') ?? 0;
  const searchMs = durationFlag('--search', flags.search, '1h') ?? 0;
  const expected = ['series', 'time'].map((name) => ({ name, usage: USAGE }));
  const { operands, argv } = host.takeOperands(args, expected);
  const [series = '', time = ''] = operands;
  const selector = parseSelector(series);
  if (!selector.ok) throw CommandExit.usage(`cannot read SERIES: ${selector.problem}: ${series}`);
  const timeMs = parseTime(time);
  if (timeMs === undefined) throw CommandExit.usage(`TIME: expected RFC 3339 or Unix seconds, got "${time}"`);
  // A sample is appended after its timestamp, so the search must cover at least the window.
  const appendedMs = Math.max(searchMs, windowMs);
  const query = { tenant, cluster, json, matchers: selector.matchers, timeMs, windowMs, searchMs: appendedMs };
  return reportFromLog(host, argv, (log, topics, config) => explainSeries(log, topics, query, explainSettings(config)));
}

/** Formats what `findExplanation` finds. */
export async function explainSeries(
  log: ReadOnlyLog,
  topics: HaTopics,
  query: WithJson<ExplainQuery>,
  settings: ExplainSettings,
): Promise<Report> {
  const { explanation, notes } = await findExplanation(log, topics, query, settings);
  return { text: query.json ? explanationJson(explanation) : explanationText(explanation), notes };
}

/** Times are RFC 3339. Float values are strings, like in the Prometheus API, and other values are null. */
function explanationJson(explanation: Explanation): string {
  const { name, partition, shard, series, timeMs, windowMs, copies, unmatched } = explanation;
  return formatJson({
    tenant: name.tenant,
    cluster: name.cluster,
    series,
    time: rfc3339(timeMs),
    window_seconds: windowMs / 1000,
    partition,
    shard,
    copies: copies.map((copy) => copyJson(copy, partition)),
    came_out_without_copy: unmatched.map((output) => ({
      time: rfc3339(output.timestampMs),
      ...valueJson(output),
      replica: output.replica,
      epoch: output.epoch,
      deduped_offset: output.offset,
      source_offset: output.sourceOffset,
      origin: output.origin,
      reason: output.reason ?? null,
    })),
    conclusion: conclusion(explanation),
  });
}

function copyJson(copy: JudgedCopy, partition: number): unknown {
  const { verdict, elected } = copy;
  return {
    time: rfc3339(copy.timestampMs),
    ...valueJson(copy),
    replica: copy.replica,
    appended: rfc3339(copy.appendedMs),
    offset: copy.offset,
    elected: elected?.replica ?? null,
    elected_epoch: elected?.epoch ?? null,
    verdict: verdict.kind,
    epoch: 'epoch' in verdict ? verdict.epoch : null,
    deduped_offset: 'deduped' in verdict ? verdict.deduped : null,
    repeat_of_offset: verdict.kind === 'repeat' ? verdict.of : null,
    reason: isEmitted(verdict) ? (verdict.reason ?? null) : null,
    nearest_output: 'nearest' in verdict && verdict.nearest !== undefined ? nearestJson(verdict.nearest) : null,
    detail: verdictText(verdict, partition),
  };
}

function nearestJson({ of, output }: Nearest): unknown {
  const { timestampMs, kind, replica, epoch, offset, reason = null } = output;
  return { of, time: rfc3339(timestampMs), kind, replica, epoch, deduped_offset: offset, reason };
}

function valueJson(sample: SeriesSample): { readonly value: string | null; readonly kind: SampleKind } {
  return { value: sample.kind === 'float' ? formatValue(sample) : null, kind: sample.kind };
}

function explanationText(explanation: Explanation): string {
  const { name, series, timeMs, windowMs, copies, unmatched, partition, shard } = explanation;
  const fields = formatFields([
    ['series', series],
    ['cluster', name.cluster],
    ['tenant', name.tenant],
    ...(shard === null ? [] : [['shard', String(shard)] as const]),
    ['time', `${formatTime(timeMs)} ± ${formatSpan(windowMs)}`],
  ]);
  return [
    fields,
    ...(copies.length === 0 ? [] : [copiesTable(copies, partition)]),
    ...(unmatched.length === 0
      ? []
      : [`Emitted without a matching copy above:\n\n${unmatchedTable(unmatched, partition)}`]),
    printable(conclusion(explanation)),
  ].join('\n\n');
}

function copiesTable(copies: readonly JudgedCopy[], partition: number): string {
  const rows = copies.map((copy) => [
    formatTime(copy.timestampMs),
    formatValue(copy),
    copy.replica,
    formatTime(copy.appendedMs),
    `${partition}/${copy.offset}`,
    verdictText(copy.verdict, partition),
  ]);
  return formatTable(['TIME', 'VALUE', 'REPLICA', 'APPENDED', 'PARTITION/OFFSET', 'VERDICT'], rows);
}

function unmatchedTable(unmatched: readonly Unmatched[], partition: number): string {
  const rows = unmatched.map((output) => [
    formatTime(output.timestampMs),
    formatValue(output),
    output.epoch === null ? NOTHING : String(output.epoch),
    `${partition}/${output.offset}`,
    `${partition}/${output.sourceOffset}`,
    originText(output),
  ]);
  return formatTable(['TIME', 'VALUE', 'EPOCH', 'DEDUPED', 'BY', 'ORIGIN'], rows);
}
