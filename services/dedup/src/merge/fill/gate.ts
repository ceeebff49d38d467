// What holds for every sample at a change of replica, whichever rule adds it (SPEC.md, "The gate"). It is pure.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import type { OfferedSample, OfferedSeries, OfferedTarget } from './offered.ts';
import type { LastSample, Rule } from './rules.ts';

/** A timestamp that is further ahead of its arrival would keep the elected replica's next samples from the store. */
const AHEAD_MS = 10_000;

/**
 * Checks whether a value must not follow one of another replica: it is of the same scrape, or it would look like a reset
 * only because the replicas' clocks differ. A counter that has lost over half of its value was really reset.
 */
export function clashes(
  next: Pick<OfferedSample, 'timestampMs' | 'value'>,
  last: Pick<LastSample, 'valueMs' | 'value'>,
  series: Pick<OfferedSeries, 'intervalMs' | 'isCounter'>,
): boolean {
  const distanceMs = next.timestampMs - last.valueMs;
  if (distanceMs < series.intervalMs / 2) return true;
  const dips = next.value < last.value && next.value >= last.value / 2;
  return dips && distanceMs <= QUEUES_APART_MS && series.isCounter();
}

/** vmagent does not align the timestamps of its stale markers as it does those of the other samples of their scrape. */
const SAME_SCRAPE_MS = 200;

/** What the series of a target know of each other. */
interface Scrapes {
  readonly target: OfferedTarget;
  /** The timestamps at which the standby has any value. */
  readonly succeeded: ReadonlySet<number>;
  /** Series may begin from this timestamp on. */
  readonly beginMs: number;
}

/**
 * Returns the samples that a rule adds to some series of a target, oldest first for each series.
 *
 * @param series those of the target that the standby may continue
 */
export function pickSamples(
  target: OfferedTarget,
  series: readonly OfferedSeries[],
  rule: Rule,
): readonly (readonly OfferedSample[])[] {
  const succeeded = new Set<number>();
  for (const { samples } of target.series) {
    for (const { timestampMs, isStale } of samples) if (!isStale) succeeded.add(timestampMs);
  }
  const alone: Scrapes = { target, succeeded, beginMs: Infinity };
  const picked = series.map((one) => pickOfSeries(one, rule, alone));
  // Until an election, a new series would stand beside the one that it replaces, because nothing ends that. A silence
  // then ends none either, or the target would have fewer series than on either replica.
  if (target.isIncomplete && rule.reason !== 'election')
    return rule.reason === 'silence' ? picked.map(beforeEnd) : picked;
  const beginMs = picked.reduce(
    (firstMs, [first]) => Math.min(firstMs, first?.timestampMs ?? Infinity),
    target.suppliedMs,
  );
  const inCompany: Scrapes = { ...alone, beginMs };
  return series.map((one, at) =>
    one.last?.isStale === false ? (picked[at] ?? []) : pickOfSeries(one, rule, inCompany),
  );
}

function beforeEnd(samples: readonly OfferedSample[]): readonly OfferedSample[] {
  const end = samples.findIndex(({ isStale }) => isStale);
  return end < 0 ? samples : samples.slice(0, end);
}

function pickOfSeries(series: OfferedSeries, rule: Rule, scrapes: Scrapes): readonly OfferedSample[] {
  const { samples, intervalMs, waitingMs } = series;
  const lastValueMs = samples.findLast(({ isStale }) => !isStale)?.timestampMs ?? -Infinity;
  const picked: OfferedSample[] = [];
  let { last } = series;
  for (const sample of samples) {
    const { timestampMs, value, isStale, arrivedMs } = sample;
    if (timestampMs <= (last?.timestampMs ?? -Infinity)) continue;
    if (timestampMs >= waitingMs || timestampMs > arrivedMs + AHEAD_MS) break;
    if (isStale && last?.isStale !== false) continue;
    const changesReplica = !isStale && last?.isOfStandby === false;
    if (changesReplica && last !== undefined && (Number.isNaN(intervalMs) || clashes(sample, last, series))) continue;
    const isTaken = rule.takes({
      timestampMs,
      value,
      isStale,
      intervalMs,
      last,
      isUp: scrapes.target.isUp,
      scrapesMs: scrapes.target.scrapesMs,
      hasCompany: timestampMs >= scrapes.beginMs,
      hasSucceeded: !isStale || scrapes.succeeded.values().some((ms) => Math.abs(ms - timestampMs) < SAME_SCRAPE_MS),
      isOutlived: timestampMs < lastValueMs,
    });
    if (!isTaken) continue;
    picked.push(sample);
    last =
      isStale && last !== undefined
        ? { ...last, timestampMs, isStale, isOfStandby: true }
        : { timestampMs, isStale, value, valueMs: timestampMs, isOfStandby: true };
  }
  return picked;
}
