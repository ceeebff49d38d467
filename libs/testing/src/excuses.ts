/** Counts what a judge has let pass, by reason, so that a green run shows how much it owes to leniency. */
export class Excuses {
  readonly #counts = new Map<string, number>();

  add(reason: string, count = 1): void {
    if (count > 0) this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + count);
  }

  addEach(reasons: readonly string[]): void {
    for (const reason of reasons) this.add(reason);
  }

  addAll(other: Excuses): void {
    for (const [reason, count] of other.#counts) this.add(reason, count);
  }

  /** Each line is `<count> × <reason>`. */
  get lines(): readonly string[] {
    return Array.from(this.#counts, ([reason, count]) => `${count} × ${reason}`);
  }

  /** Writes past the console, which Jest silences in the gate. */
  print(judge: string, output: { write(text: string): unknown } = process.stderr): void {
    output.write(`excused in ${judge}: ${this.#counts.size === 0 ? 'nothing' : this.lines.join('; ')}\n`);
  }
}

/**
 * Returns how many of some random runs may lapse if a share of all runs may. A sample often has more than its share, so
 * this adds two standard deviations. Runs that are too few to expect a lapse, as in CI, may have none.
 */
export function mostLapses(share: number, runs: number): number {
  const expected = share * runs;
  return expected < 1 ? 0 : Math.floor(expected + 2 * Math.sqrt(expected));
}
