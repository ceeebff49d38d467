import { expectedPauseMs, withPause } from '../election/pauses.ts';

/** The guests of a host are overdue this long after their usual pause. */
const OVERDUE_MS = 15_000;
/** Dedup remembers this many hosts. For a further one, it forgets the host that it has heard least recently. */
const MAX_HOSTS = 1024;

interface Host {
  /** The log time of its last guests, Unix ms. */
  readonly heardAtMs: number;
  readonly pausesMs: readonly number[];
}

/** Knows whose guests the elected replica of one stream sends. It is not stored, and begins anew at a takeover. */
export class Hosts {
  /** In the order of their last guests. */
  readonly #byName = new Map<string, Host>();
  /** The log time of the elected replica's last record, Unix ms. */
  #receivedAtMs = -Infinity;

  /** @param host is absent unless the record has guests */
  hearElected(host: string | undefined, nowMs: number): void {
    this.#receivedAtMs = nowMs;
    if (host === undefined) return;
    const before = this.#byName.get(host);
    const arrival = before && { beforeMs: before.heardAtMs, nowMs, advanceMs: Infinity };
    this.#byName.delete(host);
    this.#byName.set(host, { heardAtMs: nowMs, pausesMs: arrival ? withPause(before.pausesMs, arrival) : [] });
    if (this.#byName.size > MAX_HOSTS) this.#byName.delete(this.#byName.keys().next().value ?? '');
  }

  /** Checks whether the elected replica goes on without a host's guests. If it is silent, the election deals with that. */
  isLacking(host: string): boolean {
    const known = this.#byName.get(host);
    return known === undefined || this.#receivedAtMs - known.heardAtMs > expectedPauseMs(known.pausesMs) + OVERDUE_MS;
  }
}
