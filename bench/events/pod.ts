export const INTERVAL_MS = 15_000;

/** A time in which a pod answers its scrapes, in Unix ms. */
interface Uptime {
  readonly fromMs: number;
  toMs: number;
}

/** What really happens to a pod. The senders scrape it, and the store's samples are judged against it. */
export class Pod {
  readonly number: number;
  readonly cluster: number;
  readonly startMs: number;
  readonly #uptimes: Uptime[] = [];
  #endMs = Infinity;

  constructor(number: number, cluster: number, startMs: number) {
    this.number = number;
    this.cluster = cluster;
    this.startMs = startMs;
    this.recover(startMs);
  }

  /** From this time it is no target any more. */
  get endMs(): number {
    return this.#endMs;
  }

  fail(atMs: number): void {
    const uptime = this.lastUptime(atMs);
    if (uptime !== undefined) uptime.toMs = Math.min(uptime.toMs, atMs);
  }

  recover(atMs: number): void {
    if (atMs < this.#endMs && !this.isUp(atMs)) this.#uptimes.push({ fromMs: atMs, toMs: Infinity });
  }

  end(atMs: number): void {
    this.fail(atMs);
    this.#endMs = atMs;
  }

  isUp(atMs: number): boolean {
    return atMs < (this.lastUptime(atMs)?.toMs ?? -Infinity);
  }

  /** Returns the last one that had begun by that time. */
  lastUptime(atMs: number): Uptime | undefined {
    return this.#uptimes.findLast(({ fromMs }) => fromMs <= atMs);
  }
}
