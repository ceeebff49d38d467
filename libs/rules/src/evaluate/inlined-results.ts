import { type Element, EvaluationError } from '@tandem/promql';

import { LOOKBACK_MS } from '../plan/series-program.ts';

/** The results of rules and lanes that no longer run are freed at this interval. */
const SWEEP_MS = 3_600_000;

interface Last {
  /** When the rule last had results, Unix ms. If those are unknown, it is the time of the first failure. */
  readonly timeMs: number;
  readonly results: readonly Element[] | undefined;
  /** The last evaluation, whether or not it has failed. */
  triedMs: number;
}

/**
 * Keeps the last results of inlined rules. A rule that fails records nothing, not even stale markers. The rules that
 * read it therefore get its last results for five minutes, and no series after that.
 */
export class InlinedResults {
  readonly #last = new Map<string, Last>();
  #sweptMs = -Infinity;
  #size = 0;

  /** The number of results. */
  get size(): number {
    return this.#size;
  }

  /**
   * Returns what a reader finds of a rule at a time, Unix ms.
   *
   * @throws {EvaluationError} that of the rule, while results that are unknown here would count, as after a restart
   */
  at(key: string, timeMs: number, evaluate: () => readonly Element[]): readonly Element[] {
    this.#sweep(timeMs);
    try {
      const results = evaluate();
      this.#keep(key, { timeMs, results, triedMs: timeMs });
      return results;
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      const last = this.#last.get(key) ?? this.#keep(key, { timeMs, results: undefined, triedMs: timeMs });
      last.triedMs = timeMs;
      if (timeMs >= last.timeMs + LOOKBACK_MS) return [];
      // A recording lane may be behind the alerts, whose results are then of a later time.
      if (last.results === undefined || timeMs < last.timeMs) throw error;
      return last.results;
    }
  }

  #keep(key: string, last: Last): Last {
    this.#size += (last.results?.length ?? 0) - (this.#last.get(key)?.results?.length ?? 0);
    this.#last.set(key, last);
    return last;
  }

  #sweep(timeMs: number): void {
    if (timeMs < this.#sweptMs + SWEEP_MS) return;
    for (const [key, { results = [], triedMs }] of this.#last) {
      if (triedMs >= this.#sweptMs) continue;
      this.#size -= results.length;
      this.#last.delete(key);
    }
    this.#sweptMs = timeMs;
  }
}
