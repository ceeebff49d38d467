import { isFarAhead } from '../election/clock-ahead.ts';
import { SEND_SKEW_MS } from '../failover/seam-table.ts';

/** Beyond this many replicas per cluster, the least recently seen is evicted. */
const MAX_REPLICAS = 16;

/** A target a replica could not scrape. */
interface DownReport {
  /** The hash of its job and instance, as in the `down-targets` header. */
  readonly target: string;
  /** Newest sample of the newest record that reported it, Unix ms. */
  readonly atMs: number;
  /** The shortest time between two reports, or `null` after a single report. */
  readonly intervalMs: number | null;
}

export interface WatchedTargets {
  readonly replica: string;
  /** Log time of its newest record, Unix ms. */
  readonly heardAtMs: number;
  /** Its newest sample, Unix ms, or `null` if it sent none. */
  readonly highTimestampMs: number | null;
  readonly down: readonly DownReport[];
}

/** The header fields of a record that fills use. */
export interface TargetRecord {
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
  /** Its newest sample, Unix ms; absent where it has none. */
  readonly maxTimestampMs?: number;
  readonly downTargets: readonly string[];
}

/** The longest scrape interval that is assumed. */
const MAX_INTERVAL_MS = 60_000;
/** A replica that has been silent for this long cannot supply a fill. */
const SILENT_AFTER_MS = 2 * MAX_INTERVAL_MS + SEND_SKEW_MS;
/** The limit on down reports per cluster, across all replicas. Further reports are ignored. */
const MAX_REPORTS = 512;

interface Watched {
  heardAtMs: number;
  highMs: number;
  /** The sample time at which the first report expires, Unix ms. */
  dueMs: number;
  readonly reports: Map<string, { atMs: number; intervalMs: number | null }>;
}

/**
 * Tracks from record headers which targets are down for each replica of a cluster. A target is down from the record
 * that reports it until the replica's newest sample is two intervals plus the send skew past the last report.
 */
export class TargetWatch {
  readonly #replicas = new Map<string, Watched>();
  #reports = 0;

  /** The number of down reports across all replicas. */
  get size(): number {
    return this.#reports;
  }

  /** Observes a record. Returns the number of down reports that exceeded the limit. */
  observe({ replica, timestampMs, maxTimestampMs, downTargets }: TargetRecord): number {
    const watched = this.#getOrCreate(replica);
    watched.heardAtMs = Math.max(watched.heardAtMs, timestampMs);
    if (maxTimestampMs === undefined) return 0;
    watched.highMs = Math.max(watched.highMs, maxTimestampMs);
    let refused = 0;
    for (const target of downTargets) if (!this.#report(watched, target, maxTimestampMs)) refused++;
    if (watched.highMs > watched.dueMs) this.#forget(watched);
    return refused;
  }

  isDown(replica: string, target: string): boolean {
    return this.#replicas.get(replica)?.reports.has(target) === true;
  }

  /** Returns the targets that are down for one replica but not the other, in the order they went down. */
  downOnlyFor(replica: string, other: string): readonly string[] {
    return [...(this.#replicas.get(replica)?.reports.keys() ?? [])].filter((target) => !this.isDown(other, target));
  }

  /** Returns the usable standbys sorted by name, so that the choice does not depend on arrival order. */
  standbys(elected: string, nowMs: number): readonly string[] {
    return [...this.#replicas.keys()]
      .filter((replica) => replica !== elected && this.canFill(replica, elected, nowMs))
      .sort();
  }

  /**
   * Checks that a standby is alive and its clock is not far ahead, which would block the elected replica's samples.
   */
  canFill(standby: string, elected: string, nowMs: number): boolean {
    const rightMs = Math.max(nowMs, this.#replicas.get(elected)?.highMs ?? nowMs);
    return this.isAlive(standby, nowMs) && !isFarAhead(this.#replicas.get(standby)?.highMs, rightMs);
  }

  /** Checks whether a replica was seen recently and has sent samples. */
  isAlive(replica: string, nowMs: number): boolean {
    const watched = this.#replicas.get(replica);
    return watched !== undefined && watched.highMs !== -Infinity && nowMs - watched.heardAtMs < SILENT_AFTER_MS;
  }

  /** Returns the state for {@link TargetWatch.restore}. */
  snapshot(): readonly WatchedTargets[] {
    return Array.from(this.#replicas, ([replica, { heardAtMs, highMs, reports }]) => ({
      replica,
      heardAtMs,
      highTimestampMs: highMs === -Infinity ? null : highMs,
      down: Array.from(reports, ([target, report]) => ({ target, ...report })),
    }));
  }

  static restore(replicas: readonly WatchedTargets[]): TargetWatch {
    const watch = new TargetWatch();
    for (const { replica, heardAtMs, highTimestampMs, down } of replicas) {
      const reports = new Map(down.map(({ target, atMs, intervalMs }) => [target, { atMs, intervalMs }]));
      const watched: Watched = { heardAtMs, highMs: highTimestampMs ?? -Infinity, dueMs: Infinity, reports };
      for (const report of reports.values()) watched.dueMs = Math.min(watched.dueMs, forgottenAtMs(report));
      watch.#replicas.set(replica, watched);
      watch.#reports += reports.size;
    }
    return watch;
  }

  #report(watched: Watched, target: string, atMs: number): boolean {
    const report = watched.reports.get(target);
    if (report === undefined) {
      if (this.#reports >= MAX_REPORTS) return false;
      const first = { atMs, intervalMs: null };
      watched.reports.set(target, first);
      watched.dueMs = Math.min(watched.dueMs, forgottenAtMs(first));
      this.#reports++;
    } else if (atMs > report.atMs) {
      report.intervalMs = Math.min(report.intervalMs ?? Infinity, atMs - report.atMs);
      report.atMs = atMs;
      // A shorter interval can move the expiry forward.
      watched.dueMs = Math.min(watched.dueMs, forgottenAtMs(report));
    }
    return true;
  }

  #forget(watched: Watched): void {
    watched.dueMs = Infinity;
    for (const [target, report] of watched.reports) {
      const atMs = forgottenAtMs(report);
      if (watched.highMs <= atMs) watched.dueMs = Math.min(watched.dueMs, atMs);
      else {
        watched.reports.delete(target);
        this.#reports--;
      }
    }
  }

  #getOrCreate(replica: string): Watched {
    let watched = this.#replicas.get(replica);
    if (watched === undefined) {
      if (this.#replicas.size >= MAX_REPLICAS) this.#forgetOldest();
      watched = { heardAtMs: -Infinity, highMs: -Infinity, dueMs: Infinity, reports: new Map() };
      this.#replicas.set(replica, watched);
    }
    return watched;
  }

  #forgetOldest(): void {
    const [oldest] = [...this.#replicas].reduce((a, b) => (b[1].heardAtMs < a[1].heardAtMs ? b : a));
    this.#reports -= this.#replicas.get(oldest)?.reports.size ?? 0;
    this.#replicas.delete(oldest);
  }
}

/** Returns the sample time at which a report expires unless it is repeated. */
function forgottenAtMs({ atMs, intervalMs }: { readonly atMs: number; readonly intervalMs: number | null }): number {
  return atMs + 2 * Math.min(intervalMs ?? MAX_INTERVAL_MS, MAX_INTERVAL_MS) + SEND_SKEW_MS;
}
