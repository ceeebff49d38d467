import type { Point } from './point-list.ts';

/** A target that has not been scraped for this long begins anew, and a beginning is remembered for as long. */
const KEPT_MS = 1_800_000;
/** With more targets than this on all replicas together, any job may have a new one. */
const MAX_TARGETS = 200_000;

/** When each replica began new targets. It sees every `up` of a stream, also of the series that are not followed. */
export class Beginnings {
  /** By the number of the replica: when its first `up` came, when each last came, and when each job had new ones. */
  readonly #replicas: {
    readonly firstAtMs: number;
    readonly lastAtMs: Map<number, number>;
    readonly begunAtMs: Map<string, number[]>;
  }[] = [];
  #targets = 0;

  /** `job` is only called for a new target. */
  noteUp(id: number, { replica, atMs, isStale }: Point, job: () => string): void {
    const own = (this.#replicas[replica] ??= { firstAtMs: atMs, lastAtMs: new Map(), begunAtMs: new Map() });
    if (isStale) {
      this.#targets -= Number(own.lastAtMs.delete(id));
      return;
    }
    if (!own.lastAtMs.has(id)) {
      if (this.#targets >= MAX_TARGETS) return;
      this.#targets++;
      const name = job();
      const times = own.begunAtMs.get(name) ?? [];
      if (atMs >= (times.at(-1) ?? -Infinity) + 1000) times.push(atMs);
      own.begunAtMs.set(name, times);
    }
    own.lastAtMs.set(id, atMs);
  }

  /** Whether more targets are sent than it can know. */
  get isFull(): boolean {
    return this.#targets >= MAX_TARGETS;
  }

  /** Returns the log times at which a replica began targets of a job. Those of its first interval were there before. */
  of(replica: number, job: string, intervalMs: number): readonly number[] {
    const own = this.#replicas[replica];
    return own?.begunAtMs.get(job)?.filter((atMs) => atMs > own.firstAtMs + 1.5 * intervalMs) ?? [];
  }

  forget(nowMs: number): void {
    const oldestMs = nowMs - KEPT_MS;
    for (const { lastAtMs, begunAtMs } of this.#replicas.filter(Boolean)) {
      for (const [id, atMs] of lastAtMs) if (atMs < oldestMs) this.#targets -= Number(lastAtMs.delete(id));
      for (const [job, times] of begunAtMs) {
        const kept = times.filter((atMs) => atMs >= oldestMs);
        if (kept.length === 0) begunAtMs.delete(job);
        else begunAtMs.set(job, kept);
      }
    }
  }
}
