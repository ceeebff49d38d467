import type { Election } from '@tandem/records';

import { SETTINGS, T0 } from '../../support/pipeline.ts';
import { keyTextOf, type Output } from '../output.ts';
import { type Entry, keyOf } from '../world/records.ts';
import type { Cluster, World } from '../world/world.ts';
import { HealthModel } from './health.ts';

interface PreviousReplica {
  readonly replica: string;
  readonly seenAtMs: number;
  /** Its newest sample if a barrier names it, or `null` if it had none. */
  readonly highMs?: number | null;
}

/** The period from one election to the next. All times are world time. */
export interface Term {
  readonly epoch: number;
  readonly replica: string;
  /** The offset of the election. */
  readonly offset: number;
  readonly electedAtMs: number;
  /** The offset of the next election, or `Infinity`. */
  readonly untilOffset: number;
  /** Whether the term ended with a vacancy. */
  readonly endsVacant?: boolean;
  /** A first election, including one after a vacancy, counts as `failover`. */
  readonly reason: 'failover' | 'lost-scrapes' | 'score';
  /** This is `undefined` for the first term and after a vacancy. */
  readonly previous: PreviousReplica | undefined;
  /** The offset of a shard's first record that waited for this election. */
  readonly fromOffset?: number;
}

const FAILOVER_MS = SETTINGS.elections.failoverTimeoutMs;
const SWEEP_MS = 60_000;

/** The offsets of the service's own elections. The model needs them because it does not compute scores. */
export interface Successions {
  /** The model adopts these, and `checkHandovers` verifies them. */
  readonly handovers: ReadonlySet<number>;
  /** The model adopts these only if the outcome depends on the candidate's density. */
  readonly failovers: ReadonlySet<number>;
}

interface ElectionRules extends Successions {
  readonly idleTimeoutMs: number;
  readonly forgetAfterMs: number;
}

export interface ClusterTerms {
  readonly terms: readonly Term[];
  /** Whether the cluster is forgotten at the end. */
  readonly isForgotten: boolean;
  readonly timesForgotten: number;
}

/**
 * Derives a cluster's elections from SPEC.md ("States and events", "Silence"), independently of the service. It needs
 * the records of all clusters, because a partition shares its clock and its forgotten epoch.
 */
export function termsOf(history: readonly Entry[], cluster: Cluster, rules: ElectionRules): ClusterTerms {
  const forgotten: Forgotten = { epoch: 0 };
  const tables = new Map<Cluster, ElectionModel>();
  let minute = NaN;
  for (const entry of history) {
    if (entry.partition !== cluster.partition) continue;
    const before = minute;
    minute = Math.floor((T0 + entry.atMs) / SWEEP_MS);
    if (minute > before) sweep(tables.values(), entry.atMs, forgotten);
    if (!sharesElectionTopic(entry.cluster, cluster)) continue;
    const table = tables.get(entry.cluster) ?? new ElectionModel(rules, forgotten);
    tables.set(entry.cluster, table);
    table.observe(entry);
  }
  const { terms = [], isForgotten = false, timesForgotten = 0 } = tables.get(cluster) ?? {};
  return { terms, isForgotten, timesForgotten };
}

/** Checks whether two clusters are elected from the same topic. */
function sharesElectionTopic(one: Cluster, other: Cluster): boolean {
  return one.name !== undefined && (one.shards === undefined) === (other.shards === undefined);
}

/** The highest epoch of the partition's forgotten clusters. */
interface Forgotten {
  epoch: number;
}

/** Sweeps all clusters and raises the forgotten epoch. */
function sweep(tables: Iterable<ElectionModel>, nowMs: number, forgotten: Forgotten): void {
  const epochs = Array.from(tables, (table) => table.sweep(nowMs) ?? 0);
  forgotten.epoch = Math.max(forgotten.epoch, ...epochs);
}

class ElectionModel {
  readonly terms: Term[] = [];
  timesForgotten = 0;
  readonly #health = new HealthModel();
  #replica: string | undefined;
  #seenElectedMs = 0;
  #seenMs = 0;
  #silentMs = 0;
  /** The latest epoch, or `undefined` if the cluster is unknown. */
  #epoch: number | undefined;
  readonly #rules: ElectionRules;
  readonly #forgotten: Readonly<Forgotten>;

  constructor(rules: ElectionRules, forgotten: Readonly<Forgotten>) {
    this.#rules = rules;
    this.#forgotten = forgotten;
  }

  get isForgotten(): boolean {
    return this.#epoch === undefined;
  }

  /** Returns the cluster's epoch if this sweep forgets it. */
  sweep(nowMs: number): number | undefined {
    const { idleTimeoutMs, forgetAfterMs } = this.#rules;
    if (this.#replica !== undefined) {
      if (nowMs - this.#seenElectedMs >= idleTimeoutMs) this.#vacate();
      return undefined;
    }
    if (nowMs - this.#seenMs < forgetAfterMs) return undefined;
    const epoch = this.#epoch;
    if (epoch !== undefined) this.timesForgotten++;
    this.#epoch = undefined;
    return epoch;
  }

  #vacate(): void {
    this.#replica = undefined;
    const last = this.terms.pop();
    if (last !== undefined) this.terms.push({ ...last, endsVacant: true });
  }

  observe(entry: Entry): void {
    const { replica, atMs } = entry;
    const { name } = replica;
    if (name !== this.#replica) this.#silentMs += Math.min(atMs - this.#seenMs, FAILOVER_MS / 2);
    this.#seenMs = atMs;
    const isVacant = this.#replica === undefined;
    if (isVacant) this.#health.clear();
    const covering = this.#health.observe(entry, this.#replica, this.#seenElectedMs);
    if (covering !== undefined) this.#elect(covering, 'lost-scrapes', entry);
    else if (name !== this.#replica) this.#succeed(entry);
    if (name !== this.#replica && covering === undefined) return;
    this.#seenElectedMs = atMs;
    this.#silentMs = 0;
  }

  /** Elects the standby that sent the record, if an election is due. */
  #succeed(entry: Entry): void {
    const { name } = entry.replica;
    if (this.#replica === undefined) this.#elect(name, 'failover', entry);
    else if (this.#silentMs >= FAILOVER_MS) {
      if (this.#silentMs >= 2 * FAILOVER_MS || !this.#isOutdone(entry)) this.#elect(name, 'failover', entry);
    } else if (this.#rules.handovers.has(entry.offset)) this.#elect(name, 'score', entry);
  }

  /** Checks whether the election waits for a better standby. */
  #isOutdone({ replica: { name }, atMs, offset }: Entry): boolean {
    if (this.#health.wasDown(name, atMs)) return !this.#rules.failovers.has(offset);
    return this.#health.isOutdone(name, this.#replica, atMs - FAILOVER_MS / 2);
  }

  #elect(replica: string, reason: Term['reason'], { offset, atMs: electedAtMs }: Entry): void {
    const elected = this.#replica;
    const previous = elected === undefined ? undefined : { replica: elected, seenAtMs: this.#seenElectedMs };
    const last = this.terms.pop();
    if (last !== undefined) this.terms.push({ ...last, untilOffset: offset });
    const epoch = (this.#epoch ?? this.#forgotten.epoch) + 1;
    this.#epoch = epoch;
    this.terms.push({ epoch, replica, offset, electedAtMs, untilOffset: Infinity, reason, previous });
    this.#replica = replica;
  }
}

/** Collects the service's elections for all clusters that are elected in the same topic and partition. */
export function successionsOf(cluster: Cluster, world: World, { elections }: Output): Successions {
  const beside = world.clusters.filter(
    (each) => each.partition === cluster.partition && sharesElectionTopic(each, cluster),
  );
  const all = beside.flatMap((each) => elections.get(keyTextOf(keyOf(each))) ?? []);
  const offsetsOf = (wanted: Election['reason']): ReadonlySet<number> =>
    new Set(all.filter(({ reason }) => reason === wanted).map(({ sourceOffset }) => sourceOffset));
  return { handovers: offsetsOf('score'), failovers: offsetsOf('failover') };
}
