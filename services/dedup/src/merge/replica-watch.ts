import type { SamplesHeaders } from '@tandem/records';

/** How far a replica has come. Times are Unix ms. */
export interface ReplicaProgress {
  readonly replica: string;
  /** Log time of its newest record. */
  readonly heardAtMs: number;
  /** Its newest timestamp, but no later than `heardAtMs`. */
  readonly reachedMs: number;
  /** The time for which it has been silent while others were sending. */
  readonly silentMs: number;
  /** Whether its requests may overtake each other. */
  readonly isUnordered: boolean;
}

/** The stored form of a replica. Field names follow the Avro schema, except for the optional ones, which are in headers. */
export interface WatchedReplica {
  readonly replica: string;
  readonly heardAtMs: number;
  readonly highTimestampMs: number | null;
  readonly silentMs?: number;
  readonly isUnordered?: boolean;
  /** The targets that it cannot scrape, by hash, with the log time of the newest report. */
  readonly down: readonly { readonly target: string; readonly atMs: number; readonly intervalMs: number | null }[];
}

interface Watched {
  readonly replica: string;
  heardAtMs: number;
  highMs: number;
  silentMs: number;
  isUnordered: boolean;
  /** The log time of each report, oldest first. */
  readonly down: Map<string, number>;
}

/** Beyond this many replicas per stream, the least recently seen is evicted. */
const MAX_REPLICAS = 16;
/** A pause of all replicas is an outage of Tandem, and counts for at most this much of anyone's silence. */
const LONGEST_PAUSE_MS = 15_000;
/** A replica is forgotten after this much silence, or when its write-ahead log can no longer hold its backlog. */
const FORGOTTEN_SILENT_MS = 1_800_000;
const FORGOTTEN_MS = 3 * 3_600_000;
/** A target counts as down for two slow scrapes after a report. */
const DOWN_MS = 130_000;
/** The limit on down reports per stream, across all replicas. Further reports are ignored. */
const MAX_REPORTS = 512;

/** Tracks from record headers how far each replica of a stream has come, and which targets it cannot scrape. */
export class ReplicaWatch {
  #replicas: Watched[];
  #heardAtMs = -Infinity;

  constructor(stored: readonly WatchedReplica[] = []) {
    this.#replicas = stored.map(({ replica, heardAtMs, highTimestampMs, silentMs = 0, isUnordered = false, down }) => {
      this.#heardAtMs = Math.max(this.#heardAtMs, heardAtMs);
      const reports = new Map(down.map(({ target, atMs }) => [target, atMs]));
      return { replica, heardAtMs, highMs: highTimestampMs ?? -Infinity, silentMs, isUnordered, down: reports };
    });
  }

  get size(): number {
    return this.#replicas.length;
  }

  /** Whether a sample that ends a hole may be followed by one that fills it. */
  get mayFillHoles(): boolean {
    return this.size > 1 || this.#replicas[0]?.isUnordered === true;
  }

  /** Log time of the newest record of any replica, Unix ms. */
  get heardAtMs(): number {
    return this.#heardAtMs;
  }

  has(replica: string): boolean {
    return this.#find(replica) !== undefined;
  }

  /** Returns a replica's newest timestamp, but no later than its newest record, Unix ms. */
  reachedMs(replica: string): number {
    const watched = this.#find(replica);
    return watched === undefined ? -Infinity : Math.min(watched.highMs, watched.heardAtMs);
  }

  /** Returns the replicas sorted by name, so that no choice depends on the order of their arrival. */
  progress(): readonly ReplicaProgress[] {
    return this.#replicas
      .map(({ replica, heardAtMs, highMs, silentMs, isUnordered }) => {
        return { replica, heardAtMs, silentMs, isUnordered, reachedMs: Math.min(highMs, heardAtMs) };
      })
      .sort((a, b) => (a.replica < b.replica ? -1 : 1));
  }

  /**
   * Observes a record at a log time, Unix ms. Returns the number of down reports that exceeded the limit.
   *
   * @param elected stays known even if it sends nothing, as to a shard with series that only a standby has
   */
  observe({ pair, span, downTargets, unordered }: SamplesHeaders, nowMs: number, elected?: string): number {
    if (pair === undefined || span === undefined) return 0;
    const pauseMs = Math.max(0, Math.min(nowMs - this.#heardAtMs, LONGEST_PAUSE_MS));
    this.#heardAtMs = Math.max(this.#heardAtMs, nowMs);
    for (const other of this.#replicas) other.silentMs += pauseMs;
    const watched = this.#find(pair.replica) ?? this.#add(pair.replica);
    watched.heardAtMs = this.#heardAtMs;
    watched.highMs = Math.max(watched.highMs, span.maxTimestampMs);
    watched.silentMs = 0;
    watched.isUnordered = unordered === true;
    const isKept = (other: Watched): boolean => other.replica === elected || !isForgotten(other, nowMs);
    if (!this.#replicas.every(isKept)) this.#replicas = this.#replicas.filter(isKept);
    if (elected !== undefined) this.expect(elected);
    return watched.down.size + downTargets.length === 0 ? 0 : this.#report(watched, downTargets, nowMs);
  }

  /** Counts a replica that is elected before it has sent anything, which makes the others its standbys. */
  expect(replica: string): void {
    if (this.size > 0 && !this.has(replica)) this.#add(replica).heardAtMs = this.#heardAtMs;
  }

  /** Returns the targets that are down for one replica but not for the other. */
  downOnlyFor(replica: string, other: string): readonly string[] {
    const down = this.#find(other)?.down;
    return [...(this.#find(replica)?.down.keys() ?? [])].filter((target) => down?.has(target) !== true);
  }

  snapshot(): readonly Required<WatchedReplica>[] {
    return this.#replicas.map(({ replica, heardAtMs, highMs, silentMs, isUnordered, down }) => ({
      replica,
      heardAtMs,
      highTimestampMs: highMs === -Infinity ? null : highMs,
      silentMs,
      isUnordered,
      down: Array.from(down, ([target, atMs]) => ({ target, atMs, intervalMs: null })),
    }));
  }

  #report({ down }: Watched, targets: readonly string[], nowMs: number): number {
    for (const [target, atMs] of down) {
      if (atMs >= nowMs - DOWN_MS) break;
      down.delete(target);
    }
    let room = MAX_REPORTS - this.#replicas.reduce((sum, other) => sum + other.down.size, 0);
    let overlooked = 0;
    for (const target of targets) {
      if (down.delete(target) || room-- > 0) down.set(target, nowMs);
      else overlooked++;
    }
    return overlooked;
  }

  #find(replica: string): Watched | undefined {
    return this.#replicas.find((watched) => watched.replica === replica);
  }

  #add(replica: string): Watched {
    const watched: Watched = {
      replica,
      heardAtMs: -Infinity,
      highMs: -Infinity,
      silentMs: 0,
      isUnordered: false,
      down: new Map(),
    };
    const recent = this.#replicas.toSorted((a, b) => a.heardAtMs - b.heardAtMs).slice(1 - MAX_REPLICAS);
    this.#replicas = [...recent, watched];
    return watched;
  }
}

function isForgotten({ silentMs, heardAtMs }: Watched, nowMs: number): boolean {
  return silentMs >= FORGOTTEN_SILENT_MS || nowMs - heardAtMs >= FORGOTTEN_MS;
}
