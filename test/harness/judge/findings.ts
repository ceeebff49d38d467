import { Excuses } from '@tandem/testing';

const MAX_EXAMPLES = 5;

/**
 * Collects a judge's violations by kind. It keeps only a few examples, because a whole scrape would bury the cause.
 */
export class Findings {
  readonly excuses = new Excuses();
  readonly #byKind = new Map<string, { count: number; readonly examples: string[] }>();
  readonly #excused: readonly string[];

  /** @param excused the kinds that are only counted as excuses */
  constructor(excused: readonly string[] = []) {
    this.#excused = excused;
  }

  add(kind: string, example: string): void {
    if (this.#excused.includes(kind)) {
      this.excuses.add(kind);
      return;
    }
    const found = this.#byKind.get(kind) ?? { count: 0, examples: [] };
    this.#byKind.set(kind, found);
    found.count++;
    if (found.examples.length < MAX_EXAMPLES) found.examples.push(example);
  }

  get lines(): readonly string[] {
    return Array.from(
      this.#byKind,
      ([kind, { count, examples }]) => `${kind}: ${count} times, first ${examples.join('; ')}`,
    );
  }
}
