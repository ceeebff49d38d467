import { entryOf } from '@tandem/runtime/maps';

import type { OutputView } from '../output-view.ts';
import type { Cohort, Scrape } from '../sent/cohorts.ts';
import { type Disagreement, disagreementsOf } from './disagreements.ts';

/** The timestamps between which the elected replica had a cohort that a standby had yet to begin, Unix ms. */
interface Lead {
  readonly other: Cohort;
  readonly begunMs: number;
  readonly untilMs: number;
}

/** Tells whether a cohort may be another version of one in its own target, as after a change of an ordinary label. */
export class Neighbours {
  readonly #key: number;
  readonly #cohorts: readonly Cohort[];
  readonly #view: OutputView;
  readonly #leads = new Map<string, readonly Lead[]>();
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

  /**
   * Checks whether the elected replica had gone on with another version of a cohort when a standby scraped it. Suppose
   * that it has the old labels until 12:00 and the new ones from 12:01, and that the standby follows at 12:03. The
   * store would count the series twice if dedup forwarded the standby's samples with the old labels from after 12:01.
   *
   * @param elected the replica that was elected at the time
   */
  wasReplaced(cohort: Cohort, standby: string, { timeMs }: Scrape, elected = this.#view.situation.elected): boolean {
    const lastMs = dataOf(cohort, elected).at(-1)?.timeMs ?? -Infinity;
    return this.#leadsOf(elected, standby).some(({ other, begunMs, untilMs }) => {
      // If the recent records no longer show the old version's end, they do not show the new one's beginning either.
      const hasReplaced = lastMs === -Infinity || (lastMs <= begunMs && begunMs <= timeMs);
      return other !== cohort && hasReplaced && timeMs <= untilMs;
    });
  }

  #leadsOf(elected: string, standby: string): readonly Lead[] {
    return entryOf(this.#leads, JSON.stringify([elected, standby]), () =>
      this.#cohorts.flatMap((other) => {
        const own = dataOf(other, elected).map(({ timeMs }) => timeMs);
        const followedMs = dataOf(other, standby)[0]?.timeMs ?? Infinity;
        return own[0] === undefined ? [] : { other, begunMs: own[0], untilMs: Math.min(Math.max(...own), followedMs) };
      }),
    );
  }

  #isRival(cohort: Cohort, standby: string): boolean {
    const { copies } = cohort;
    const { elected } = this.#view.situation;
    const own = copies.get(elected)?.filter(({ kind }) => kind === 'data') ?? [];
    const theirs = copies.get(standby)?.at(-1);
    const hasIt = theirs !== undefined && (theirs.kind !== 'end' || theirs.timeMs > (own.at(-2)?.timeMs ?? 0));
    if (own.length === 0 || hasIt) return false;
    const { isRunning, source, isSteady } = this.#view.describe(this.#key, cohort);
    return isRunning && isSteady && source === elected;
  }
}

function arrivalsOf({ copies }: Cohort, replica: string): readonly number[] {
  const scrapes = copies.get(replica)?.filter(({ kind }) => kind !== 'end') ?? [];
  return scrapes.map(({ arrivedMs }) => arrivedMs).sort((a, b) => a - b);
}

function dataOf({ copies }: Cohort, replica: string): readonly Scrape[] {
  return copies.get(replica)?.filter(({ kind }) => kind === 'data') ?? [];
}
