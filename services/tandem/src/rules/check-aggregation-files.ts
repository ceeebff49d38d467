import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { type OutputName } from '@tandem/rollup/engine';
import { type ReadAggregation, readStreamAggregation, type StreamAggregationOptions } from '@tandem/rollup/rule-files';

/** An entry of a file, and what Tandem does with it. */
export interface CheckedAggregation {
  readonly line: number;
  readonly name: string;
  /** `streamed`: computed on the stream. `refused`: it cannot be. */
  readonly verdict: 'streamed' | 'refused';
  /** What it records. */
  readonly outputs: readonly { readonly output: OutputName; readonly metric: string }[];
  /** Why it is refused, each as `3:5: …`. */
  readonly refusals: readonly string[];
  /** What is worth knowing of its options, likewise. */
  readonly notes: readonly string[];
}

/** A file of stream aggregations, and what was found in it. */
export interface CheckedAggregationFile {
  readonly file: string;
  /** Why vmagent would not take it: `12:3: …`. There are no entries then. */
  readonly problems: readonly string[];
  readonly aggregations: readonly CheckedAggregation[];
}

/** Checks a file of `-remoteWrite.streamAggr.config`. Never throws: what cannot be read is a problem. */
export function checkAggregationFile(
  file: string,
  options: Omit<StreamAggregationOptions, 'file'>,
): CheckedAggregationFile {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { file, problems: [describeError(error)], aggregations: [] };
  }
  const outcome = readStreamAggregation(text, { file, ...options });
  if (!outcome.ok) return { file, problems: outcome.problems.map(withPlace), aggregations: [] };
  return { file, problems: [], aggregations: outcome.aggregations.map(checked) };
}

/** `12:3: …`. */
export function withPlace({ line, column, message }: ReadAggregation['refusals'][number]): string {
  return `${line}:${column}: ${message}`;
}

function checked({ line, name, group, records, refusals, notes }: ReadAggregation): CheckedAggregation {
  return {
    line,
    name,
    verdict: group === undefined ? 'refused' : 'streamed',
    outputs: [...records].map(([output, metric]) => ({ output, metric })),
    refusals: refusals.map(withPlace),
    notes: notes.map(withPlace),
  };
}
