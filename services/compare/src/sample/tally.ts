import { labelsKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { JOB_LABELS, type Labels, only, TARGET_LABELS } from '../servers/selectors.ts';

export interface Total {
  readonly count: number;
  /** Those of which the store has no series. */
  readonly absent: readonly Labels[];
}

export type Totals = Readonly<Record<'metrics' | 'jobs' | 'targets', Total>>;

/** Counts the metrics, jobs and scrape targets of the references, and which of them the store has. */
export class Tally {
  readonly #metrics = new Presence([METRIC_NAME]);
  readonly #jobs = new Presence(JOB_LABELS);
  readonly #targets = new Presence(TARGET_LABELS);

  add(labels: Labels, isStored: boolean): void {
    this.#metrics.add(labels, isStored);
    if (labels.some(({ name }) => name === 'job')) this.#jobs.add(labels, isStored);
    if (labels.some(({ name }) => name === 'instance')) this.#targets.add(labels, isStored);
  }

  get totals(): Totals {
    return { metrics: this.#metrics.total, jobs: this.#jobs.total, targets: this.#targets.total };
  }
}

class Presence {
  readonly #names: readonly string[];
  readonly #stored = new Set<string>();
  readonly #absent = new Map<string, Labels>();

  constructor(names: readonly string[]) {
    this.#names = names;
  }

  add(all: Labels, isStored: boolean): void {
    const labels = only(all, this.#names);
    const key = labelsKey(labels);
    if (this.#stored.has(key)) return;
    if (isStored) {
      this.#stored.add(key);
      this.#absent.delete(key);
    } else this.#absent.set(key, labels);
  }

  get total(): Total {
    return { count: this.#stored.size + this.#absent.size, absent: [...this.#absent.values()] };
  }
}
