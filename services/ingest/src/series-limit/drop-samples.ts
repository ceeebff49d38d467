import type { OutgoingRecord } from '@tandem/log';
import { encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { compress, inflate, rewrite, SampleIndexFilter, throwIfNoMemory } from '@tandem/remote-write';

/**
 * Removes samples from a planned record, and counts them in its header `over-limit`. The record is kept even if nothing
 * is left, so that the ledger has the count.
 *
 * @param positions ascending
 */
export function dropSamples(
  record: OutgoingRecord,
  { span: _span, encoding: _encoding, snappyBytes: _snappyBytes, ...headers }: SamplesHeaders,
  positions: readonly number[],
): OutgoingRecord {
  const options = { replicaLabel: null, series: new SampleIndexFilter(false, positions) };
  const inflated = inflate(record.value ?? new Uint8Array(), Infinity, (data) => {
    const kept = rewrite(headers.protocol === '1.0' ? 'v1' : 'v2', data, options);
    return kept.ok ? { ...kept, body: compress(kept.body) } : kept;
  });
  const kept = inflated.ok ? inflated.value : inflated;
  if (!kept.ok) {
    throwIfNoMemory(kept.problem);
    throw new Error(`cannot drop series from a valid request: ${kept.problem.message}`);
  }
  const { body: value, keptSamples: samples, minTimestampMs, maxTimestampMs } = kept;
  const span =
    minTimestampMs === undefined || maxTimestampMs === undefined ? {} : { span: { minTimestampMs, maxTimestampMs } };
  return {
    ...record,
    value,
    headers: encodeSamplesHeaders({ ...headers, ...span, samples, overLimit: positions.length }),
  };
}
