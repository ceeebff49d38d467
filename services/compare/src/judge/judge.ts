// Judges one series. It knows how Prometheus scrapes, and nothing about how Tandem decides.
import {
  commonPace,
  type ComparedSeries,
  type Copy,
  indexAt,
  joined,
  LOOKBACK_MS,
  mergedTimes,
  moment,
  type Pace,
  runsThrough,
  type Span,
  stepsOf,
  widened,
  within,
} from './copy.ts';
import { judgeValues, type Origin, type ValueCounts } from './judge-values.ts';

export const FAULT_KINDS = ['missing', 'doubled', 'different', 'gap', 'vanishes', 'lingers'] as const;

export interface Fault extends Span {
  readonly kind: (typeof FAULT_KINDS)[number];
  readonly detail: string;
  /** Whether it holds only if the references have kept every scrape. */
  readonly needsReplica?: boolean;
}

/** Where a store changes replicas, two samples may be 1.5 intervals apart. The rest allows for late scrapes. */
export const SEAM_INTERVALS = 1.6;
const UNSTEADY_INTERVALS = 2;

export function judgeSeries(
  series: ComparedSeries,
  range: Span,
  origin: Origin,
): { readonly faults: readonly Fault[]; readonly values: ValueCounts; readonly isDoubtful: boolean } {
  const { counts, wrong, isDoubtful } = judgeValues(series, range, origin);
  const lacks = lacksOf(series.stored, series.references, range);
  const faults = [
    ...lacks,
    ...doublesOf(series, range),
    ...faultAt(
      'different',
      wrong.map(({ atMs }) => atMs),
      wrong[0]?.detail ?? '',
    ),
    ...falseMarkersOf(series, range, lacks),
    ...lostMarkersOf(series, range),
  ];
  return { faults, values: counts, isDoubtful };
}

/** Finds the times at which `others` have a series and `own` does not. A gap spans the samples that are lacking. */
export function lacksOf(own: readonly Copy[], others: readonly Copy[], range: Span): readonly Fault[] {
  const timesMs = mergedTimes(own);
  const offered = within(mergedTimes(others), range);
  if (timesMs.length === 0) {
    // A series that lived for one scrape can fall between two scrapes of another replica.
    const [witness] = others;
    if (witness === undefined || new Set(mergedTimes(others)).size < 2) return [];
    const form = (witness.histograms?.size ?? 0) > 0 ? ' as a native histogram, which some stores rename or drop' : '';
    return faultAt('missing', offered, `${witness.server} has it${form}`);
  }
  const shortestMs = shortestStepOf(others);
  return [...timesMs, Infinity].flatMap((toMs, at) => {
    const hole = { fromMs: timesMs[at - 1] ?? -Infinity, toMs };
    // Most steps are allowed at any pace, which is costly to find.
    if (toMs - hole.fromMs <= SEAM_INTERVALS * shortestMs) return [];
    const inside = within(offered, widened(hole, -1));
    const pace = inside[0] === undefined ? undefined : commonPace(others, inside[0]);
    if (pace === undefined) return [];
    const allowedMs = pace.longestMs * (pace.isSteady ? SEAM_INTERVALS : UNSTEADY_INTERVALS);
    const widthMs = toMs - hole.fromMs;
    if (widthMs <= allowedMs) return [];
    // Where a series begins, pauses or ends, one replica may have seen it for one more scrape.
    const isBridged = others.some(
      (other) => runsThrough(other.timesMs, hole, allowedMs) || hasEveryScrape(other, hole, pace),
    );
    const isOutage = Number.isFinite(widthMs) && own.every(({ hiddenAtMs }) => within(hiddenAtMs, hole).length === 0);
    const isCertain = isBridged || (isOutage && others.some((other) => continuesInto(other, hole, pace)));
    const lacking = isCertain ? inside : within(inside, widened(hole, -allowedMs));
    if (Number.isFinite(widthMs)) return faultAt('gap', lacking, `no sample for ${Math.round(widthMs / 1000)}s`);
    return faultAt('gap', lacking, at === 0 ? 'it begins late' : 'it ends early');
  });
}

/** A replica may have all scrapes of a hole and miss the next, as in a rolling restart. */
function hasEveryScrape({ timesMs }: Copy, hole: Span, { isSteady, longestMs }: Pace): boolean {
  const steps = stepsOf([hole.fromMs, ...within(timesMs, hole), hole.toMs]);
  return isSteady && steps.every((stepMs) => stepMs <= 1.01 * longestMs);
}

/** Returns whether a copy has the very sample at one edge of a hole, and also that sample's neighbour in the hole. */
function continuesInto({ timesMs }: Copy, hole: Span, { isSteady, longestMs }: Pace): boolean {
  const hasBoth = (edgeMs: number, neighbourMs: number): boolean =>
    within(timesMs, moment(edgeMs)).length > 0 &&
    within(timesMs, widened(moment(neighbourMs), longestMs / 100)).length > 0;
  return isSteady && (hasBoth(hole.fromMs, hole.fromMs + longestMs) || hasBoth(hole.toMs, hole.toMs - longestMs));
}

export function hasSharedGap({ references, stored }: ComparedSeries, range: Span): boolean {
  const copies = [...references, ...stored];
  const shortestMs = shortestStepOf(copies);
  return within(mergedTimes(copies), range).some((atMs, at, all) => {
    const intervalMs = ((all[at + 1] ?? atMs) - atMs) / SEAM_INTERVALS;
    return intervalMs > shortestMs && intervalMs > (commonPace(copies, atMs)?.longestMs ?? Infinity);
  });
}

function shortestStepOf(copies: readonly Copy[]): number {
  return joined(copies.map(({ timesMs }) => stepsOf(timesMs))).reduce((a, b) => Math.min(a, b), Infinity);
}

function doublesOf({ references, stored }: ComparedSeries, range: Span): readonly Fault[] {
  const overlaps = stored.flatMap((copy, at) => {
    const others = stored.toSpliced(at, 1);
    if (others.length === 0) return [];
    return within(copy.timesMs, range).filter((atMs) =>
      others.some((other) => isShownAt(other, atMs) && !endsBefore(other, atMs)),
    );
  });
  const repeats = stored.flatMap(({ timesMs }) => within(timesMs, range).filter((ms, at, all) => ms === all[at - 1]));
  const crowded = stored.flatMap(({ timesMs }) => crowdedTimes([...new Set(within(timesMs, range))], references));
  return [
    ...faultAt('doubled', overlaps, `${stored.length} copies differ only in a replica label or an ignored one`),
    ...faultAt('doubled', repeats, 'the same timestamp more than once'),
    ...faultAt('doubled', crowded, 'more samples than one replica scrapes').map((fault) => ({
      needsReplica: true,
      ...fault,
    })),
  ].slice(0, 1);
}

/** Returns whether a stale marker ends a copy within an interval of a time, as it does at a clean change of labels. */
function endsBefore(copy: Copy, atMs: number): boolean {
  const toMs = atMs + (commonPace([copy], atMs)?.longestMs ?? 0);
  return within(copy.hiddenAtMs, { fromMs: atMs, toMs }).length > 0;
}

function isShownAt({ timesMs, hiddenAtMs }: Copy, atMs: number): boolean {
  const fromMs = timesMs[indexAt(timesMs, atMs + 1) - 1] ?? -Infinity;
  return atMs - fromMs < LOOKBACK_MS && within(hiddenAtMs, { fromMs, toMs: atMs }).length === 0;
}

/** One short step is a change of replicas. Two replicas at once fit four steps into two intervals. */
function crowdedTimes(timesMs: readonly number[], references: readonly Copy[]): readonly number[] {
  return timesMs.flatMap((fromMs, at) => {
    const isDenser = (steps: number): boolean => {
      const toMs = timesMs[at + steps];
      if (toMs === undefined) return false;
      const most = Math.max(...references.map((copy) => within(copy.timesMs, { fromMs, toMs }).length));
      return most > 0 && most <= steps * 0.75;
    };
    if (!isDenser(4) && !isDenser(16)) return [];
    const pace = commonPace(references, fromMs);
    if (pace === undefined) return [];
    const steps = pace.isSteady ? 4 : 16;
    const toMs = timesMs[at + steps] ?? Infinity;
    if (toMs - fromMs > 0.55 * steps * pace.shortestMs) return [];
    // The steps of a series that comes and goes do not show how often it is scraped.
    const around = widened({ fromMs, toMs }, pace.longestMs);
    if (references.every(({ hiddenAtMs }) => within(hiddenAtMs, around).length > 0)) return [];
    return isDenser(steps) ? [fromMs, toMs] : [];
  });
}

function falseMarkersOf(
  { references, stored }: ComparedSeries,
  range: Span,
  lacks: readonly Fault[],
): readonly Fault[] {
  const moments = stored
    .flatMap(({ hiddenAtMs }) => within(hiddenAtMs, range))
    .filter((atMs) => {
      if (stored.some((copy) => isShownAt(copy, atMs))) return false;
      if (isNaNAt(stored, atMs) || lacks.some((lack) => isInSameHole(stored, lack, atMs))) return false;
      const slackMs = SEAM_INTERVALS * (commonPace(references, atMs)?.longestMs ?? 0);
      const around = widened(moment(atMs), slackMs);
      const showsThroughout = ({ timesMs, hiddenAtMs }: Copy): boolean =>
        runsThrough(timesMs, sinceBirth(around, timesMs, atMs), slackMs) && within(hiddenAtMs, around).length === 0;
      return (
        references.some((copy) => showsThroughout(copy) && !flapsDifferently(copy, stored, atMs)) &&
        !lacks.some(({ fromMs, toMs }) => fromMs <= around.toMs && toMs >= around.fromMs)
      );
    });
  return faultAt('vanishes', moments, `absent at ${moments.length} of the moments asked`);
}

/** Of a result that comes and goes, one replica may have a stale marker for the very evaluation that the other has. */
function flapsDifferently({ timesMs, hiddenAtMs }: Copy, stored: readonly Copy[], atMs: number): boolean {
  const hasResumed = (hiddenAtMs[0] ?? Infinity) < (timesMs.at(-1) ?? 0);
  const lastStoredMs = mergedTimes(stored).findLast((timeMs) => timeMs <= atMs) ?? atMs;
  const since = within(timesMs, { fromMs: lastStoredMs, toMs: atMs });
  return hasResumed && since[0] === lastStoredMs && since.length > 1;
}

function isNaNAt(copies: readonly Copy[], atMs: number): boolean {
  return copies.some(({ nanAtMs = [] }) => within(nanAtMs, moment(atMs)).length > 0);
}

/** Returns whether no sample lies between a lack and a moment, so that both have the same cause. */
function isInSameHole(copies: readonly Copy[], lack: Span, atMs: number): boolean {
  return copies.every(({ timesMs }) => indexAt(timesMs, lack.fromMs) === indexAt(timesMs, atMs + 1));
}

/** Leaves out the part of a span before a new series' first sample, but nothing after `atMs`. */
function sinceBirth({ fromMs, toMs }: Span, timesMs: readonly number[], atMs: number): Span {
  return { fromMs: Math.min(atMs, Math.max(fromMs, timesMs[0] ?? atMs)), toMs };
}

function lostMarkersOf({ references, stored }: ComparedSeries, range: Span): readonly Fault[] {
  const sampled = mergedTimes([...stored, ...references]);
  const moments = references
    .flatMap(({ hiddenAtMs }) => within(hiddenAtMs, range))
    .filter((atMs) => {
      if (!stored.some((copy) => isShownAt(copy, atMs))) return false;
      // VictoriaMetrics stores no NaN, and goes on showing the number before it.
      if (isNaNAt(references, atMs)) return false;
      // The replica that the store follows may write its marker later.
      const untilNext = { fromMs: atMs, toMs: sampled[indexAt(sampled, atMs)] ?? Infinity };
      if (stored.every(({ hiddenAtMs }) => within(hiddenAtMs, untilNext).length > 0)) return false;
      // A replica ends the series of a removed scrape target a little over two intervals after its last scrape.
      const fromMs = atMs - 3 * (commonPace(references, atMs)?.longestMs ?? Infinity);
      return within(sampled, { fromMs, toMs: atMs }).length === 0 && !references.some((copy) => isShownAt(copy, atMs));
    });
  return faultAt('lingers', moments, 'no stale marker ends it');
}

/** Returns one fault from the first to the last of some times, or none if there are no times. */
function faultAt(kind: Fault['kind'], timesMs: readonly number[], detail: string): readonly Fault[] {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const [fromMs] = sorted;
  return fromMs === undefined ? [] : [{ kind, fromMs, toMs: sorted.at(-1) ?? fromMs, detail }];
}
