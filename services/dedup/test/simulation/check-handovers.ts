import { type Election } from '@tandem/records';

import { type ElectionRun } from './check-elections.ts';
import { type Findings } from './findings.ts';
import { keyTextOf, type Output } from './output.ts';
import { keyOf } from './records.ts';
import { isBeside, type Reign, type Successions } from './reigns.ts';
import { faultsOf, type Cluster, type Replica, type World } from './world.ts';

/** A replica whose samples are this far behind or ahead trails by the margin (E22). */
const BAD_MS = 60_000;
/** A handover may take four evaluations, a window at each end, and the time to the successor's next record. */
const NOTICED_AFTER_MS = 120_000;

/** Density is known after this long, when the decayed sum of advances reaches six minutes. */
const PARTIAL_AFTER_MS = 570_000;

/** Collects the service's elections for all clusters that are elected in the same topic and partition. */
export function successionsBeside(cluster: Cluster, world: World, { elections }: Output): Successions {
  const beside = world.clusters.filter((each) => each.partition === cluster.partition && isBeside(each, cluster));
  const all = beside.flatMap((each) => elections.get(keyTextOf(keyOf(each))) ?? []);
  const offsetsOf = (wanted: Election['reason']): ReadonlySet<number> =>
    new Set(all.filter(({ reason }) => reason === wanted).map(({ sourceOffset }) => sourceOffset));
  return { handovers: offsetsOf('score'), failovers: offsetsOf('failover') };
}

/** E22, E24: Only replicas that stay unhealthy are replaced, and at most one within the cool-down. */
export function checkHandovers(run: ElectionRun, world: World, findings: Findings): void {
  const { key, cluster, reigns } = run;
  const handovers = reigns.filter(({ reason }) => reason === 'score');
  if (handovers.length > 1) findings.violate('E24', key, `${handovers.length} handovers within the cool-down`);
  for (const { epoch, forerunner } of handovers) {
    const before = cluster.replicas.find(({ name }) => name === forerunner?.replica);
    if (before === undefined || badFromMs(before) === Infinity) {
      findings.violate('E24', key, `epoch ${epoch}: ${forerunner?.replica ?? 'nobody'} did well, and was succeeded`);
    }
  }
  checkNoticed(run, world, findings);
}

function checkNoticed({ key, cluster, reigns }: ElectionRun, world: World, findings: Findings): void {
  for (const replica of cluster.replicas) {
    const dueMs = badFromMs(replica) + NOTICED_AFTER_MS;
    if (dueMs < world.durationMs && electedAt(reigns, dueMs)?.replica === replica.name) {
      findings.violate('E22', key, `${replica.name} did badly, and was not succeeded until ${dueMs / 1000}`);
    }
  }
}

function electedAt(reigns: readonly Reign[], atMs: number): Reign | undefined {
  return reigns.findLast(({ electedAtMs }) => electedAtMs <= atMs);
}

/** Returns the time from which a replica is measurably unhealthy, or `Infinity`. */
function badFromMs(replica: Replica): number {
  if (replica.clockOffsetMs >= BAD_MS) return replica.startsAtMs;
  const [missing] = faultsOf(replica, 'missing-target');
  if (missing !== undefined) return missing.fromMs + PARTIAL_AFTER_MS;
  const [link] = faultsOf(replica, 'slow-link');
  return link === undefined ? Infinity : link.fromMs + BAD_MS / (1 - 1 / link.factor);
}
