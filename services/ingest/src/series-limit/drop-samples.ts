import type { OutgoingRecord } from '@tandem/log';
import { encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { compress, type HaLabels, scan, throwIfNoMemory } from '@tandem/remote-write';

/**
 * Gives a planned record the body that the limit has left, and counts the other samples in its header `over-limit`. The
 * record is kept even if nothing is left, so that the ledger has the count.
 */
export function dropSamples(
  record: OutgoingRecord,
  { span: _span, encoding: _encoding, targets: _targets, ...headers }: SamplesHeaders,
  body: Uint8Array,
  labels: HaLabels,
): OutgoingRecord {
  const kept = scan(headers.protocol === '1.0' ? 'v1' : 'v2', body, labels);
  if (!kept.ok) {
    throwIfNoMemory(kept.problem);
    throw new Error(`cannot drop series from a valid request: ${kept.problem.message}`);
  }
  const { minTimestampMs, maxTimestampMs } = kept.summary;
  const samples = kept.summary.samples + kept.summary.histograms;
  const span =
    minTimestampMs === undefined || maxTimestampMs === undefined ? {} : { span: { minTimestampMs, maxTimestampMs } };
  return {
    ...record,
    value: compress(body),
    headers: encodeSamplesHeaders({ ...headers, ...span, samples, overLimit: headers.samples - samples }),
  };
}
