import type { Election } from '@tandem/records';

import { SETTINGS, T0, TOPICS } from '../../support/pipeline.ts';
import type { SimulatedStorage } from '../../support/simulated-log.ts';
import type { ClusterTerms, Term } from '../model/terms.ts';
import { keyTextOf } from '../output.ts';
import type { Entry } from '../world/records.ts';
import { type Cluster, faultsOf, type Replica, type World } from '../world/world.ts';
import type { Findings } from './findings.ts';

const COUNTED = {
  failover: 'failovers',
  'lost-scrapes': 'handovers because of lost scrapes',
  score: 'handovers by score',
} as const;

const { failoverTimeoutMs } = SETTINGS.elections;

interface ElectionRun {
  readonly key: string;
  readonly cluster: Cluster;
  readonly entries: readonly Entry[];
  readonly terms: readonly Term[];
  readonly elections: readonly Election[];
}

/** Checks that the elections match the model and that every failover was justified. */
export function checkElections(run: ElectionRun, world: World, findings: Findings): void {
  const { key, elections, terms } = run;
  const decided = elections.map(({ epoch, replica, sourceOffset, electedAtMs, previousReceivedAtMs }) =>
    JSON.stringify([epoch, replica, sourceOffset, electedAtMs - T0, since(previousReceivedAtMs)]),
  );
  const due = terms.map(({ epoch, replica, offset, electedAtMs, previous }) =>
    JSON.stringify([epoch, replica, offset, electedAtMs, previous?.seenAtMs ?? null]),
  );
  if (decided.join() !== due.join()) {
    findings.violate('E', key, `elections are ${decided.join(' ')}, and should be ${due.join(' ')}`);
  }
  for (const term of terms.slice(1)) {
    findings.count(term.previous === undefined ? 'elections after a place was given up' : COUNTED[term.reason]);
    if (term.previous === undefined) continue;
    if (term.reason !== 'failover') continue;
    checkSeen(run, term, findings);
    checkOutage(run, term, world, findings);
  }
}

function since(timestampMs: number | null): number | null {
  return timestampMs === null ? null : timestampMs - T0;
}

/** Checks that the previous replica was silent for the failover timeout and that its successor was seen recently. */
function checkSeen(
  run: ElectionRun,
  { replica, offset, electedAtMs, epoch, previous }: Term,
  findings: Findings,
): void {
  const { key, cluster, entries } = run;
  const { seenAtMs: silentSinceMs, replica: previousName } = previous ?? { seenAtMs: -Infinity, replica: 'nobody' };
  if (electedAtMs - silentSinceMs < failoverTimeoutMs) {
    findings.violate('I5', key, `epoch ${epoch}: the one before was heard less than the failover timeout ago`);
  }
  const before = entries.filter((entry) => entry.replica.name === replica && entry.offset < offset);
  const seenAtMs = before.at(-1)?.atMs ?? -Infinity;
  if (seenAtMs >= electedAtMs - failoverTimeoutMs) return;
  const leastMs = Math.min(...cluster.targets.map(({ intervalMs }) => intervalMs));
  const circumstances = `${cluster.replicas.length} replicas, scraping every ${leastMs / 1000} s`;
  findings.count(`elected by its first record in a failover timeout: ${circumstances}`);
  // A pause counts for at most half a timeout, so in a pair the successor must have been seen during the silence.
  if (cluster.replicas.length > 2 || seenAtMs > silentSinceMs) return;
  findings.violate('I5', key, `epoch ${epoch}: ${replica} was not heard since ${previousName} was`);
}

/** Checks that neither a calm world nor an outage of ingest causes a failover. */
function checkOutage({ key }: ElectionRun, { epoch, replica }: Term, world: World, findings: Findings): void {
  if (world.scenario !== 'outage' && world.scenario !== 'calm') return;
  findings.violate('I5', key, `epoch ${epoch}: ${replica} is elected though all replicas were well`);
}

/** A replica whose samples are this far behind or ahead trails by the margin (E22). */
const BAD_MS = 60_000;
/** A handover may take four evaluations, a window at each end, and the time to the successor's next record. */
const NOTICED_AFTER_MS = 120_000;

/** Density is known after this long, when the decayed sum of advances reaches six minutes. */
const PARTIAL_AFTER_MS = 570_000;

/** E22, E24: Only replicas that stay unhealthy are replaced, and at most one within the cool-down. */
export function checkHandovers(run: ElectionRun, world: World, findings: Findings): void {
  const { key, cluster, terms } = run;
  const handovers = terms.filter(({ reason }) => reason === 'score');
  if (handovers.length > 1) findings.violate('E24', key, `${handovers.length} handovers within the cool-down`);
  for (const { epoch, previous } of handovers) {
    const before = cluster.replicas.find(({ name }) => name === previous?.replica);
    if (before === undefined || badFromMs(before) === Infinity) {
      findings.violate('E24', key, `epoch ${epoch}: ${previous?.replica ?? 'nobody'} did well, and was succeeded`);
    }
  }
  checkNoticed(run, world, findings);
}

function checkNoticed({ key, cluster, terms }: ElectionRun, world: World, findings: Findings): void {
  for (const replica of cluster.replicas) {
    const dueMs = badFromMs(replica) + NOTICED_AFTER_MS;
    if (dueMs < world.durationMs && electedAt(terms, dueMs)?.replica === replica.name) {
      findings.violate('E22', key, `${replica.name} did badly, and was not succeeded until ${dueMs / 1000}`);
    }
  }
}

function electedAt(terms: readonly Term[], atMs: number): Term | undefined {
  return terms.findLast(({ electedAtMs }) => electedAtMs <= atMs);
}

/** Returns the time from which a replica is measurably unhealthy, or `Infinity`. */
function badFromMs(replica: Replica): number {
  if (replica.clockOffsetMs >= BAD_MS) return replica.startsAtMs;
  const [missing] = faultsOf(replica, 'missing-target');
  if (missing !== undefined) return missing.fromMs + PARTIAL_AFTER_MS;
  const [link] = faultsOf(replica, 'slow-link');
  return link === undefined ? Infinity : link.fromMs + BAD_MS / (1 - 1 / link.factor);
}

interface ForgottenRun extends Pick<ClusterTerms, 'isForgotten' | 'timesForgotten'> {
  readonly key: string;
  readonly cluster: Cluster;
}

/** E29: At the end, a cluster has a record in `clusters` unless it is forgotten. */
export function checkForgotten(
  storage: SimulatedStorage,
  { cluster, key, isForgotten, timesForgotten }: ForgottenRun,
  findings: Findings,
): void {
  const stored = isStored(storage, cluster.partition, key);
  findings.count('times a cluster was forgotten', timesForgotten);
  if (stored === undefined || stored !== isForgotten) return;
  findings.violate(
    'E29',
    key,
    isForgotten ? 'it is forgotten, and stands in clusters' : 'it does not stand in clusters',
  );
}

/** Returns whether a key's newest record in `clusters` has a value, or `undefined` if the key was never written. */
export function isStored(storage: SimulatedStorage, partition: number, key: string): boolean | undefined {
  const newest = storage.records(TOPICS.clusters, partition).findLast((record) => keyTextOf(record.key) === key);
  return newest === undefined ? undefined : newest.value !== null;
}
