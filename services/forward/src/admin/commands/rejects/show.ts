import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer, Site } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatFields, formatTable } from '@tandem/admin/terminal/output';
import { formatTimeAndAge, NOTHING } from '@tandem/admin/text/times';

import { findReject, rejectedRecord } from '../../../replay/rejects.ts';
import { type ForwardConfig, registryOf, rejectsTopic } from '../../context.ts';
import { parseId } from '../../reject-id.ts';
import { readSeries, seriesJson, type SeriesJson } from '../../rejected-series.ts';
import type { SHOW } from '../parameters.ts';
import { rejectJson } from './list.ts';

/** @throws {CommandExit} 1 if there is no such reject */
export async function rejectsShow(
  { id, limit, nowMs }: Arguments<typeof SHOW>,
  { log, config }: Site<ForwardConfig>,
): Promise<Answer> {
  const stored = await findReject(log, rejectsTopic(config), parseId(id), await registryOf(log, config));
  if (stored === undefined) throw CommandExit.failed(`cannot find reject ${id}: see "tandem rejects list"`);
  const { summary, reject } = stored;
  const { series: all = [], problem } = readSeries(await rejectedRecord(log, reject), config.ingest.max_decoded_size);
  const series = all.slice(0, limit).map(seriesJson);
  const notes = problem === undefined ? [] : [`cannot show the series: ${problem}`];
  if (all.length > limit) notes.push(`showing ${limit} of ${all.length} series: raise --limit to see more`);
  const source = { topic: reject.sourceTopic, partition: reject.sourcePartition, offset: reject.sourceOffset };
  const fields = formatFields([
    ['ID', id],
    ['Rejected', `${formatTimeAndAge(summary.rejectedAtMs, nowMs)} by ${summary.by}`],
    ['Retried', formatTimeAndAge(summary.retriedAtMs, nowMs)],
    ['Reason', `${summary.reason}: ${summary.detail}`],
    ['Tenant', summary.tenant ?? NOTHING],
    ['Cluster', summary.cluster ?? NOTHING],
    ['Samples', String(summary.samples ?? NOTHING)],
    ['Source', `${source.topic}, partition ${source.partition}, offset ${source.offset}`],
  ]);
  const table = series.length === 0 ? '' : `\n\n${formatTable(['TIME', 'VALUE', 'SERIES'], series.flatMap(rows))}`;
  return { result: { ...rejectJson(summary), source, headers: reject.headers, series }, text: fields + table, notes };
}

function rows({ labels: { __name__: metric = '', ...labels }, samples }: SeriesJson): readonly (readonly string[])[] {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const series = `${metric}{${pairs.join(',')}}`;
  return samples.length === 0 ? [[NOTHING, NOTHING, series]] : samples.map(({ time, value }) => [time, value, series]);
}
