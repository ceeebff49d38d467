import { fromMessage } from '@tandem/prometheus/histogram';
import { type SampleReader } from '@tandem/remote-write';
import { type SourceEvaluator } from '../engine/source/source-evaluator.ts';
import { type LogRecord } from '@tandem/log';

import { readBody, sortedLabels } from '../read-body.ts';

export interface SourceObserver {
  /** A sample arrived after the group's evaluation that should have included it. */
  late(group: string): void;
  /** A record or native histogram could not be decoded. */
  unreadable(problem: string): void;
  /** A sample was not newer than the last one of its series. */
  old(): void;
}

export interface TakeOptions {
  readonly observer: SourceObserver | undefined;
  readonly maxDecodedBytes: number;
}

/**
 * Adds the samples of a `deduped` record. Replays pass no observer, so that nothing is counted twice.
 *
 * @returns whether the record has samples rather than only metadata
 */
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
