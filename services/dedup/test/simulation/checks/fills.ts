import { SETTINGS } from '../../support/pipeline.ts';
import { type Candidate, GRACE_MS, HOLD_MS, type KeyRun, SKEW_MS, type TermView } from '../model/term-view.ts';
import type { EmittedSample } from '../output.ts';
import { type Sample, sampleText } from '../world/prometheus.ts';
import { type Entry, reportsOf } from '../world/records.ts';
import { type Cluster, faultsOf, isCounter, type Replica, type World } from '../world/world.ts';
import type { Findings } from './findings.ts';

/** A target counts as down for at most two 60 s intervals plus the skew after a report. */
const DOWN_MS = 130_000;

const FAILOVER_MS = SETTINGS.elections.failoverTimeoutMs;

function targetOf(series: string): string {
  return series.slice(series.indexOf('{') + 1, -1);
}

function intervalOf({ targets }: Cluster, series: string): number {
  return targets.find(({ name }) => name === targetOf(series))?.intervalMs ?? Infinity;
}

/** One term of a cluster that has exactly two replicas. */
interface FillView {
  readonly run: KeyRun;
  readonly world: World;
  readonly view: TermView;
  readonly elected: Replica;
  readonly standby: Replica;
  readonly findings: Findings;
}

/** D2, D3, D5: Every gap that can be filled is filled. */
export function checkFills(run: KeyRun, world: World, findings: Findings): void {
  for (const view of run.views) {
    checkFilledSources(run, view, findings);
    const { replicas } = run.cluster;
    const elected = replicas.find(({ name }) => name === view.term.replica);
    const standby = replicas.find(({ name }) => name !== view.term.replica);
    if (elected === undefined || standby === undefined || replicas.length > 2) continue;
    const fills: FillView = { run, world, view, elected, standby, findings };
    for (const [series, emitted] of bySeries(view.emitted)) {
      checkGaps(fills, series, emitted);
      checkMarkers(fills, emitted);
    }
    checkHeld(fills);
  }
}

function bySeries(emitted: readonly EmittedSample[]): ReadonlyMap<string, readonly EmittedSample[]> {
  const found = new Map<string, EmittedSample[]>();
  for (const out of emitted) found.set(out.series, [...(found.get(out.series) ?? []), out]);
  return found;
}

/** Checks that a fill emits only stale markers and samples that were really sent, and never `up`. */
function checkFilledSources({ key, entries }: KeyRun, view: TermView, findings: Findings): void {
  const byOffset = new Map(entries.map((entry) => [entry.offset, entry]));
  for (const out of view.emitted) {
    if (out.fill === undefined) continue;
    const entry = byOffset.get(out.sourceOffset);
    const isSent = entry?.samples.some(
      ({ series, timestampMs, stale, value }) =>
        series === out.series &&
        timestampMs === out.timestampMs &&
        stale === out.stale &&
        (stale || value === out.value),
    );
    const isOther = entry?.replica.name !== view.term.replica;
    if (out.stale) findings.count('ends written by fills');
    else findings.count(isOther ? 'samples filled' : 'samples of the elected replica that waited for a fill');
    const isGood = out.series.startsWith('up{') ? false : out.stale || isSent === true;
    if (!isGood) findings.violate('D1', key, `${sampleText(out)} of record ${out.sourceOffset} fills nothing`);
  }
}

/** D2: A gap is filled if the standby delivered a suitable sample in time. */
function checkGaps(fills: FillView, series: string, emitted: readonly EmittedSample[]): void {
  // Only gauges are checked, because a counter may be held back when clocks differ.
  if (!series.startsWith('temperature')) return;
  for (const [i, after] of emitted.entries()) {
    const before = emitted[i - 1];
    if (before !== undefined && !before.stale && !after.stale) checkGap(fills, series, { before, after });
  }
}

function checkGap(fills: FillView, series: string, gap: Gap): void {
  const { run, findings, view } = fills;
  const { before, after } = gap;
  const isAtFill = before.fill !== undefined || after.fill !== undefined;
  if (isAtFill) checkNarrow(fills, series, gap);
  const widthMs = after.timestampMs - before.timestampMs;
  if (widthMs <= 1.5 * intervalOf(run.cluster, series) + slackOf(fills)) return;
  if (!isAtFill && !isFillable(fills, series, gap)) return;
  const fitting = fittingSample(fills, series, gap);
  if (fitting !== undefined && fitting.entry.offset > view.seamEndOffset) {
    const where = `${sampleText(fitting.sample)} of record ${fitting.entry.offset}`;
    findings.violate('D2', run.key, `${sampleText(before)} → ${sampleText(after)} is not filled with ${where}`);
  } else if (isAtFill) findings.count('gaps at fills beyond 1.5 intervals: nobody had a sample in time');
}

/** Returns the combined scrape jitter of both replicas, ms. */
function slackOf({ elected, standby }: FillView): number {
  return elected.jitterMs + standby.jitterMs;
}

function checkNarrow(fills: FillView, series: string, { before, after }: Gap): void {
  const { run, findings } = fills;
  const intervalMs = intervalOf(run.cluster, series);
  const widthMs = after.timestampMs - before.timestampMs;
  const halves = Math.ceil((widthMs - slackOf(fills)) / (intervalMs / 2));
  findings.count(`gaps at fills, up to ${halves / 2} intervals`);
  // A paused replica scrapes off schedule when it resumes, so two of its own samples may be arbitrarily close.
  const isSameReplica = (before.fill === undefined) === (after.fill === undefined);
  if (isSameReplica || widthMs >= intervalMs / 2 - slackOf(fills)) return;
  if (isLate(run, after)) findings.count('samples behind a fill, nearer than half an interval: their shard was late');
  else if (!isIntervalKnown(run, series, after))
    findings.count('samples behind a fill, nearer than half an interval: nobody had shown it');
  else if (widthMs >= shortestDistanceMs(run, series, after) / 2)
    findings.count('samples behind a fill, nearer than half an interval: a replica had shown a shorter one');
  else findings.violate('D2', run.key, `too narrow: ${sampleText(before)} → ${sampleText(after)}`);
}

/**
 * Returns the shortest time between two samples of a series from one replica, which SPEC.md calls Δ. If a replica
 * scrapes off schedule, this is shorter than the configured interval.
 */
function shortestDistanceMs({ entries }: KeyRun, series: string, { sourceOffset }: EmittedSample): number {
  const newestMs = new Map<string, number>();
  let shortestMs = Infinity;
  for (const { replica, samples, offset } of entries) {
    if (offset >= sourceOffset) break;
    for (const { timestampMs } of samples.filter((each) => each.series === series && !each.stale)) {
      const distanceMs = timestampMs - (newestMs.get(replica.name) ?? -Infinity);
      if (distanceMs <= 0) continue;
      shortestMs = Math.min(shortestMs, distanceMs);
      newestMs.set(replica.name, timestampMs);
    }
  }
  return shortestMs;
}

/** Checks whether a replica had already sent two samples of the series, which dedup needs to learn the interval. */
function isIntervalKnown({ entries }: KeyRun, series: string, { sourceOffset }: EmittedSample): boolean {
  const sent = new Map<string, number>();
  for (const { replica, samples, offset } of entries) {
    if (offset >= sourceOffset) break;
    const own = samples.filter((each) => each.series === series).length;
    sent.set(replica.name, (sent.get(replica.name) ?? 0) + own);
  }
  return [...sent.values()].some((count) => count > 1);
}

/**
 * Checks whether a sample was delayed beyond the skew. Another shard of the queue may have closed the fill by then.
 */
function isLate({ entries }: KeyRun, { series, sourceOffset }: EmittedSample): boolean {
  const entry = entries.find(({ offset }) => offset === sourceOffset);
  if (entry === undefined) return false;
  return entry.samples.some((each) => each.series === series && entry.atMs - each.realMs > SKEW_MS);
}

interface Gap {
  readonly before: EmittedSample;
  readonly after: EmittedSample;
}

/** Finds a sample of either replica that would have narrowed the gap and arrived in time. */
function fittingSample(
  fills: FillView,
  series: string,
  gap: Gap,
): { readonly sample: Sample; readonly entry: Entry } | undefined {
  const { before, after } = gap;
  const halfMs = intervalOf(fills.run.cluster, series) / 2;
  for (const entry of entriesInTime(fills, gap)) {
    const { jitterMs } = entry.replica;
    const sample = entry.samples.find(
      (each) =>
        each.series === series &&
        !each.stale &&
        each.timestampMs >= before.timestampMs + halfMs + jitterMs &&
        each.timestampMs <= after.timestampMs - halfMs - jitterMs,
    );
    if (sample !== undefined) return { sample, entry };
  }
  return undefined;
}

/** Returns the records before the one that ends the gap. If that one had to wait, the standby gets one more skew. */
function entriesInTime({ run, standby, elected }: FillView, { before, after }: Gap): readonly Entry[] {
  const closing = run.entries.find(({ offset }) => offset === after.sourceOffset);
  const waits = closing?.replica === elected && before.fill !== undefined;
  return run.entries.filter(({ replica, offset, atMs }) => {
    if (offset < after.sourceOffset) return replica === elected || replica === standby;
    return waits && replica === standby && atMs < closing.atMs + SKEW_MS;
  });
}

/** Checks whether the target was down for the elected replica alone, and dedup could know that in time. */
function isFillable(fills: FillView, series: string, { before, after }: Gap): boolean {
  const { run, elected, standby, view } = fills;
  const isReport = ({ series: up }: Sample): boolean => up === `up{${targetOf(series)}}`;
  const reports = run.entries.filter((entry) => reportsOf(entry).some(isReport));
  const ofElected = reports.find(
    (entry) =>
      entry.replica === elected &&
      entry.offset < after.sourceOffset &&
      // Records that waited for a shard's first barrier are not filled.
      entry.offset >= view.term.offset &&
      entry.offset > view.seamEndOffset &&
      reportsOf(entry).some(
        (sample) =>
          isReport(sample) && sample.timestampMs > before.timestampMs && sample.timestampMs < after.timestampMs,
      ),
  );
  if (ofElected === undefined || !isSeen(fills, ofElected.atMs)) return false;
  const ofStandby = reports.some(
    (entry) =>
      entry.replica === standby &&
      reportsOf(entry).some(
        (sample) =>
          isReport(sample) &&
          sample.timestampMs > before.timestampMs - DOWN_MS &&
          sample.timestampMs < after.timestampMs + DOWN_MS,
      ),
  );
  // Without a stale marker at or after the report, dedup learns only later that the series is absent.
  const hasMarker = run.entries.some(
    ({ replica, offset, samples }) =>
      replica === elected &&
      offset >= ofElected.offset &&
      offset < after.sourceOffset &&
      samples.some((sample) => sample.series === series && sample.stale && sample.timestampMs > before.timestampMs),
  );
  return !ofStandby && hasMarker && isWithinBudget(fills);
}

/** Checks whether the standby was healthy and recently seen. Records from before a vacancy do not count. */
function isSeen({ run, standby, view: { term } }: FillView, atMs: number): boolean {
  const faults = [...faultsOf(standby, 'pause'), ...faultsOf(standby, 'cut'), ...faultsOf(standby, 'crash')];
  if (faults.some(({ fromMs, untilMs }) => fromMs < atMs + DOWN_MS && untilMs > atMs - DOWN_MS)) return false;
  const from = term.previous === undefined ? term.offset : 0;
  const seen = run.entries.filter(({ replica, offset }) => replica === standby && offset >= from);
  return seen.some((entry) => entry.atMs <= atMs && entry.atMs > atMs - 100_000);
}

/** Checks whether so few targets are lost that the look-back budget cannot run out. */
function isWithinBudget({ elected, run }: FillView): boolean {
  return faultsOf(elected, 'lost-target').length <= 4 && run.cluster.targets.length <= 3;
}

/** D3: A stale marker that arrives with its target's report is not emitted while the standby has the series. */
function checkMarkers(fills: FillView, emitted: readonly EmittedSample[]): void {
  for (const [i, out] of emitted.entries()) {
    const before = emitted[i - 1];
    if (!out.stale || out.fill !== undefined || before === undefined || before.stale) continue;
    if (!isReportedWith(fills, out) || !standbyContinues(fills, out)) continue;
    const gap = { before, after: { ...out, sourceOffset: Infinity, timestampMs: out.timestampMs + 1 } };
    if (!isFillable(fills, out.series, gap)) continue;
    fills.findings.violate('D3', fills.run.key, `${sampleText(out)} ends a series that the standby has`);
  }
}

/** Checks whether a marker's record also reports its target down, outside any seam. */
function isReportedWith({ run, elected, view }: FillView, { series, sourceOffset }: EmittedSample): boolean {
  const entry = run.entries.find(({ offset }) => offset === sourceOffset);
  if (entry?.replica !== elected || entry.offset <= view.seamEndOffset || view.term.epoch === 0) return false;
  const up = `up{${targetOf(series)}}`;
  return reportsOf(entry).some(({ series: reported }) => reported === up);
}

/** Checks whether the standby has a sample of the series within the next 1.5 intervals. */
function standbyContinues({ run, standby }: FillView, { series, timestampMs }: EmittedSample): boolean {
  const untilMs = timestampMs + 1.5 * intervalOf(run.cluster, series);
  const isNext = (sample: Sample): boolean =>
    sample.series === series && !sample.stale && sample.timestampMs > timestampMs && sample.timestampMs < untilMs;
  return run.entries.some(({ replica, samples }) => replica === standby && samples.some(isNext));
}

/** D5: A held marker is eventually emitted or superseded. */
function checkHeld({ run, world, view, standby, findings }: FillView): void {
  const standbyLastMs = Math.max(...run.entries.filter(({ replica }) => replica === standby).map(({ atMs }) => atMs));
  for (const { sample, entry } of view.candidates) {
    const { series, stale, timestampMs } = sample;
    if (!stale || entry.offset < view.term.offset || view.term.epoch === 0) continue;
    const intervalMs = intervalOf(run.cluster, series);
    const dueMs = entry.atMs + 2 * intervalMs + GRACE_MS + 60_000;
    if (dueMs > Math.min(world.durationMs, standbyLastMs, view.term.untilOffset === Infinity ? Infinity : 0)) continue;
    const before = view.emitted.findLast(
      (out) => out.series === series && out.timestampMs < timestampMs - intervalMs / 2,
    );
    const isFollowed = run.emitted.some(
      (out) => out.series === series && out.timestampMs > timestampMs - intervalMs / 2,
    );
    if (before === undefined || before.stale || isFollowed) continue;
    findings.violate('D5', run.key, `${sampleText(sample)} was held for ever`);
  }
}

/** Returns the fill rule that explains why a sample of the elected replica was not emitted, if there is one. */
export function verdictOfFill({ sample, entry }: Candidate, view: TermView): string | undefined {
  const { emitted } = view;
  const { series, timestampMs, stale } = sample;
  const own = emitted.filter((out) => out.series === series);
  const filled = own.filter((out) => out.fill !== undefined);
  const after = own.find((out) => out.timestampMs > timestampMs);
  if (filled.length === 0) return verdictUnfilled({ sample, entry }, view, own);
  if (stale) return 'a marker of a series that is filled';
  if (after === undefined && isAtEndOfLog(entry, view)) return 'waits for a fill';
  const last = filled.findLast((out) => out.timestampMs < timestampMs);
  if (last === undefined) return 'older than what was filled';
  return verdictAfterFill({ sample, entry }, last, after);
}

/** Handles a series that has no filled samples. */
function verdictUnfilled(candidate: Candidate, view: TermView, own: readonly EmittedSample[]): string | undefined {
  const { series, timestampMs, stale } = candidate.sample;
  const after = own.find((out) => out.timestampMs > timestampMs);
  if (!stale) return after === undefined && returns(view, candidate, own.at(-1)) ? 'waits for a fill' : undefined;
  if (series.startsWith('up{')) return undefined;
  // The marker was still held at an election or at the end of the log, or else the series came back (D5).
  return after === undefined ? 'a marker that is held' : 'a marker that came to nothing';
}

/** Checks whether a series with a held marker returns just as the log ends (D10). */
function returns(
  view: TermView,
  { sample: { series, timestampMs }, entry }: Candidate,
  last: EmittedSample | undefined,
): boolean {
  const isEnd = ({ sample }: Candidate): boolean =>
    sample.series === series &&
    sample.stale &&
    sample.timestampMs < timestampMs &&
    sample.timestampMs > (last?.timestampMs ?? -Infinity);
  return isAtEndOfLog(entry, view) && view.candidates.some(isEnd);
}

/** Checks whether a record's samples may still be waiting, because no timeout, election or vacancy has followed. */
function isAtEndOfLog({ atMs }: Entry, { term, lastOfFillMs }: TermView): boolean {
  return term.untilOffset === Infinity && term.endsVacant !== true && lastOfFillMs < atMs + SKEW_MS;
}

/** Handles a sample that is newer than a filled one. */
function verdictAfterFill(
  { sample, entry }: Candidate,
  last: EmittedSample,
  after: EmittedSample | undefined,
): string | undefined {
  const { series, timestampMs, value } = sample;
  // If no sample follows, the limit is half an interval.
  const halfMs = intervalOf(entry.cluster, series) / 2 + 2 * entry.replica.jitterMs;
  const nearMs = after === undefined ? halfMs : after.timestampMs - timestampMs;
  if (timestampMs - last.timestampMs <= Math.max(1000, nearMs)) return 'too near to what was filled';
  if (after?.fill !== undefined) return 'older than what was filled';
  const seemsToFall = isCounter(series) && value < last.value;
  return seemsToFall && timestampMs < last.timestampMs + HOLD_MS + 4 * FAILOVER_MS ? 'held back' : undefined;
}
