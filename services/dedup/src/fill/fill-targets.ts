import { SEND_SKEW_MS } from '../failover/seam-table.ts';

/** A down report that waits until all of the sender's queues must have delivered their older samples. */
interface Unsettled {
  readonly downMs: number;
  readonly settlesMs: number;
}

interface FilledTarget {
  /** No more samples from before this time are expected from the elected replica, Unix ms. */
  settledMs: number;
  unsettled: Unsettled[];
}

/** Tracks the targets of a fill and since when the elected replica has been unable to scrape them. */
export class FillTargets {
  readonly #targets: FilledTarget[] = [];
  /** Indices of targets by the high half of their hash, and the low halves by index. */
  readonly #byHigh = new Map<number, number[]>();
  readonly #lows: number[] = [];
  readonly #byHash = new Map<string, number>();
  #nextMs = Infinity;

  get size(): number {
    return this.#targets.length;
  }

  /** Adds a target by its hash, 16 hexadecimal digits. */
  add(hash: string): void {
    if (this.#byHash.has(hash)) return;
    const index = this.#targets.length;
    const high = parseInt(hash.slice(0, 8), 16) | 0;
    this.#byHash.set(hash, index);
    this.#targets.push({ settledMs: -Infinity, unsettled: [] });
    this.#lows.push(parseInt(hash.slice(8), 16) | 0);
    this.#byHigh.set(high, [...(this.#byHigh.get(high) ?? []), index]);
  }

  /** Returns the index of a target, or -1 if it is not filled. */
  indexOfHash(hash: string): number {
    return this.#byHash.get(hash) ?? -1;
  }

  /** Looks a target up by the halves of its hash. Returns -1 if it is not filled. */
  indexOf(high: number, low: number): number {
    const indices = this.#byHigh.get(high | 0);
    if (indices === undefined) return -1;
    for (const index of indices) if (this.#lows[index] === (low | 0)) return index;
    return -1;
  }

  /** Notes the targets that the elected replica reports down in a record whose oldest sample is at `downMs`. */
  down(hashes: readonly string[], downMs: number, nowMs: number): void {
    const settlesMs = nowMs + SEND_SKEW_MS;
    for (const hash of hashes) {
      const target = this.#targets[this.#byHash.get(hash) ?? -1];
      if (target === undefined) continue;
      target.unsettled.push({ downMs, settlesMs });
      this.#nextMs = Math.min(this.#nextMs, settlesMs);
    }
  }

  /** Moves the clock and returns whether any report has settled. */
  settle(nowMs: number): boolean {
    if (nowMs < this.#nextMs) return false;
    this.#nextMs = Infinity;
    for (const target of this.#targets) {
      const { unsettled } = target;
      target.unsettled = unsettled.filter(({ settlesMs }) => settlesMs > nowMs);
      for (const { downMs, settlesMs } of unsettled) {
        if (settlesMs <= nowMs) target.settledMs = Math.max(target.settledMs, downMs);
        else this.#nextMs = Math.min(this.#nextMs, settlesMs);
      }
    }
    return true;
  }

  /** Checks whether a settled report shows the target down after this time, Unix ms. */
  isDownAfter(index: number, timestampMs: number): boolean {
    return (this.#targets[index]?.settledMs ?? -Infinity) > timestampMs;
  }
}
