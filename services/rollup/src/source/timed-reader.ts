import type { Label } from '@tandem/prometheus/series';
import { sortedLabels } from '@tandem/promql';
import type { SampleReader } from '@tandem/remote-write';
import { type TenantSeries, UNSELECTED } from '@tandem/rules/source';

import { readerInto } from '../records/stage-reader.ts';
import type { SenderClock } from '../schedule/sender-clock.ts';
import type { SourceEvaluator } from '../schedule/source-evaluator.ts';
import { isMissedBy } from './incomplete.ts';
import type { SourceObserver } from './source-observer.ts';

interface TimedReaderOptions {
  readonly evaluator: SourceEvaluator;
  readonly stage: TenantSeries;
  readonly sender: SenderClock;
  /** The cluster that decides the record's partition, or the empty string. */
  readonly keyedBy: string;
  /** The record's oldest timestamp, Unix ms. */
  readonly oldestMs: number;
  /** Whether dedup emitted the record to fill a hole, or after waiting for a standby to fill one. */
  readonly isFill: boolean;
  /** Replays have none, so that nothing is counted twice. */
  readonly observer: SourceObserver | undefined;
  readonly onSelected: () => void;
}

/** Returns a reader that adds samples to a tenant's windows, learns their pace and deals with the late ones. */
export function timedReader(options: TimedReaderOptions): SampleReader {
  const { evaluator, stage, sender, oldestMs, isFill, observer, onSelected } = options;
  const { tenant, cluster } = sender.name;
  const pace = evaluator.senders.paceOf(stage);
  const missedBy = evaluator.missedIn(tenant, stage);
  const mayAddLate = observer !== undefined && evaluator.addsLate(tenant, oldestMs);
  /** The current sample's value, which is NaN for a marker or a histogram. */
  let value = NaN;
  let isMarker = false;
  /** Labels can only be decoded when their series begins. */
  let name: { readonly fingerprint: string; readonly labels: readonly Label[] } | undefined;
  const reportLate = (series: number, timeMs: number): void => {
    for (const evaluation of missedBy(series, timeMs)) {
      const { group, timeMs: evaluatedMs } = evaluation;
      observer?.late(group.id);
      // Alerts do not wait for a series that ends, or for a standby, so that is no fault of the cluster.
      const isRoutine = (): boolean => isMarker || isFill || !isMissedBy(evaluation, timeMs, stage.leavesOf(series));
      if (!evaluator.isExact(group) && isRoutine()) continue;
      if (sender.missedMs.get(group.id) !== evaluatedMs && !sender.isAmongFirst(timeMs))
        observer?.incomplete(sender.name);
      sender.missedMs.set(group.id, evaluatedMs);
      if (name === undefined) continue;
      const last = pace.lastOf(series);
      const previous = last && { ...last, countedMs: last.timeMs };
      const sample = { ...name, tenant, timeMs, value, previous, activeSinceMs: stage.activeSinceMs };
      for (const leaf of stage.leavesOf(series)) {
        if (group.leaves.some(({ id }) => id === leaf.id)) evaluator.lateTotals.add(group, leaf, sample, evaluatedMs);
      }
    }
  };
  /** A series goes with its sender when that gains or loses the clock of a single agent. */
  const takeUp = (series: number, low: number): void => {
    const before = pace.senderOf(series, low);
    const isOfAgent = sender.kind === 'agent' || before?.kind === 'agent';
    if (before === undefined) pace.open(series, low, sender.selections.of(stage.leavesOf(series)));
    else if (isOfAgent) pace.move(series, sender.selections.of(stage.leavesOf(series)));
    if (isOfAgent) stage.moveTo(series, cluster);
  };
  const reader = readerInto(stage, {
    cluster: options.keyedBy,
    sender: cluster,
    unreadable: (problem) => observer?.unreadable(problem),
    onSample: (isAccepted, series, timeMs) => {
      onSelected();
      if (!isAccepted && observer === undefined) pace.recall(series, timeMs, value);
      if (!isAccepted) return observer?.old();
      if (observer !== undefined) reportLate(series, timeMs);
      pace.add(series, timeMs, value);
    },
  });
  return {
    metrics: reader.metrics,
    series: (high, low, labels, hasEnded) => {
      const series = reader.series(high, low, labels, hasEnded);
      if (series === UNSELECTED) return series;
      if (pace.senderOf(series, low) !== sender) takeUp(series, low);
      if (pace.lacksFamily(series)) pace.place(series, cluster, sortedLabels(labels()));
      const addsLate = mayAddLate && stage.leavesOf(series).some(({ program }) => program.lateValue !== undefined);
      name = addsLate ? { fingerprint: `${high} ${low}`, labels: sortedLabels(labels()) } : undefined;
      return series;
    },
    sample: (series, timeMs, float) => {
      value = float;
      reader.sample(series, timeMs, float);
    },
    stale: (series, timeMs) => {
      value = NaN;
      isMarker = true;
      reader.stale(series, timeMs);
      isMarker = false;
      pace.end(series, timeMs);
    },
    histogram: (series, timeMs, message) => {
      value = NaN;
      reader.histogram(series, timeMs, message);
    },
  };
}
