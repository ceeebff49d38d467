import { fromMessage } from '@tandem/prometheus/histogram';
import { sortedLabels } from '@tandem/promql';
import type { SampleReader } from '@tandem/remote-write';
import type { TenantSeries } from '@tandem/rules/source';

interface StageReaderOptions {
  /** The HA cluster that sent the record, or the empty string. */
  readonly cluster: string;
  /** The cluster whose clock its series follow, if that is a single agent's. */
  readonly sender?: string;
  /** Called for each sample of a selected series. A sample is accepted if it is newer than the last of its series. */
  readonly onSample?: ((isAccepted: boolean, series: number, timeMs: number) => void) | undefined;
  readonly unreadable: (problem: string) => void;
}

/** Returns a reader that adds the samples of a body to a tenant's windows. */
export function readerInto(
  stage: TenantSeries,
  { cluster, sender, onSample, unreadable }: StageReaderOptions,
): SampleReader {
  const report = onSample ?? (() => undefined);
  return {
    metrics: stage.metrics,
    series: (high, low, labels, hasEnded) =>
      stage.find(high, low, hasEnded) ?? stage.open(high, low, sortedLabels(labels()), cluster, sender),
    sample: (series, timeMs, value) => report(stage.add(series, timeMs, value), series, timeMs),
    stale: (series, timeMs) => report(stage.addStaleMarker(series, timeMs), series, timeMs),
    histogram: (series, timeMs, message) => {
      const histogram = fromMessage(message);
      if (histogram.ok) report(stage.addHistogram(series, timeMs, histogram.value), series, timeMs);
      else unreadable(histogram.error);
    },
  };
}
