import type { Cohort } from './cohorts.ts';
import { type Disagreement, disagreementsOf } from './disagreements.ts';
import type { OutputView } from './output-view.ts';

/** Tells whether a cohort may be another version of one in its own target, as after a change of an ordinary label. */
export class Neighbours {
  readonly #key: number;
  readonly #cohorts: readonly Cohort[];
  readonly #view: OutputView;
  /** Both are by standby. */
  readonly #rivals = new Map<string, readonly Cohort[]>();
  readonly #disagreements = new Map<string, readonly (readonly [Cohort, Disagreement])[]>();

  constructor(key: number, cohorts: readonly Cohort[], view: OutputView) {
    this.#key = key;
    this.#cohorts = cohorts;
    this.#view = view;
  }

  /** Checks whether the elected replica runs another cohort, which a standby lacks or has ended. */
  hasRival(cohort: Cohort, standby: string): boolean {
    const rivals = this.#rivals.get(standby) ?? this.#cohorts.filter((other) => this.#isRival(other, standby));
    this.#rivals.set(standby, rivals);
    return rivals.some((other) => other !== cohort);
  }

  /** Returns the times in which the elected replica had another cohort that a standby lacked. */
  disagreements(cohort: Cohort, standby: string): readonly Disagreement[] {
    const { elected } = this.#view.situation;
    const all =
      this.#disagreements.get(standby) ??
      this.#cohorts.flatMap((other) => {
        const found = disagreementsOf(arrivalsOf(other, elected), arrivalsOf(other, standby));
        return found.map((one) => [other, one] as const);
      });
    this.#disagreements.set(standby, all);
    return all.flatMap(([other, one]) => (other === cohort ? [] : [one]));
  }

  #isRival({ rows, copies }: Cohort, standby: string): boolean {
    const { elected } = this.#view.situation;
    const own = copies.get(elected)?.filter(({ kind }) => kind === 'data') ?? [];
    const theirs = copies.get(standby)?.at(-1);
    const hasIt = theirs !== undefined && (theirs.kind !== 'end' || theirs.timeMs > (own.at(-2)?.timeMs ?? 0));
    if (own.length === 0 || hasIt) return false;
    const { isRunning, source, isSteady } = this.#view.describe(this.#key, rows);
    return isRunning && isSteady && source === elected;
  }
}

function arrivalsOf({ copies }: Cohort, replica: string): readonly number[] {
  const scrapes = copies.get(replica)?.filter(({ kind }) => kind !== 'end') ?? [];
  return scrapes.map(({ arrivedMs }) => arrivedMs).sort((a, b) => a - b);
}
