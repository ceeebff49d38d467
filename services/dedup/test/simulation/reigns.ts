import { SETTINGS, T0 } from '../pipeline.ts';
import { type Entry } from './records.ts';
import { Steps } from './steps.ts';
import { type Cluster } from './world.ts';

export interface Forerunner {
  readonly replica: string;
  readonly heardAtMs: number;
  /** Its newest sample if a barrier names it, or `null` if it had none. */
  readonly highMs?: number | null;
}

/** The period from one election to the next. All times are world time. */
export interface Reign {
  readonly epoch: number;
  readonly replica: string;
  /** The offset of the election. */
  readonly offset: number;
  readonly electedAtMs: number;
  /** The offset of the next election, or `Infinity`. */
  readonly untilOffset: number;
  /** Whether the term ended with a vacancy. */
  readonly isGivenUp?: boolean;
  /** A first election, including one after a vacancy, counts as `failover`. */
  readonly reason: 'failover' | 'lost-scrapes' | 'score';
  /** This is `undefined` for the first term and after a vacancy. */
  readonly forerunner: Forerunner | undefined;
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

export interface ElectionRules extends Successions {
  readonly idleTimeoutMs: number;
  readonly forgetAfterMs: number;
}

export interface ClusterReigns {
  readonly reigns: readonly Reign[];
  /** Whether the cluster is forgotten at the end. */
  readonly isForgotten: boolean;
  readonly timesForgotten: number;
}

/**
 * Derives a cluster's elections from SPEC.md ("States and events", "Silence"), independently of the service. It needs
 * the records of all clusters, because a partition shares its clock and its forgotten epoch.
 */
export function reignsOf(history: readonly Entry[], cluster: Cluster, rules: ElectionRules): ClusterReigns {
  const forgotten: Forgotten = { epoch: 0 };
  const tables = new Map<Cluster, Elected>();
  let minute = NaN;
  for (const entry of history) {
    if (entry.partition !== cluster.partition) continue;
    const before = minute;
    minute = Math.floor((T0 + entry.atMs) / SWEEP_MS);
    if (minute > before) sweep(tables.values(), entry.atMs, forgotten);
    if (!isBeside(entry.cluster, cluster)) continue;
    const table = tables.get(entry.cluster) ?? new Elected(rules, forgotten);
    tables.set(entry.cluster, table);
    table.hear(entry);
  }
  const { reigns = [], isForgotten = false, timesForgotten = 0 } = tables.get(cluster) ?? {};
  return { reigns, isForgotten, timesForgotten };
}

/** Checks whether two clusters are elected from the same topic. */
export function isBeside(one: Cluster, other: Cluster): boolean {
  return one.name !== undefined && (one.shards === undefined) === (other.shards === undefined);
}

/** The highest epoch of the partition's forgotten clusters. */
interface Forgotten {
  epoch: number;
}

/** Sweeps all clusters and raises the forgotten epoch. */
function sweep(tables: Iterable<Elected>, nowMs: number, forgotten: Forgotten): void {
  const epochs = Array.from(tables, (table) => table.sweep(nowMs) ?? 0);
  forgotten.epoch = Math.max(forgotten.epoch, ...epochs);
}

class Elected {
  readonly reigns: Reign[] = [];
  timesForgotten = 0;
  readonly #steps = new Steps();
  #replica: string | undefined;
  #heardElectedMs = 0;
  #heardMs = 0;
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
      if (nowMs - this.#heardElectedMs >= idleTimeoutMs) this.#giveUp();
      return undefined;
    }
    if (nowMs - this.#heardMs < forgetAfterMs) return undefined;
    const epoch = this.#epoch;
    if (epoch !== undefined) this.timesForgotten++;
    this.#epoch = undefined;
    return epoch;
  }

  #giveUp(): void {
    this.#replica = undefined;
    const last = this.reigns.pop();
    if (last !== undefined) this.reigns.push({ ...last, isGivenUp: true });
  }

  hear(entry: Entry): void {
    const { replica, atMs } = entry;
    const { name } = replica;
    if (name !== this.#replica) this.#silentMs += Math.min(atMs - this.#heardMs, FAILOVER_MS / 2);
    this.#heardMs = atMs;
    const isVacant = this.#replica === undefined;
    if (isVacant) this.#steps.clear();
    const covering = this.#steps.hear(entry, this.#replica, this.#heardElectedMs);
    if (covering !== undefined) this.#elect(covering, 'lost-scrapes', entry);
    else if (name !== this.#replica) this.#succeed(entry);
    if (name !== this.#replica && covering === undefined) return;
    this.#heardElectedMs = atMs;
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
    if (this.#steps.wasAway(name, atMs)) return !this.#rules.failovers.has(offset);
    return this.#steps.isOutdone(name, this.#replica, atMs - FAILOVER_MS / 2);
  }

  #elect(replica: string, reason: Reign['reason'], { offset, atMs: electedAtMs }: Entry): void {
    const previous = this.#replica;
    const forerunner = previous === undefined ? undefined : { replica: previous, heardAtMs: this.#heardElectedMs };
    const last = this.reigns.pop();
    if (last !== undefined) this.reigns.push({ ...last, untilOffset: offset });
    const epoch = (this.#epoch ?? this.#forgotten.epoch) + 1;
    this.#epoch = epoch;
    this.reigns.push({ epoch, replica, offset, electedAtMs, untilOffset: Infinity, reason, forerunner });
    this.#replica = replica;
  }
}
