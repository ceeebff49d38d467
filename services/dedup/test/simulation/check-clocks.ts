import { checkOrder, type KeyRun, named } from './check-samples.ts';
import { type Findings } from './findings.ts';
import { type Cluster, type World } from './world.ts';

/** The check skips this much at both ends of a run, where replicas are starting or samples are still in flight. */
const EDGE_MS = 15_000;

/** Checks whether a clock is ever far ahead. Such a cluster's output cannot be fully ordered and has its own check. */
export function hasWrongClock({ replicas }: Cluster): boolean {
  return replicas.some(({ clockOffsetMs, clockJump }) => clockOffsetMs > 60_000 || clockJump !== undefined);
}

/** K1: No sample is emitted twice, and every correctly timestamped scrape has an emitted sample near it. */
export function checkWrongClock(
  { key, cluster, entries, outs }: Omit<KeyRun, 'views'>,
  { durationMs }: World,
  findings: Findings,
): void {
  checkOrder(
    { key, cluster, entries, views: [], outs: outs.filter(({ outOfOrder, stale }) => !outOfOrder && !stale) },
    findings,
  );
  if (new Set(outs.map(named)).size < outs.length) findings.violate('O1', key, 'a sample comes out twice');
  const right = entries.flatMap(({ samples }) => samples).filter(({ stampMs, realMs }) => stampMs === realMs);
  const names = new Set(right.map(named));
  for (const { name, intervalMs } of cluster.targets) {
    const series = `temperature{${name}}`;
    const stamps = outs.filter((out) => out.series === series && names.has(named(out))).map(({ stampMs }) => stampMs);
    const lost = right
      .filter(
        (sample) =>
          sample.series === series && sample.stampMs > EDGE_MS + intervalMs && sample.stampMs < durationMs - EDGE_MS,
      )
      .find(({ stampMs }) => !stamps.some((other) => Math.abs(other - stampMs) <= intervalMs));
    if (lost !== undefined)
      findings.violate('K1', key, `${named(lost)} is stamped right, and nothing near it came out`);
  }
  findings.count('clusters with a clock that is far ahead');
}
