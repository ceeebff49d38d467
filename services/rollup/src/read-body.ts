import { decodeDedupedHeaders, type SampleSpan } from '@tandem/records';
import { inflate, readSamples, type SampleReader, throwIfNoMemory } from '@tandem/remote-write';
import { compareText, type Label } from '@tandem/prometheus/series';
import { type LogRecord } from '@tandem/log';

/**
 * Gives a reader of the record's tenant the samples of a record with the headers of `deduped`. The reader's maker is told
 * the oldest and the newest timestamp in it.
 *
 * @returns why it cannot be read
 */
export function readBody(
  record: LogRecord,
  maxDecodedBytes: number,
  readerOf: (tenant: string, span: SampleSpan) => SampleReader,
): string | undefined {
  const decoded = decodeDedupedHeaders(record.headers);
  if (!decoded.ok) return decoded.problem;
  if (record.value === null) return 'it has no value';
  const { tenant, protocol, span } = decoded.headers;
  // There are no samples in it.
  if (span === undefined) return undefined;
  const reader = readerOf(tenant, span);
  const result = inflate(record.value, maxDecodedBytes, (data) =>
    readSamples(protocol === '1.0' ? 'v1' : 'v2', data, reader),
  );
  const problem = result.ok ? (result.value.ok ? undefined : result.value.problem) : result.problem;
  if (problem === undefined) return undefined;
  throwIfNoMemory(problem);
  return problem.message;
}

/** The labels of a series by name. Those of empty value are none. */
export function sortedLabels(labels: readonly Label[]): readonly Label[] {
  return labels.filter(({ value }) => value !== '').sort((a, b) => compareText(a.name, b.name));
}
