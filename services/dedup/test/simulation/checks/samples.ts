import {
  type Candidate,
  doubtFromOffset,
  GRACE_MS,
  HOLD_MS,
  isOrphanAt,
  type KeyRun,
  markerDistanceMs,
  SKEW_MS,
  type TermView,
} from '../model/term-view.ts';
import { type EmittedSample, labelText } from '../output.ts';
import { type Sample, sampleText } from '../world/prometheus.ts';
import { type Entry, labelsOf } from '../world/records.ts';
import { type Cluster, isCounter, type World } from '../world/world.ts';
import { verdictOfFill } from './fills.ts';
import type { Findings } from './findings.ts';

/** S1: Timestamps ascend strictly per series, epochs never decrease, and only the replica label is removed. */
export function checkOrder(run: KeyRun, findings: Findings): void {
  const { key, cluster, emitted } = run;
  const last = new Map<string, EmittedSample>();
  let epoch = 0;
  for (const out of emitted) {
    const before = last.get(out.series);
    if (before !== undefined && before.timestampMs >= out.timestampMs) {
      findings.violate('S1', key, `${sampleText(out)} of epoch ${out.epoch} comes after ${sampleText(before)}`);
    }
    if (out.epoch < epoch)
      findings.violate('S1', key, `${sampleText(out)} of epoch ${out.epoch} comes after epoch ${epoch}`);
    if (out.labels !== labelText(labelsOf(cluster, out.series))) {
      findings.violate('S1', key, `${sampleText(out)} has the labels ${out.labels}`);
    }
    checkSecondEnd(run, before, out, findings);
    epoch = Math.max(epoch, out.epoch);
    last.set(out.series, out);
  }
}

/** S6: A series ends only once. After a vacancy it may end again, because no seam knows of the first marker. */
function checkSecondEnd(
  { key, views }: KeyRun,
  before: EmittedSample | undefined,
  out: EmittedSample,
  findings: Findings,
): void {
  if (!out.stale || before?.stale !== true) return;
  const view = views.find(({ term }) => term.epoch === out.epoch);
  const followsVacancy = before.epoch !== out.epoch && view !== undefined && view.term.previous === undefined;
  if (!followsVacancy) findings.violate('S6', key, `${sampleText(out)} ends what has ended`);
}

/** Checks that each emitted sample is in the elected replica's record that it names, or is an orphan's marker. */
export function checkSources({ key, entries, views }: KeyRun, findings: Findings): void {
  const byOffset = new Map(entries.map((entry) => [entry.offset, entry]));
  for (const view of views) {
    for (const out of view.emitted) {
      if (out.fill !== undefined) continue;
      const entry = byOffset.get(out.sourceOffset);
      const isSent = entry?.samples.some((sample) => isSame(sample, out)) === true;
      const isOwn = entry?.replica.name === view.term.replica && out.sourceOffset < view.term.untilOffset;
      if (!isOwn)
        findings.violate('S1', key, `${sampleText(out)} is of record ${out.sourceOffset}, not of epoch ${out.epoch}`);
      else if (!isSent) checkMarker(key, view, out, findings);
    }
  }
}

function isSame(sample: Sample, out: EmittedSample): boolean {
  const { series, timestampMs, stale, value } = sample;
  return (
    series === out.series && timestampMs === out.timestampMs && stale === out.stale && (stale || value === out.value)
  );
}

/** Checks that an orphan's marker is one interval after the last sample, and that the successor was well past it. */
function checkMarker(key: string, view: TermView, out: EmittedSample, findings: Findings): void {
  const known = view.known.get(out.series);
  if (!out.stale || known === undefined || known.last.stale) {
    findings.violate('S1', key, `${sampleText(out)} of epoch ${out.epoch} was sent by nobody`);
    return;
  }
  const distanceMs = markerDistanceMs(view, known);
  const dueMs = known.last.timestampMs + 2 * distanceMs + GRACE_MS;
  const isPast = isOrphanAt(view, known, out.sourceOffset);
  if (out.timestampMs !== known.last.timestampMs + distanceMs || !isPast) {
    findings.violate(
      'S6',
      key,
      `the marker ${sampleText(out)} is out of place, the series ended ${sampleText(known.last)}`,
    );
  }
  findings.count('orphans marked');
  const isLate = view.candidates.some(
    ({ sample: { series, timestampMs, stale } }) =>
      series === out.series &&
      !stale &&
      timestampMs >= known.last.timestampMs + (known.intervalMs ?? 0) / 2 &&
      timestampMs < dueMs,
  );
  if (isLate) findings.count('orphans marked though the successor had them, more than the skew late');
}

/** S2: Every sample of the elected replica is emitted, or a rule explains why it is not. */
export function checkNothingLost({ key, cluster, entries, views }: KeyRun, findings: Findings): void {
  for (const view of views) {
    const account = new Account(view);
    const heldFrom = cluster.shards === undefined ? Infinity : doubtFromOffset(view, entries);
    for (const candidate of view.candidates) {
      const judged = account.judge(candidate);
      const verdict = judged === 'lost' && candidate.entry.offset >= heldFrom ? 'waits for an election' : judged;
      findings.count(`accounted: ${verdict}`);
      if (verdict !== 'lost') continue;
      const { entry, sample } = candidate;
      const where = entry.offset < view.term.offset ? 'read again' : 'live';
      findings.violate(
        'S2',
        key,
        `${sampleText(sample)} of record ${entry.offset} (${entry.replica.name}, ${where}) is lost in epoch ${view.term.epoch}`,
      );
    }
  }
}

/** Explains what happened to each sample that the elected replica sent in one term. */
class Account {
  readonly #view: TermView;
  readonly #emitted = new Map<string, EmittedSample[]>();
  /** The timestamps of held-back samples, by series. Their retries are held back too. */
  readonly #held = new Map<string, Set<number>>();
  /** The counters that have fallen since the previous replica stopped. */
  readonly #fallen = new Set<string>();
  readonly #newest = new Map<string, Sample>();

  constructor(view: TermView) {
    this.#view = view;
    for (const out of view.emitted) this.#emitted.set(out.series, [...(this.#emitted.get(out.series) ?? []), out]);
  }

  judge(candidate: Candidate): string {
    const { entry, sample } = candidate;
    const { series, timestampMs } = sample;
    const emitted = this.#emitted.get(series) ?? [];
    const before = this.#view.before.get(series);
    const newest = this.#note(sample, entry);
    if (emitted.some((out) => out.timestampMs === timestampMs)) return 'out';
    if (before !== undefined && timestampMs <= before.timestampMs) return 'before the seam';
    if (emitted.some((out) => out.timestampMs >= timestampMs && out.sourceOffset < entry.offset)) return 'repeat';
    if (sample.stale && this.#hasEnded(sample)) return 'ended before';
    const filled = verdictOfFill(candidate, this.#view);
    if (filled !== undefined) return filled;
    return entry.offset <= this.#view.seamEndOffset ? this.#atSeam(sample, newest) : 'lost';
  }

  /** Records a sample and returns its series' newest sample before it. */
  #note(sample: Sample, { atMs }: Entry): Sample | undefined {
    const { series, timestampMs } = sample;
    const newest = this.#newest.get(series);
    if (timestampMs <= (newest?.timestampMs ?? -Infinity)) return newest;
    this.#newest.set(series, sample);
    const isGone = atMs > (this.#view.term.previous?.seenAtMs ?? 0) + SKEW_MS;
    if (isGone && newest !== undefined && newest.value > sample.value) this.#fallen.add(series);
    return newest;
  }

  #hasEnded({ series, timestampMs }: Sample): boolean {
    const emitted = this.#emitted.get(series) ?? [];
    const last = emitted.findLast((out) => out.timestampMs < timestampMs) ?? this.#view.before.get(series);
    return last?.stale !== false;
  }

  #atSeam(sample: Sample, newest: Sample | undefined): string {
    const { series, timestampMs } = sample;
    const known = this.#view.known.get(series);
    if (known === undefined) return timestampMs <= this.#view.floorMs ? 'before a beginning' : 'lost';
    const { last, intervalMs = this.#ownStepMs(sample) } = known;
    if (!last.stale && timestampMs < last.timestampMs + intervalMs / 2) return 'too near';
    return this.#seemsToFall(sample, last, newest) ? 'held back' : 'lost';
  }

  #ownStepMs({ series, timestampMs }: Sample): number {
    const before = this.#view.candidates.findLast(
      ({ sample }) => sample.series === series && sample.timestampMs < timestampMs,
    );
    return Math.min(timestampMs - (before?.sample.timestampMs ?? timestampMs), 60_000);
  }

  #seemsToFall(
    { series, value, stale, timestampMs }: Sample,
    last: EmittedSample,
    newest: Sample | undefined,
  ): boolean {
    if (stale || this.#fallen.has(series) || !isBelow(series, value, last)) return false;
    const held = this.#held.get(series) ?? new Set();
    this.#held.set(series, held);
    if (held.has(timestampMs)) return true;
    if (newest !== undefined && newest.value > value) return false;
    if (held.size >= 2 && timestampMs >= last.timestampMs + HOLD_MS) return false;
    held.add(timestampMs);
    return true;
  }
}

function isBelow(series: string, value: number, last: EmittedSample): boolean {
  return isCounter(series) && !last.stale && value < last.value;
}

/** The check skips this much at both ends of a run, where replicas are starting or samples are still in flight. */
const EDGE_MS = 15_000;

/** Checks whether a clock is ever far ahead. Such a cluster's output cannot be fully ordered and has its own check. */
export function hasWrongClock({ replicas }: Cluster): boolean {
  return replicas.some(({ clockOffsetMs, clockJump }) => clockOffsetMs > 60_000 || clockJump !== undefined);
}

/** K1: No sample is emitted twice, and every correctly timestamped scrape has an emitted sample near it. */
export function checkWrongClock(
  { key, cluster, entries, emitted }: Omit<KeyRun, 'views'>,
  { durationMs }: World,
  findings: Findings,
): void {
  checkOrder(
    { key, cluster, entries, views: [], emitted: emitted.filter(({ outOfOrder, stale }) => !outOfOrder && !stale) },
    findings,
  );
  if (new Set(emitted.map(sampleText)).size < emitted.length) findings.violate('O1', key, 'a sample comes out twice');
  const right = entries.flatMap(({ samples }) => samples).filter(({ timestampMs, realMs }) => timestampMs === realMs);
  const names = new Set(right.map(sampleText));
  for (const { name, intervalMs } of cluster.targets) {
    const series = `temperature{${name}}`;
    const timestamps = emitted
      .filter((out) => out.series === series && names.has(sampleText(out)))
      .map(({ timestampMs }) => timestampMs);
    const lost = right
      .filter(
        (sample) =>
          sample.series === series &&
          sample.timestampMs > EDGE_MS + intervalMs &&
          sample.timestampMs < durationMs - EDGE_MS,
      )
      .find(({ timestampMs }) => !timestamps.some((other) => Math.abs(other - timestampMs) <= intervalMs));
    if (lost !== undefined)
      findings.violate('K1', key, `${sampleText(lost)} is stamped right, and nothing near it came out`);
  }
  findings.count('clusters with a clock that is far ahead');
}
