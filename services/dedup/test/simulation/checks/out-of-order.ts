import type { KeyRun, TermView } from '../model/term-view.ts';
import type { EmittedSample } from '../output.ts';
import { type Sample, sampleText } from '../world/prometheus.ts';
import type { Findings } from './findings.ts';

/**
 * O1, O2, O4: The elected replica's out-of-order samples are emitted once and marked, but only if the cluster allows
 * them. Samples at a seam or in another epoch's time are exempt.
 *
 * @param all the whole output, including out-of-order samples
 */
export function checkOutOfOrder(
  { key, cluster, entries, views }: KeyRun,
  all: readonly EmittedSample[],
  findings: Findings,
): void {
  const allows = cluster.allowsOutOfOrder === true;
  const seen = new Set<string>();
  const ends = new Map<string, number>();
  for (const out of all) {
    const at = sampleText(out);
    if (seen.has(at)) findings.violate('O1', key, `${at} comes out twice`);
    seen.add(at);
    if (out.stale) ends.set(out.series, Math.max(out.timestampMs, ends.get(out.series) ?? -Infinity));
    if (!out.outOfOrder) continue;
    findings.count('samples passed on out of order');
    const problem = allows
      ? problemWith(out, entries, ends.get(out.series))
      : 'goes on out of order, and its tenant does not take it';
    if (problem !== undefined) findings.violate('O4', key, `${at} ${problem}`);
  }
  if (allows) for (const view of views) checkEmitted(key, entries, view, seen, findings);
}

/** Returns an error if a sample is wrongly marked as out of order. `endMs` is its series' newest stale marker. */
function problemWith(out: EmittedSample, entries: KeyRun['entries'], endMs = -Infinity): string | undefined {
  const own = entries.find(({ offset }) => offset === out.sourceOffset);
  const isLate = own?.samples.some((sample) => isSame(sample, out) && sample.late === true) === true;
  // A seam may end a series that the successor delivers late, and the late samples are then older than the marker.
  return isLate || out.timestampMs <= endMs || wasOvertaken(out, entries) ? undefined : 'is said to be out of order';
}

/**
 * Checks whether a sample's first delivery was overtaken by newer ones, as when a delayed request outlives its sender.
 */
function wasOvertaken(out: EmittedSample, entries: KeyRun['entries']): boolean {
  const own = entries.find(({ offset }) => offset === out.sourceOffset);
  const before = entries.filter(({ offset, replica }) => offset < out.sourceOffset && replica === own?.replica);
  const sent = before.flatMap(({ samples }) => samples.filter(({ series }) => series === out.series));
  return sent.some(({ timestampMs }) => timestampMs > out.timestampMs) && !sent.some((sample) => isSame(sample, out));
}

function isSame(
  sample: Pick<Sample, 'series' | 'timestampMs'>,
  other: Pick<Sample, 'series' | 'timestampMs'>,
): boolean {
  return sample.series === other.series && sample.timestampMs === other.timestampMs;
}

/** Checks that out-of-order samples are emitted once they are past the seam and past the output of earlier epochs. */
function checkEmitted(
  key: string,
  entries: KeyRun['entries'],
  view: TermView,
  seen: ReadonlySet<string>,
  findings: Findings,
): void {
  const { term, seamEndOffset } = view;
  for (const { replica, offset, samples } of entries) {
    const isAfterSeam = offset > Math.max(term.offset, seamEndOffset) && offset < term.untilOffset;
    if (!isAfterSeam || replica.name !== term.replica) continue;
    for (const sample of samples) {
      if (!isOutOfOrderInTerm(sample, view) || seen.has(sampleText(sample))) continue;
      findings.violate('O4', key, `${sampleText(sample)} of record ${offset} is out of order, and lost`);
    }
  }
}

/** Checks whether a sample is out of order within this term's own output. */
function isOutOfOrderInTerm({ series, timestampMs, late }: Sample, { before, emitted }: TermView): boolean {
  if (late !== true || timestampMs <= (before.get(series)?.timestampMs ?? -Infinity)) return false;
  // A sample that precedes the series' first emitted sample does not count.
  const first = emitted.find((out) => out.series === series);
  return first !== undefined && timestampMs > first.timestampMs;
}
