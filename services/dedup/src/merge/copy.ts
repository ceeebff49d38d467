// Picks the spare samples of one replica that count for a series. Times are Unix ms.
import { isFarAhead } from '../election/clock-ahead.ts';
import { type Copy, GRACE_MS, type Series, type Spare } from './series.ts';

interface Bounds {
  /** Earlier records are out of the series' reach. */
  readonly fromMs: number;
  /** The samples up to this timestamp say nothing about how the series goes on. */
  readonly oldestMs: number;
  readonly elected: string;
  readonly windowMs: number;
}

/** The series table keeps `seenMs` to a second. */
const SEEN_PRECISION_MS = 1000;
const LARGE_JUMP_MS = 60_000;

/** Returns a replica's samples after the series' last one, and the one before them. */
export function copyOf(replica: string, spares: readonly Spare[], series: Series, bounds: Bounds): Copy {
  const afterMs = replica === series.source ? series.lastMs : bounds.oldestMs;
  const own: Spare[] = [];
  for (const spare of spares) {
    const { record } = spare;
    if (record.replica !== replica || record.arrivedMs < bounds.fromMs || spare.timestampMs <= afterMs) continue;
    own.push(spare);
  }
  // Only the elected replica's timestamps may be far ahead. If they leap there, they have to stay for a window, because
  // one of them would block the correct samples that any replica sends later.
  const isElected = replica === bounds.elected;
  const aheadForMs = isElected ? arrivalSpanMs(own.filter(isAhead)) : 0;
  const mayLeap = !series.isLive || aheadForMs >= bounds.windowMs;
  const copy = { replica, samples: [] as Spare[], newerFrom: 0 };
  let value = NaN;
  for (let at = 0, spare = own[0]; spare !== undefined; spare = own[++at]) {
    if (isAhead(spare) && !(isElected && (mayLeap || extraLeadMs(spare, series) <= GRACE_MS))) continue;
    const isPassed = spare.timestampMs <= series.lastMs;
    if (!isPassed && hasJumpedAhead(spare, own[at - 1], own[at + 1], series)) continue;
    if (isPassed) copy.newerFrom = 1;
    if (!spare.isStale) value = spare.value;
    copy.samples[isPassed ? 0 : copy.samples.length] = spare.isStale ? withValue(spare, value) : spare;
  }
  return copy;
}

export function wasSentBefore(one: Spare, other: Spare): boolean {
  return (one.record.offset - other.record.offset || one.position - other.position) < 0;
}

/**
 * Checks whether a sample was scraped after the series' last one. That is certain enough if the last one had arrived
 * before its own time, and this one has not.
 */
export function wasScrapedLater({ timestampMs, record }: Spare, { lastMs, seenMs }: Series): boolean {
  return lastMs > seenMs + SEEN_PRECISION_MS && timestampMs <= record.arrivedMs;
}

function withValue({ timestampMs, isStale, isDown, record, position }: Spare, value: number): Spare {
  return { timestampMs, value, isStale, isDown, record, position };
}

/** A store that took a timestamp from far ahead would refuse the correct ones. */
function isAhead({ timestampMs, record }: Spare): boolean {
  return isFarAhead(timestampMs, record.arrivedMs);
}

/**
 * Checks whether a sample comes from a clock that has jumped ahead, and the series has gone on without it. Its value is
 * older than its timestamp says.
 */
function hasJumpedAhead(
  spare: Spare,
  previous: Spare | undefined,
  following: Spare | undefined,
  series: Series,
): boolean {
  const { replica, arrivedMs } = spare.record;
  const leadMs = extraLeadMs(spare, series);
  if (!series.isLive || leadMs <= 0) return false;
  // A large jump needs no proof that the source was scraped later, only that it was still sending.
  const marginMs = leadMs > LARGE_JUMP_MS && replica !== series.source ? GRACE_MS : -SEEN_PRECISION_MS;
  if (arrivedMs >= series.seenMs + marginMs) return false;
  // A clock that is always ahead keeps the interval, while batches make the lead vary.
  const stepMs = spare.timestampMs - (previous?.timestampMs ?? NaN);
  const keepsInterval = Math.abs(stepMs - series.intervalMs) <= series.intervalMs / 20;
  const isSteady = keepsInterval || (following !== undefined && extraLeadMs(following, series) > leadMs / 2);
  return !isSteady || leadMs > GRACE_MS || replica === series.source;
}

/** Returns how much further a sample is ahead of its arrival than the series' last one was. */
function extraLeadMs({ timestampMs, record }: Spare, { lastMs, seenMs }: Series): number {
  return timestampMs - record.arrivedMs - Math.max(0, lastMs - seenMs) - SEEN_PRECISION_MS;
}

function arrivalSpanMs(spares: readonly Spare[]): number {
  return (spares.at(-1)?.record.arrivedMs ?? 0) - (spares[0]?.record.arrivedMs ?? 0);
}
