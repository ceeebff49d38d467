import { CommandExit } from '@tandem/admin/command-exit';
import { countFlag } from '@tandem/admin/command/flags';
import { formatFields, formatJson, formatTable } from '@tandem/admin/terminal/output';
import { formatTimeAndAge, NOTHING } from '@tandem/admin/text/times';
import { findReject, rejectedRecord } from '@tandem/forward/replay';
import { topicName } from '@tandem/log';

import { parseId } from '../../operations/rejects/reject-id.ts';
import { readSeries, seriesJson, type SeriesJson } from '../../operations/rejects/series.ts';
import { takeOperands } from '../parsing/operands.ts';
import { HOST } from '../parsing/tandem-host.ts';
import { rejectJson } from './list.ts';

interface RejectsShowFlags {
  readonly limit: string;
  readonly json?: boolean;
}

/** Runs `tandem rejects show`. @throws {CommandExit} 1 if there is no such reject */
export function rejectsShow(args: readonly string[], flags: RejectsShowFlags): Promise<number> {
  const { operands, argv } = takeOperands(args, [{ name: 'ID', usage: 'tandem rejects show ID' }]);
  const id = parseId(operands[0] ?? '');
  const limit = countFlag('--limit', flags.limit);
  return HOST.report(argv, async (log, { stream, ingest }) => {
    const stored = await findReject(log, topicName(stream.kafka.topic_prefix, 'rejects'), id);
    if (stored === undefined) throw CommandExit.failed(`cannot find reject ${id}: see "tandem rejects list"`);
    const { summary, reject } = stored;
    const { series: all = [], problem } = readSeries(await rejectedRecord(log, reject), ingest.max_decoded_size);
    const series = all.slice(0, limit).map(seriesJson);
    const notes = problem === undefined ? [] : [`cannot show the series: ${problem}`];
    if (all.length > limit) notes.push(`showing ${limit} of ${all.length} series: raise --limit to see more`);
    const source = { topic: reject.sourceTopic, partition: reject.sourcePartition, offset: reject.sourceOffset };
    if (flags.json === true) {
      return { text: formatJson({ ...rejectJson(summary), source, headers: reject.headers, series }), notes };
    }
    const fields = formatFields([
      ['ID', id],
      ['Rejected', `${formatTimeAndAge(summary.rejectedAtMs, Date.now())} by ${summary.by}`],
      ['Retried', formatTimeAndAge(summary.retriedAtMs, Date.now())],
      ['Reason', `${summary.reason}: ${summary.detail}`],
      ['Tenant', summary.tenant ?? NOTHING],
      ['Cluster', summary.cluster ?? NOTHING],
      ['Samples', String(summary.samples ?? NOTHING)],
      ['Source', `${source.topic}, partition ${source.partition}, offset ${source.offset}`],
    ]);
    const table = series.length === 0 ? '' : `\n\n${formatTable(['TIME', 'VALUE', 'SERIES'], series.flatMap(rows))}`;
    return { text: fields + table, notes };
  });
}

function rows({ labels: { __name__: metric = '', ...labels }, samples }: SeriesJson): readonly (readonly string[])[] {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const series = `${metric}{${pairs.join(',')}}`;
  return samples.length === 0 ? [[NOTHING, NOTHING, series]] : samples.map(({ time, value }) => [time, value, series]);
}
