import { isFarAhead } from '@tandem/prometheus/series';

/**
 * The wall clock of an instance's sources, as far as the senders bear it out (SPEC.md, "Time"). An evaluation cannot be
 * taken back, so after a leap this goes on from where it was, until samples or a long silence show that time has passed.
 */
export class Present {
  readonly #clock: () => number;
  readonly #patienceMs: number;
  #wallMs: number;
  /** By how much the wall clock has leapt without proof. */
  #doubtedMs = 0;
  #silentMs = Infinity;

  /**
   * @param clock the wall clock, Unix ms
   * @param patienceMs the silence of all senders after which a leap is believed
   */
  constructor(clock: () => number, patienceMs: number) {
    this.#clock = clock;
    this.#patienceMs = patienceMs;
    this.#wallMs = clock();
  }

  /** Returns the time in Unix ms. It must be called every few seconds, to tell a leap from time that passes. */
  now(): number {
    const beforeMs = this.#wallMs;
    const wallMs = (this.#wallMs = this.#clock());
    const stepMs = wallMs - beforeMs;
    if (isFarAhead(beforeMs, wallMs)) this.#doubtedMs += stepMs;
    else if (isFarAhead(wallMs, beforeMs) && this.#doubtedMs <= 0) this.#doubtedMs += stepMs;
    else this.#silentMs += stepMs;
    if (this.#silentMs >= this.#patienceMs || !isFarAhead(Math.abs(this.#doubtedMs), 0)) this.#doubtedMs = 0;
    return wallMs - this.#doubtedMs;
  }

  /** Returns the latest time that it may be, Unix ms. */
  latest(): number {
    return Math.max(this.now(), this.#wallMs);
  }

  /** Notes a record's newest sample, and returns when the record has arrived. Times are Unix ms. */
  arrivalOf(receivedAtMs: number, newestMs: number): number {
    const steadyMs = this.now();
    const isNearer = Math.abs(newestMs - this.#wallMs) < Math.abs(newestMs - steadyMs);
    if (isNearer || (this.#doubtedMs > 0 && isFarAhead(newestMs, steadyMs))) this.#doubtedMs = 0;
    this.#silentMs = 0;
    const nowMs = this.now();
    const isWrong = isFarAhead(receivedAtMs, nowMs) || (this.#doubtedMs < 0 && isFarAhead(newestMs, receivedAtMs));
    return isWrong ? Math.min(newestMs, nowMs) : receivedAtMs;
  }
}
