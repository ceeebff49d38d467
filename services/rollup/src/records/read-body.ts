import type { LogRecord } from '@tandem/log';
import { decodeDedupedHeaders, type DedupedHeaders, type SampleSpan } from '@tandem/records';
import { inflate, readSamples, type SampleReader, throwIfNoMemory } from '@tandem/remote-write';

/** A sender's clock may be this far ahead of the log's, so a search by sample time starts this much earlier. */
export const CLOCK_SKEW_MS = 60_000;

/**
 * Feeds the samples of a record in the format of `deduped` to a reader. `readerOf` receives the record's headers and
 * time span.
 *
 * @returns the problem, if the record cannot be decoded
 */
export function readBody(
  record: Pick<LogRecord, 'headers' | 'value'>,
  maxDecodedBytes: number,
  readerOf: (headers: DedupedHeaders, span: SampleSpan) => SampleReader,
): string | undefined {
  const decoded = decodeDedupedHeaders(record.headers);
  if (!decoded.ok) return decoded.problem;
  if (record.value === null) return 'it has no value';
  const { protocol, span } = decoded.headers;
  // The record has no samples.
  if (span === undefined) return undefined;
  const reader = readerOf(decoded.headers, span);
  const result = inflate(record.value, maxDecodedBytes, (data) =>
    readSamples(protocol === '1.0' ? 'v1' : 'v2', data, reader),
  );
  const problem = result.ok ? (result.value.ok ? undefined : result.value.problem) : result.problem;
  if (problem === undefined) return undefined;
  throwIfNoMemory(problem);
  return problem.message;
}
