import {
  type OutputName,
  type ReadAggregation,
  readStreamAggregation,
  type StreamAggregationOptions,
} from '@tandem/aggregates/stream';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import { withPosition } from './rules.ts';

export interface CheckedAggregation {
  readonly line: number;
  readonly name: string;
  /** Whether the entry can be computed on the stream. */
  readonly verdict: 'streamed' | 'refused';
  readonly outputs: readonly { readonly output: OutputName; readonly metric: string }[];
  /** The reasons for rejecting the entry, each formatted as `3:5: …`. */
  readonly refusals: readonly string[];
  /** Remarks about its options, in the same format. */
  readonly notes: readonly string[];
}

export interface CheckedAggregationFile {
  readonly file: string;
  /** The reasons why vmagent would reject the file. If there are any, `aggregations` is empty. */
  readonly problems: readonly string[];
  readonly aggregations: readonly CheckedAggregation[];
}

/** Checks a `-remoteWrite.streamAggr.config` file. It never throws: read errors are returned as problems. */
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
  if (!outcome.ok) return { file, problems: outcome.problems.map(withPosition), aggregations: [] };
  return { file, problems: [], aggregations: outcome.aggregations.map(checkedAggregation) };
}

function checkedAggregation({ line, name, group, records, refusals, notes }: ReadAggregation): CheckedAggregation {
  return {
    line,
    name,
    verdict: group === undefined ? 'refused' : 'streamed',
    outputs: [...records].map(([output, metric]) => ({ output, metric })),
    refusals: refusals.map(withPosition),
    notes: notes.map(withPosition),
  };
}
