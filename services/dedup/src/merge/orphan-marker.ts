import type { DedupedHeaders, SamplesHeaders } from '@tandem/records';
import { compressAs, encodingOf, inflate, staleMarkers, throwIfNoMemory } from '@tandem/remote-write';

import type { Part } from '../output/body-rewriter.ts';
import type { HistoryRecord } from '../output/deduped-history.ts';
import { writeDeduped } from '../output/deduped-output.ts';
import { tallyKeyOf } from '../output/tally.ts';
import { keyText } from '../replica-record.ts';
import type { Moment } from './moment.ts';

/**
 * Writes the stale markers that a dead Prometheus could not write, one interval after each series' last sample. It takes
 * the labels from earlier output.
 */
export async function markOrphans(moment: Moment, rows: readonly number[]): Promise<void> {
  const { options, stream, elected, situation, view, transaction, offset } = moment;
  const { tenant, cluster } = stream.name;
  const waiting = new Set(rows);
  const sinceMs = rows.reduce((oldestMs, row) => Math.min(oldestMs, view.table.lastMs(row)), Infinity);
  const unwritten = options.unwritten().flatMap(({ outputs }) => outputs);
  const cause = { offset, key: stream.key, timestampMs: situation.nowMs };
  const seenMs = situation.slowestMs;
  view.table.setSource(view.electedId, seenMs);
  await options.state.history.forEach({ key: keyText(stream.key), sinceMs, unwritten }, (record, earlier) => {
    if (waiting.size === 0) return 'enough';
    const part =
      (earlier.span?.maxTimestampMs ?? -Infinity) < sinceMs ? undefined : markersIn(moment, record, earlier, waiting);
    if (part === undefined) return undefined;
    const { samples: markers } = part;
    const headers: SamplesHeaders = {
      tenant,
      pair: { cluster, replica: elected.replica },
      ...(stream.shard === undefined ? {} : { shard: stream.shard }),
      protocol: earlier.protocol,
      samples: markers,
      receivedAtMs: situation.nowMs,
      downTargets: [],
    };
    writeDeduped(options, transaction, cause, { headers, epoch: elected.epoch, seenMs, part });
    transaction.tally.count(tallyKeyOf(cause, headers, elected.epoch), { emitted: markers, markers });
    transaction.afterCommit(() => options.metrics.orphans.inc(markers));
    return undefined;
  });
}

/** Builds a body with stale markers for the waiting series that occur in a record, and records them in the table. */
function markersIn(
  { options, view: { table } }: Moment,
  { value }: HistoryRecord,
  headers: DedupedHeaders,
  waiting: Set<number>,
): Part | undefined {
  if (value === null) return undefined;
  const markerOf = (high: number, low: number): number | undefined => {
    const row = table.find(high, low);
    if (!waiting.delete(row)) return undefined;
    const timestampMs = table.lastMs(row) + table.intervalMs(row);
    table.record(row, timestampMs, NaN, true);
    return timestampMs;
  };
  const inflated = inflate(value, options.settings.maxDecodedBytes, (data) =>
    staleMarkers(headers.protocol === '1.0' ? 'v1' : 'v2', data, { replicaLabel: null, markerOf }),
  );
  const result = inflated.ok ? inflated.value : inflated;
  if (!result.ok) throwIfNoMemory(result.problem);
  if (!result.ok || result.markers === 0) return undefined;
  const { markers, minTimestampMs, maxTimestampMs } = result;
  return { value: compressAs(encodingOf(value), result.body), samples: markers, minTimestampMs, maxTimestampMs };
}
