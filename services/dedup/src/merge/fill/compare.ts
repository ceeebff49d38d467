// Tells whether a standby reads the same values from a target as the output has (SPEC.md, "The gate"). It is pure.
import type { OfferedSeries, OfferedTarget } from './offered.ts';
import { NEXT_INTERVALS } from './rules.ts';

/** A target is left out if more than this share of its moving counters are apart. Some gauges have a counter's name. */
const MOST_APART = 0.1;

/** How the last emitted value of a counter lies among the standby's values before and after it. */
type Agreement = 'between' | 'constant' | 'apart' | 'unknown';

function agreementOf({ last, samples, intervalMs }: OfferedSeries): Agreement {
  if (last === undefined) return 'unknown';
  if (last.isOfStandby) return 'between';
  const values = samples.filter(({ isStale }) => !isStale);
  const before = values.findLast(({ timestampMs }) => timestampMs <= last.valueMs - intervalMs / 4);
  const after = values.find(({ timestampMs }) => timestampMs >= last.valueMs + intervalMs / 2);
  if (before !== undefined && before.value > last.value) return 'apart';
  // Any counter passes the last value at some time, so a later sample shows nothing.
  if (after === undefined || after.timestampMs > last.valueMs + (1 + NEXT_INTERVALS) * intervalMs) return 'unknown';
  if (after.value < last.value) return 'apart';
  if (before === undefined) return 'unknown';
  return before.value === after.value ? 'constant' : 'between';
}

/** Checks whether the standby had a series when the output's last scrape did not, as with `le="1.0"` for `le="1"`. */
function isOnlyOfStandby({ last, samples, intervalMs }: OfferedSeries, { othersMs }: OfferedTarget): boolean {
  const isEarlier = (samples[0]?.timestampMs ?? Infinity) <= othersMs - intervalMs / 4;
  return last === undefined && isEarlier && samples.at(-1)?.isStale === false;
}

/**
 * Returns the series of a target that a standby may continue. That is none if the replicas scrape different things under
 * its labels, as with `localhost`, or if its counters were reset in between.
 */
export function agreeingSeries(target: OfferedTarget): readonly OfferedSeries[] {
  const { series } = target;
  if (series.every(({ last }) => last?.isOfStandby === true)) return series;
  if (target.isIncomplete && series.some((one) => isOnlyOfStandby(one, target))) return [];
  const counters = new Map(series.filter((one) => one.isCounter()).map((one) => [one, agreementOf(one)]));
  const counts: Record<Agreement, number> = { between: 0, constant: 0, apart: 0, unknown: 0 };
  for (const agreement of counters.values()) counts[agreement]++;
  // A counter that cannot be compared, such as a new one, needs others that can.
  if (counts.unknown > 0 && counts.between + counts.constant === 0) return [];
  if (counts.apart > MOST_APART * (counts.apart + counts.between)) return [];
  return series.filter((one) => counters.get(one) !== 'apart');
}
