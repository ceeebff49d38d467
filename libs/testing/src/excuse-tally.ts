/** Counts what a judge has let pass in several runs, so that a green test still shows it. */
export class ExcuseTally {
  readonly #judge: string;
  readonly #counts = new Map<string, number>();

  constructor(judge: string) {
    this.#judge = judge;
  }

  /** @param reasons one reason for each finding that was excused */
  add(reasons: readonly string[]): void {
    for (const reason of reasons) this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
  }

  /** Writes one line to the standard error, which Jest does not silence. */
  print(): void {
    const counts = [...this.#counts].sort(([, x], [, y]) => y - x).map(([reason, count]) => `${count} × ${reason}`);
    process.stderr.write(`excused in ${this.#judge}: ${counts.join('; ') || 'nothing'}\n`);
  }
}
