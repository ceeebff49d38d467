import type { Logger } from '@tandem/runtime/telemetry';

/** The limits that brokers are likely to have. A client is not told them, and may not be allowed to ask. */
const USUAL_MS = [1, 3, 6, 10, 15, 20, 30, 45, 60, 90, 120, 180, 300, 600, 1800].map((seconds) => seconds * 1000);

/** The session timeout of a client's members: the wanted one, or else the nearest usual one that the brokers accept. */
export class SessionTimeout {
  readonly #candidates: readonly number[];
  readonly #logger: Logger;
  #index = 0;
  #reportedMs: number;

  constructor(wantedMs: number, logger: Logger) {
    const shorter = USUAL_MS.filter((ms) => ms < wantedMs).toReversed();
    this.#candidates = [wantedMs, ...USUAL_MS.filter((ms) => ms > wantedMs), ...shorter];
    this.#logger = logger;
    this.#reportedMs = wantedMs;
  }

  /** The coordinator evicts a member after this long without a heartbeat. */
  get ms(): number {
    return this.#candidates[this.#index] ?? 0;
  }

  /** Moves on to the next candidate. Returns false if all have been refused, and then starts over. */
  refused(ms: number): boolean {
    if (ms !== this.ms) return true;
    this.#index = (this.#index + 1) % this.#candidates.length;
    return this.#index > 0;
  }

  accepted(ms: number): void {
    if (ms === this.#reportedMs) return;
    this.#reportedMs = ms;
    this.#logger.warn(
      { wanted_ms: this.#candidates[0], used_ms: ms },
      "The session timeout is outside the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms; using another, for which the partitions of a crashed instance wait",
    );
  }
}
