import { named, type KeyRun } from './check-samples.ts';
import { type Findings } from './findings.ts';
import { type Out } from './output.ts';
import { type Sample } from './prometheus.ts';
import { type ReignView } from './seam-view.ts';

/**
 * O1, O2, O4: The elected replica's out-of-order samples are emitted once and marked, but only if the cluster allows
 * them. Samples at a seam or in another epoch's time are exempt.
 *
 * @param all the whole output, including out-of-order samples
 */
export function checkOutOfOrder(
  { key, cluster, entries, views }: KeyRun,
  all: readonly Out[],
  findings: Findings,
): void {
  const takes = cluster.takesOutOfOrder === true;
  const seen = new Set<string>();
  const ends = new Map<string, number>();
  for (const out of all) {
    const at = named(out);
    if (seen.has(at)) findings.violate('O1', key, `${at} comes out twice`);
    seen.add(at);
    if (out.stale) ends.set(out.series, Math.max(out.stampMs, ends.get(out.series) ?? -Infinity));
    if (!out.outOfOrder) continue;
    findings.count('samples passed on out of order');
    const trouble = takes
      ? troubleOf(out, entries, ends.get(out.series))
      : 'goes on out of order, and its tenant does not take it';
    if (trouble !== undefined) findings.violate('O4', key, `${at} ${trouble}`);
  }
  if (takes) for (const view of views) checkTaken({ key, cluster, entries, view, seen }, findings);
}

/** Returns an error if a sample is wrongly marked as out of order. `endMs` is its series' newest stale marker. */
function troubleOf(out: Out, entries: KeyRun['entries'], endMs = -Infinity): string | undefined {
  const own = entries.find(({ offset }) => offset === out.sourceOffset);
  const isLate = own?.samples.some((sample) => isSame(sample, out) && sample.late === true) === true;
  // A seam may end a series that the successor delivers late, and the late samples are then older than the marker.
  return isLate || out.stampMs <= endMs || isHeldUp(out, entries) ? undefined : 'is said to be out of order';
}

/**
 * Checks whether a sample's first delivery was overtaken by newer ones, as when a delayed request outlives its sender.
 */
function isHeldUp(out: Out, entries: KeyRun['entries']): boolean {
  const own = entries.find(({ offset }) => offset === out.sourceOffset);
  const before = entries.filter(({ offset, replica }) => offset < out.sourceOffset && replica === own?.replica);
  const sent = before.flatMap(({ samples }) => samples.filter(({ series }) => series === out.series));
  return sent.some(({ stampMs }) => stampMs > out.stampMs) && !sent.some((sample) => isSame(sample, out));
}

function isSame(sample: Pick<Sample, 'series' | 'stampMs'>, other: Pick<Sample, 'series' | 'stampMs'>): boolean {
  return sample.series === other.series && sample.stampMs === other.stampMs;
}

interface Taken extends Pick<KeyRun, 'key' | 'cluster' | 'entries'> {
  readonly view: ReignView;
  readonly seen: ReadonlySet<string>;
}

/** Checks that out-of-order samples are emitted once they are past the seam and past the output of earlier epochs. */
function checkTaken({ key, entries, view, seen }: Taken, findings: Findings): void {
  const { reign, seamEndOffset } = view;
  for (const { replica, offset, samples } of entries) {
    const isBehind = offset > Math.max(reign.offset, seamEndOffset) && offset < reign.untilOffset;
    if (!isBehind || replica.name !== reign.replica) continue;
    for (const sample of samples) {
      if (!isOfItsTime(sample, view) || seen.has(named(sample))) continue;
      findings.violate('O4', key, `${named(sample)} of record ${offset} is out of order, and lost`);
    }
  }
}

/** Checks whether a sample is out of order within this term's own output. */
function isOfItsTime({ series, stampMs, late }: Sample, { before, outs }: ReignView): boolean {
  if (late !== true || stampMs <= (before.get(series)?.stampMs ?? -Infinity)) return false;
  // A sample that precedes the series' first emitted sample does not count.
  const first = outs.find((out) => out.series === series);
  return first !== undefined && stampMs > first.stampMs;
}
