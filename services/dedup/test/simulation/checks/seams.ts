import {
  HOLD_MS,
  isOrphanAt,
  type KeyRun,
  type KnownSeries,
  lastMarkerOffset,
  type TermView,
} from '../model/term-view.ts';
import type { EmittedSample } from '../output.ts';
import { sampleText } from '../world/prometheus.ts';
import { faultsOf, isCounter, type Replica, type World } from '../world/world.ts';
import { checkFills } from './fills.ts';
import type { Findings } from './findings.ts';
import { checkNothingLost, checkOrder, checkSources } from './samples.ts';

/** One series at one seam. */
interface SeriesSeam {
  readonly key: string;
  readonly series: string;
  readonly view: TermView;
  readonly known: KnownSeries;
  /** The successor's first emitted sample. */
  readonly first: EmittedSample | undefined;
  readonly successor: Replica;
  /** The lead of the successor's clock over the previous replica's. */
  readonly aheadMs: number;
  readonly intervalMs: number;
}

/** Runs the checks of samples, fills and seams for one key. */
export function checkKey(run: KeyRun, world: World, findings: Findings): void {
  checkOrder(run, findings);
  checkSources(run, findings);
  checkNothingLost(run, findings);
  checkFills(run, world, findings);
  for (const seam of seamsOf(run)) {
    checkWidth(seam, world, findings);
    checkCounter(seam, findings);
    checkEnd(seam, findings);
  }
}

function seamsOf({ key, cluster, views }: KeyRun): readonly SeriesSeam[] {
  const replicaOf = (name: string): Replica | undefined => cluster.replicas.find((replica) => replica.name === name);
  const intervals = new Map<string, number>(
    cluster.targets.flatMap(({ name, intervalMs, series }) =>
      series.map((truth) => [`${truth.name}{${name}}`, intervalMs] as const),
    ),
  );
  return views.flatMap((view) => {
    const successor = replicaOf(view.term.replica);
    const previous = replicaOf(view.term.previous?.replica ?? '');
    if (successor === undefined || previous === undefined) return [];
    return Array.from(view.known, ([series, known]) => ({
      ...{ key, series, view, known, successor },
      first: view.emitted.find((out) => out.series === series),
      aheadMs: successor.clockOffsetMs - previous.clockOffsetMs,
      intervalMs: intervals.get(series) ?? 0,
    }));
  });
}

/** S3: A seam is 0.5 to 1.5 intervals wide, plus one for each held-back sample. */
function checkWidth(seam: SeriesSeam, world: World, findings: Findings): void {
  const { key, series, known, first, intervalMs, aheadMs } = seam;
  const { last } = known;
  if (last.stale || first === undefined) return;
  const widthMs = first.timestampMs - last.timestampMs;
  const detail = `${sampleText(last)} → ${sampleText(first)}, ${widthMs / 1000} s at an interval of ${intervalMs / 1000} s`;
  if (!isInTime(first, seam.view)) {
    findings.count('series continued after their seam was over');
    return;
  }
  if (widthMs < leastWidthMs(seam, world)) findings.violate('S3', key, `too narrow: ${detail}`);
  if (first.stale || !isSteady(seam, world)) return;
  const label = `${world.scenario}, ${aheadText(aheadMs)}${isCounter(series) ? ', counters' : ''}`;
  findings.widths.push({ label, intervals: widthMs / intervalMs });
  const mostMs = 1.5 * intervalMs + 2 * seam.successor.jitterMs + heldOf(seam) * (intervalMs + seam.successor.jitterMs);
  if (widthMs > mostMs) findings.violate('S3', key, `too wide: ${detail}`);
}

/**
 * Returns half the true interval, less jitter. After a pause the seam may have seen only off-schedule scrapes, so the
 * observed interval is used.
 */
function leastWidthMs({ known, intervalMs }: SeriesSeam, { scenario }: World): number {
  const isOnGrid = known.intervalMs !== undefined && scenario !== 'pause' && scenario !== 'mixed';
  return isOnGrid ? intervalMs / 2 - 10 : (known.intervalMs ?? 0) / 2;
}

/** Checks whether a sample reached the log while the seam was open. */
function isInTime({ sourceOffset }: EmittedSample, { candidates, seamEndOffset }: TermView): boolean {
  return sourceOffset <= seamEndOffset && candidates.some(({ entry }) => entry.offset === sourceOffset);
}

function aheadText(aheadMs: number): string {
  if (aheadMs <= 0) return aheadMs === 0 ? 'level' : 'behind';
  const most = [5, 10, 20].find((seconds) => aheadMs <= seconds * 1000);
  return most === undefined ? 'more than 20 s ahead' : `up to ${most} s ahead`;
}

/** Counts the distinct samples of a counter that were held back. */
function heldOf({ series, view, known, first }: SeriesSeam, untilMs = first?.timestampMs ?? -Infinity): number {
  if (!isCounter(series)) return 0;
  const fromMs = known.last.timestampMs + (known.intervalMs ?? 0) / 2;
  const held = view.candidates.filter(
    ({ sample }) =>
      sample.series === series &&
      sample.timestampMs >= fromMs &&
      sample.timestampMs < untilMs &&
      sample.value < known.last.value,
  );
  return new Set(held.map(({ sample }) => sample.timestampMs)).size;
}

/** Checks whether the successor scraped and delivered the series without interruption around the seam. */
function isSteady({ series, known, first, successor, intervalMs, view }: SeriesSeam, world: World): boolean {
  if (series.startsWith('visitor') || series.startsWith('sensor')) return false;
  const fromMs = known.last.timestampMs - successor.clockOffsetMs - 2 * intervalMs;
  const untilMs = (first?.timestampMs ?? Infinity) - successor.clockOffsetMs + intervalMs;
  if (fromMs < successor.startsAtMs || untilMs > world.durationMs) return false;
  const target = series.slice(series.indexOf('{') + 1, -1);
  const stops = [
    ...faultsOf(successor, 'crash'),
    ...faultsOf(successor, 'pause'),
    ...faultsOf(successor, 'lost-target').filter((fault) => fault.target === target),
  ];
  // A crash also loses earlier samples that were still queued.
  if (stops.some((stop) => stop.fromMs - 60_000 < untilMs && stop.untilMs > fromMs)) return false;
  return view.candidates.some(({ sample }) => sample.series === series && sample.timestampMs > known.last.timestampMs);
}

/** S5: A counter falls only if the successor's own fell, or after it was held back for two samples and 30 s. */
function checkCounter(seam: SeriesSeam, findings: Findings): void {
  const { key, series, known, first } = seam;
  const { last } = known;
  if (!isCounter(series) || first === undefined || last.stale || first.stale) return;
  findings.count('counters at seams');
  if (first.value >= last.value) return;
  const held = heldOf(seam);
  const ahead = `${seam.aheadMs / 1000} s ahead, every ${seam.intervalMs / 1000} s`;
  if (hasFallen(seam, first)) findings.count('counters that fell at seams with the successor’s own');
  else if (held >= 2 && first.timestampMs >= last.timestampMs + HOLD_MS) {
    findings.count(`counters that fell after half a minute, ${ahead}`);
  } else {
    const values = `${sampleText(last)} = ${last.value} → ${sampleText(first)} = ${first.value}`;
    findings.violate('S5', key, `a counter falls: ${values}, ${ahead}, ${held} held back`);
  }
}

/** Checks whether the successor's own counter fell at this sample or since the previous replica stopped. */
function hasFallen({ series, view }: SeriesSeam, first: EmittedSample): boolean {
  const own = view.candidates.filter(({ sample }) => sample.series === series && !sample.stale);
  own.sort((x, y) => x.sample.timestampMs - y.sample.timestampMs);
  const goneAtMs = view.term.previous?.seenAtMs ?? 0;
  return own.some(({ entry, sample }, i) => {
    const before = own[i - 1];
    if (before === undefined || sample.timestampMs > first.timestampMs || before.sample.value <= sample.value)
      return false;
    return sample.timestampMs === first.timestampMs || entry.atMs > goneAtMs;
  });
}

/** S6: A series that the successor lacks gets a stale marker. */
function checkEnd(seam: SeriesSeam, findings: Findings): void {
  const { key, series, known, first, view } = seam;
  if (known.last.stale || first !== undefined) return;
  // The successor does have a counter that is still held back, which a slow scrape allows for two samples.
  if ([1, 2].includes(heldOf(seam, Infinity))) return;
  if (isOrphanAt(view, known, lastMarkerOffset(view)))
    findings.violate('S6', key, `${series} has no end, its last sample is ${sampleText(known.last)}`);
}
