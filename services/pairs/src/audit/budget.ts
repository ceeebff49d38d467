/** This much is granted before it is earned, so that an audit can begin in the first minutes. */
const ADVANCE_MS = 100;
/** The audits of elections may overdraw the budget by this much. */
const MAX_DEBT_MS = 120_000;
/** A process is busy if it has used this much since the last round, which is a tenth of a core. */
const BUSY_MS = 6000;
/** In a busy process one round borrows at most this much, because dedup needs the CPU most just after an election. */
const ROUND_LOAN_MS = 2000;
const MAX_CREDIT_MS = 600_000;

/** The CPU time that the audit may use: a share of what the rest of the process has used. */
export class Budget {
  readonly #cpuMs: () => number;
  readonly #share: () => number;
  #creditMs = ADVANCE_MS;
  #advanceMs = ADVANCE_MS;
  #readMs: number;
  #isSpending = false;
  /** The credit at which the current round has borrowed enough. */
  #floorMs = 0;
  /** The CPU time of the process at the end of the last round. */
  #restedAtMs: number;

  /** `cpuMs` returns the CPU time of the process so far. */
  constructor(cpuMs: () => number, share: () => number) {
    this.#cpuMs = cpuMs;
    this.#share = share;
    this.#readMs = cpuMs();
    this.#restedAtMs = this.#readMs;
  }

  get creditMs(): number {
    return this.#settle();
  }

  #settle(): number {
    const usedMs = this.#cpuMs() - this.#readMs;
    this.#readMs += usedMs;
    if (this.#isSpending) return (this.#creditMs -= usedMs);
    const earnedMs = usedMs * this.#share();
    const repaidMs = Math.min(earnedMs, this.#advanceMs);
    this.#advanceMs -= repaidMs;
    this.#creditMs = Math.min(MAX_CREDIT_MS, this.#creditMs + earnedMs - repaidMs);
    return this.#creditMs;
  }

  /** Raises the credit to an amount that need not be earned. */
  allow(creditMs: number): void {
    this.#creditMs = Math.max(creditMs, this.#settle());
  }

  get canBorrow(): boolean {
    return this.creditMs > -MAX_DEBT_MS;
  }

  get canBorrowNow(): boolean {
    return this.creditMs > this.#floorMs;
  }

  /**
   * Charges all that the process uses during the work, because the driver's part cannot be told from that of others.
   *
   * @returns the cost in ms
   */
  async spend(work: () => Promise<void>): Promise<number> {
    const beforeMs = this.creditMs;
    const loanMs = this.#readMs - this.#restedAtMs >= BUSY_MS ? ROUND_LOAN_MS : Infinity;
    this.#floorMs = Math.max(-MAX_DEBT_MS, Math.min(0, beforeMs) - loanMs);
    this.#isSpending = true;
    try {
      await work();
      return beforeMs - this.creditMs;
    } finally {
      this.#settle();
      this.#restedAtMs = this.#readMs;
      this.#isSpending = false;
    }
  }
}
