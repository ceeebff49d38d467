import { CommandExit } from '@tandem/admin/command-exit';
import type { ReadOnlyLog } from '@tandem/admin/context';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatFields, formatTable } from '@tandem/admin/terminal/output';
import { parseSelector } from '@tandem/admin/text/series-selector';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { printable } from '@tandem/admin/text/words';
import { parseTime } from '@tandem/runtime/config';

import type { PairsConfig } from '../config.ts';
import { type ExplainQuery, type ExplainSettings, explainSettings, findExplanation } from '../explain/explain.ts';
import { conclusion, type Explanation, type JudgedCopy, originText, type Unmatched } from '../explain/explanation.ts';
import { formatValue, type SampleKind, type SeriesSample } from '../explain/samples.ts';
import { verdictText } from '../explain/verdict-text.ts';
import { isEmitted, type Nearest } from '../explain/verdict.ts';
import type { HaTopics } from '../topics.ts';
import { topicsOf } from './on-topics.ts';
import type { EXPLAIN } from './parameters.ts';

export function haExplain(args: Arguments<typeof EXPLAIN>, host: Host<PairsConfig>): Promise<Answer> {
  const { series, time, tenant, cluster, windowMs, searchMs } = args;
  const selector = parseSelector(series);
  if (!selector.ok) throw CommandExit.usage(`cannot read SERIES: ${selector.problem}: ${series}`);
  const timeMs = parseTime(time);
  if (timeMs === undefined) throw CommandExit.usage(`TIME: expected RFC 3339 or Unix seconds, got "${time}"`);
  // A sample is appended after its timestamp, so the search must cover at least the window.
  const appendedMs = Math.max(searchMs, windowMs);
  const query = { tenant, cluster, matchers: selector.matchers, timeMs, windowMs, searchMs: appendedMs };
  return host.withLog((site) => explainSeries(site.log, topicsOf(site), query, explainSettings(site.config)));
}

/** Formats what `findExplanation` finds. */
export async function explainSeries(
  log: ReadOnlyLog,
  topics: HaTopics,
  query: ExplainQuery,
  settings: ExplainSettings,
): Promise<Answer> {
  const { explanation, notes } = await findExplanation(log, topics, query, settings);
  return { result: explanationJson(explanation), text: explanationText(explanation), notes };
}

/** Times are RFC 3339. Float values are strings, like in the Prometheus API, and other values are null. */
function explanationJson(explanation: Explanation): object {
  const { name, partition, shard, series, timeMs, windowMs, copies, unmatched } = explanation;
  return {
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
  };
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

function nearestJson({ output }: Nearest): unknown {
  const { timestampMs, kind, replica, epoch, offset, reason = null } = output;
  return { time: rfc3339(timestampMs), kind, replica, epoch, deduped_offset: offset, reason };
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
