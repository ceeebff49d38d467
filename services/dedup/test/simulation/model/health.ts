import { T0 } from '../../support/pipeline.ts';
import type { Entry } from '../world/records.ts';

const WINDOW_MS = 15_000;
const WINDOWS = 20;
const ENOUGH_WINDOWS = 8;
const LEAST_HOLE_MS = 1500;
const HOLE_STEPS = 1.5;
/** A lag within this bound does not lower the score. */
const NEAR_MS = 30_000;
/** This much additional lag makes a replica trail by the margin. */
const WORSE_MS = 30_000;
const FAR_MS = NEAR_MS + WORSE_MS;
/** A replica that was down this long has a lower density than the others. */
const DOWN_MS = 60_000;
/** The lower density persists for this long. */
const COMPARED_MS = 600_000;

interface ReplicaHealth {
  readonly replica: string;
  /** The newest sample. */
  highMs: number;
  seenMs: number;
  /** The time at which it last returned from being down. */
  backMs: number;
  /** The widest step of the current window, or 0. */
  openMs: number;
  widestMs: readonly number[];
  /** The smallest lag of the current window. `lagMs` holds that of the previous one. */
  openLagMs: number | undefined;
  lagMs: number;
}

/** A replica's state before the current record. */
interface HealthSnapshot extends Pick<ReplicaHealth, 'replica' | 'highMs' | 'seenMs' | 'lagMs'> {
  /** The widest step of the two newest windows, or 0. */
  readonly newestMs: number;
  /** This is `Infinity` until enough windows are known. */
  readonly usualMs: number;
}

/** Models lag and lost scrapes (SPEC.md, "Health and score"). All times are world time. */
export class HealthModel {
  #replicas: ReplicaHealth[] = [];
  #seenMs = -Infinity;

  clear(): void {
    this.#replicas = [];
  }

  /** Observes a record. If it shows that the elected replica lost scrapes, returns the standby that covers them. */
  observe(entry: Entry, elected: string | undefined, seenElectedMs: number): string | undefined {
    const { atMs, samples } = entry;
    const before = this.#replicas.map(snapshotOf);
    if (windowOf(atMs) > windowOf(this.#seenMs)) for (const replica of this.#replicas) close(replica);
    this.#seenMs = atMs;
    const own = this.#of(entry.replica.name);
    const stepMs = Math.max(0, Math.min(...samples.map(({ timestampMs }) => timestampMs)) - own.highMs);
    const covering = own.replica === elected ? this.#covering(own, before, stepMs, seenElectedMs) : undefined;
    if (stepMs < Infinity) own.openMs = Math.max(own.openMs, stepMs);
    own.highMs = Math.max(own.highMs, ...samples.map(({ timestampMs }) => timestampMs));
    if (atMs - own.seenMs >= DOWN_MS && own.seenMs !== -Infinity) own.backMs = atMs;
    own.seenMs = atMs;
    const lagMs = atMs - Math.max(...samples.map(({ timestampMs }) => timestampMs));
    own.openLagMs = Math.min(own.openLagMs ?? Infinity, lagMs);
    return covering;
  }

  /** Checks whether a replica has a large lag while another standby, seen since `sinceMs`, does not (E22, E26). */
  isOutdone(replica: string, elected: string | undefined, sinceMs: number): boolean {
    const isFar = (each: ReplicaHealth): boolean => Math.abs(each.openLagMs ?? each.lagMs) >= FAR_MS;
    return (
      isFar(this.#of(replica)) &&
      this.#replicas.some(
        (other) => ![replica, elected].includes(other.replica) && other.seenMs > sinceMs && !isFar(other),
      )
    );
  }

  /** Checks whether a replica was down recently, so that it may be outdone on density. */
  wasDown(replica: string, nowMs: number): boolean {
    return nowMs - this.#of(replica).backMs < COMPARED_MS;
  }

  #covering(
    { replica, highMs, widestMs }: ReplicaHealth,
    before: readonly HealthSnapshot[],
    stepMs: number,
    seenElectedMs: number,
  ): string | undefined {
    const usualMs = usualOf(widestMs);
    if (usualMs === Infinity || stepMs < leastHoleMs(usualMs)) return undefined;
    const ownLagMs = Math.abs(before.find((other) => other.replica === replica)?.lagMs ?? 0);
    const covering = before.filter(
      (other) =>
        other.replica !== replica &&
        other.seenMs >= seenElectedMs &&
        // The standby must not trail by the margin (E22).
        Math.abs(other.lagMs) < Math.max(NEAR_MS, ownLagMs) + WORSE_MS &&
        other.highMs - Math.max(0, -other.lagMs) >= highMs + usualMs / 2 &&
        other.newestMs < leastHoleMs(other.usualMs) &&
        other.newestMs * HOLE_STEPS < stepMs,
    );
    const sorted = covering.toSorted(
      (a, b) => Math.abs(a.lagMs) - Math.abs(b.lagMs) || (a.replica < b.replica ? -1 : 1),
    );
    return sorted[0]?.replica;
  }

  #of(replica: string): ReplicaHealth {
    const known = this.#replicas.find((each) => each.replica === replica);
    if (known !== undefined) return known;
    const added = {
      replica,
      highMs: -Infinity,
      seenMs: -Infinity,
      backMs: -Infinity,
      openMs: 0,
      widestMs: [],
      ...NO_LAG,
    };
    this.#replicas.push(added);
    return added;
  }
}

/** Returns the number of the 15 s window of log time that contains a world time. */
export function windowOf(atMs: number): number {
  return Math.floor((T0 + atMs) / WINDOW_MS);
}

function close(replica: ReplicaHealth): void {
  if (replica.openMs > 0) replica.widestMs = [...replica.widestMs, replica.openMs].slice(-WINDOWS);
  replica.openMs = 0;
  replica.lagMs = replica.openLagMs ?? replica.lagMs;
  replica.openLagMs = undefined;
}

const NO_LAG = { openLagMs: undefined, lagMs: 0 };

function snapshotOf({ replica, highMs, seenMs, openMs, widestMs, openLagMs, lagMs }: ReplicaHealth): HealthSnapshot {
  const newestMs = Math.max(openMs, widestMs.at(-1) ?? 0);
  return { replica, highMs, seenMs, newestMs, usualMs: usualOf(widestMs), lagMs: openLagMs ?? lagMs };
}

function usualOf(widestMs: readonly number[]): number {
  return widestMs.length < ENOUGH_WINDOWS ? Infinity : (widestMs.toSorted((a, b) => b - a)[1] ?? Infinity);
}

function leastHoleMs(usualMs: number): number {
  return Math.max(LEAST_HOLE_MS, HOLE_STEPS * usualMs);
}
