import { verdictOfFill } from './check-fills.ts';
import { type Findings } from './findings.ts';
import { labelText, type Out } from './output.ts';
import { type Sample } from './prometheus.ts';
import { labelsOf, type Entry } from './records.ts';
import { heldFromOffset } from './spread/doubts.ts';
import {
  markerDistanceMs,
  showsEnd,
  SKEW_MS,
  HOLD_MS,
  PATIENCE_MS,
  type Candidate,
  type ReignView,
} from './seam-view.ts';
import { type Cluster } from './world.ts';

/** The input and output of one record key. */
export interface KeyRun {
  readonly key: string;
  readonly cluster: Cluster;
  readonly entries: readonly Entry[];
  readonly outs: readonly Out[];
  readonly views: readonly ReignView[];
}

export function named({ series, stampMs }: Pick<Sample, 'series' | 'stampMs'>): string {
  return `${series}@${stampMs / 1000}`;
}

/** S1: Timestamps ascend strictly per series, epochs never decrease, and only the replica label is removed. */
export function checkOrder(run: KeyRun, findings: Findings): void {
  const { key, cluster, outs } = run;
  const last = new Map<string, Out>();
  let epoch = 0;
  for (const out of outs) {
    const before = last.get(out.series);
    if (before !== undefined && before.stampMs >= out.stampMs) {
      findings.violate('S1', key, `${named(out)} of epoch ${out.epoch} comes after ${named(before)}`);
    }
    if (out.epoch < epoch)
      findings.violate('S1', key, `${named(out)} of epoch ${out.epoch} comes after epoch ${epoch}`);
    if (out.labels !== labelText(labelsOf(cluster, out.series))) {
      findings.violate('S1', key, `${named(out)} has the labels ${out.labels}`);
    }
    checkSecondEnd(run, { before, out }, findings);
    epoch = Math.max(epoch, out.epoch);
    last.set(out.series, out);
  }
}

/** S6: A series ends only once. After a vacancy it may end again, because no seam knows of the first marker. */
function checkSecondEnd(
  { key, views }: KeyRun,
  { before, out }: { readonly before: Out | undefined; readonly out: Out },
  findings: Findings,
): void {
  if (!out.stale || before?.stale !== true) return;
  const view = views.find(({ reign }) => reign.epoch === out.epoch);
  const isBehindVacancy = before.epoch !== out.epoch && view !== undefined && view.reign.forerunner === undefined;
  if (!isBehindVacancy) findings.violate('S6', key, `${named(out)} ends what has ended`);
}

/** Checks that each emitted sample is in the elected replica's record that it names, or is an orphan's marker. */
export function checkSources({ key, entries, views }: KeyRun, findings: Findings): void {
  const byOffset = new Map(entries.map((entry) => [entry.offset, entry]));
  for (const view of views) {
    for (const out of view.outs) {
      if (out.fill !== undefined) continue;
      const entry = byOffset.get(out.sourceOffset);
      const isSent = entry?.samples.some((sample) => isSame(sample, out)) === true;
      const isOwn = entry?.replica.name === view.reign.replica && out.sourceOffset < view.reign.untilOffset;
      if (!isOwn)
        findings.violate('S1', key, `${named(out)} is of record ${out.sourceOffset}, not of epoch ${out.epoch}`);
      else if (!isSent) checkMarker(key, view, out, findings);
    }
  }
}

function isSame(sample: Sample, out: Out): boolean {
  const { series, stampMs, stale, value } = sample;
  return series === out.series && stampMs === out.stampMs && stale === out.stale && (stale || value === out.value);
}

/** Checks that an orphan's marker is one interval after the last sample, and that the successor was well past it. */
function checkMarker(key: string, view: ReignView, out: Out, findings: Findings): void {
  const known = view.known.get(out.series);
  if (!out.stale || known === undefined || known.last.stale) {
    findings.violate('S1', key, `${named(out)} of epoch ${out.epoch} was sent by nobody`);
    return;
  }
  const distanceMs = markerDistanceMs(view, known);
  const dueMs = known.last.stampMs + 2 * distanceMs + PATIENCE_MS;
  const isPast = showsEnd(view, known, out.sourceOffset);
  if (out.stampMs !== known.last.stampMs + distanceMs || !isPast) {
    findings.violate('S6', key, `the marker ${named(out)} is out of place, the series ended ${named(known.last)}`);
  }
  findings.count('orphans marked');
  const isLate = view.candidates.some(
    ({ sample: { series, stampMs, stale } }) =>
      series === out.series && !stale && stampMs >= known.last.stampMs + (known.intervalMs ?? 0) / 2 && stampMs < dueMs,
  );
  if (isLate) findings.count('orphans marked though the successor had them, more than the skew late');
}

/** S2: Every sample of the elected replica is emitted, or a rule explains why it is not. */
export function checkNothingLost({ key, cluster, entries, views }: KeyRun, findings: Findings): void {
  for (const view of views) {
    const account = new Account(view);
    const heldFrom = cluster.shards === undefined ? Infinity : heldFromOffset(view, entries);
    for (const candidate of view.candidates) {
      const judged = account.judge(candidate);
      const verdict = judged === 'lost' && candidate.entry.offset >= heldFrom ? 'waits for an election' : judged;
      findings.count(`accounted: ${verdict}`);
      if (verdict !== 'lost') continue;
      const { entry, sample } = candidate;
      const where = entry.offset < view.reign.offset ? 'read again' : 'live';
      findings.violate(
        'S2',
        key,
        `${named(sample)} of record ${entry.offset} (${entry.replica.name}, ${where}) is lost in epoch ${view.reign.epoch}`,
      );
    }
  }
}

/** Explains what happened to each sample that the elected replica sent in one term. */
class Account {
  readonly #view: ReignView;
  readonly #outs = new Map<string, Out[]>();
  /** The timestamps of held-back samples, by series. Their retries are held back too. */
  readonly #held = new Map<string, Set<number>>();
  /** The counters that have fallen since the previous replica stopped. */
  readonly #fallen = new Set<string>();
  readonly #newest = new Map<string, Sample>();

  constructor(view: ReignView) {
    this.#view = view;
    for (const out of view.outs) this.#outs.set(out.series, [...(this.#outs.get(out.series) ?? []), out]);
  }

  judge(candidate: Candidate): string {
    const { entry, sample } = candidate;
    const { series, stampMs } = sample;
    const outs = this.#outs.get(series) ?? [];
    const before = this.#view.before.get(series);
    const newest = this.#note(sample, entry);
    if (outs.some((out) => out.stampMs === stampMs)) return 'out';
    if (before !== undefined && stampMs <= before.stampMs) return 'before the seam';
    if (outs.some((out) => out.stampMs >= stampMs && out.sourceOffset < entry.offset)) return 'repeat';
    if (sample.stale && this.#hasEnded(sample)) return 'ended before';
    const filled = verdictOfFill(candidate, this.#view);
    if (filled !== undefined) return filled;
    return entry.offset <= this.#view.seamEndOffset ? this.#atSeam(sample, newest) : 'lost';
  }

  /** Records a sample and returns its series' newest sample before it. */
  #note(sample: Sample, { atMs }: Entry): Sample | undefined {
    const { series, stampMs } = sample;
    const newest = this.#newest.get(series);
    if (stampMs <= (newest?.stampMs ?? -Infinity)) return newest;
    this.#newest.set(series, sample);
    const isGone = atMs > (this.#view.reign.forerunner?.heardAtMs ?? 0) + SKEW_MS;
    if (isGone && newest !== undefined && newest.value > sample.value) this.#fallen.add(series);
    return newest;
  }

  #hasEnded({ series, stampMs }: Sample): boolean {
    const outs = this.#outs.get(series) ?? [];
    const last = outs.findLast((out) => out.stampMs < stampMs) ?? this.#view.before.get(series);
    return last?.stale !== false;
  }

  #atSeam(sample: Sample, newest: Sample | undefined): string {
    const { series, stampMs } = sample;
    const known = this.#view.known.get(series);
    if (known === undefined) return stampMs <= this.#view.floorMs ? 'before a beginning' : 'lost';
    const { last, intervalMs = this.#ownStepMs(sample) } = known;
    if (!last.stale && stampMs < last.stampMs + intervalMs / 2) return 'too near';
    return this.#seemsToFall(sample, last, newest) ? 'held back' : 'lost';
  }

  #ownStepMs({ series, stampMs }: Sample): number {
    const before = this.#view.candidates.findLast(({ sample }) => sample.series === series && sample.stampMs < stampMs);
    return Math.min(stampMs - (before?.sample.stampMs ?? stampMs), 60_000);
  }

  #seemsToFall({ series, value, stale, stampMs }: Sample, last: Out, newest: Sample | undefined): boolean {
    if (stale || this.#fallen.has(series) || !isBelow(series, value, last)) return false;
    const held = this.#held.get(series) ?? new Set();
    this.#held.set(series, held);
    if (held.has(stampMs)) return true;
    if (newest !== undefined && newest.value > value) return false;
    if (held.size >= 2 && stampMs >= last.stampMs + HOLD_MS) return false;
    held.add(stampMs);
    return true;
  }
}

function isBelow(series: string, value: number, last: Out): boolean {
  return isCounter(series) && !last.stale && value < last.value;
}

export function isCounter(series: string): boolean {
  return series.includes('_total{');
}
