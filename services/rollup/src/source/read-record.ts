import { fromMessage } from '@tandem/prometheus/histogram';
import { type SampleReader } from '@tandem/remote-write';
import { type SourceEvaluator } from '../engine/source/source-evaluator.ts';
import { type LogRecord } from '@tandem/log';

import { readBody, sortedLabels } from '../read-body.ts';

/** Told of what is taken in. */
export interface SourceObserver {
  /** Samples that came after an evaluation that would have seen them, by group. */
  late(group: string): void;
  /** A record, or a native histogram, that cannot be read. */
  unreadable(problem: string): void;
  /** Samples that are not newer than the last one of their series. */
  old(): void;
}

/** How records are taken in. */
export interface TakeOptions {
  /** `undefined`: it was told of them before. */
  readonly observer: SourceObserver | undefined;
  readonly maxDecodedBytes: number;
}

/** Takes the samples of a record of `deduped` in. @returns whether there are any: it may be of metadata alone */
export function takeRecord(
  record: LogRecord,
  evaluator: SourceEvaluator,
  { observer, maxDecodedBytes }: TakeOptions,
): boolean {
  let hasSamples = false;
  const problem = readBody(record, maxDecodedBytes, (tenant, { minTimestampMs, maxTimestampMs }) => {
    hasSamples = true;
    evaluator.stageOf(tenant).hear(minTimestampMs, maxTimestampMs);
    return readerInto(evaluator, tenant, observer);
  });
  if (problem !== undefined) observer?.unreadable(problem);
  return hasSamples;
}

function readerInto(evaluator: SourceEvaluator, tenant: string, observer: SourceObserver | undefined): SampleReader {
  const stage = evaluator.stageOf(tenant);
  const took = (isTaken: boolean, series: number, timeMs: number): void => {
    if (observer === undefined) return;
    if (!isTaken) observer.old();
    else for (const { id } of evaluator.missedBy(stage, series, timeMs)) observer.late(id);
  };
  return {
    series: (high, low, labels) => stage.find(high, low) ?? stage.open(high, low, sortedLabels(labels())),
    sample: (series, timeMs, value) => {
      took(stage.add(series, timeMs, value), series, timeMs);
    },
    stale: (series, timeMs) => {
      took(stage.end(series, timeMs), series, timeMs);
    },
    histogram: (series, timeMs, message) => {
      const histogram = fromMessage(message);
      if (histogram.ok) took(stage.addHistogram(series, timeMs, histogram.value), series, timeMs);
      else observer?.unreadable(histogram.error);
    },
  };
}
