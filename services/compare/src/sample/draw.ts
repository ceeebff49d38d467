// Draws the random sample: an equal share for each job, from as many metrics of one scrape target as it allows.
import { labelsKey } from '@tandem/promql';

import { FAMILY_LABELS, JOB_LABELS, type Labels, only, type Selector, TARGET_LABELS } from '../servers/selectors.ts';
import type { Sides } from '../servers/sides.ts';
import { listFamilies } from './list-families.ts';
import { inTurns, rankOf, shuffled } from './order.ts';
import { type Part, partsOf } from './parts.ts';

interface Candidate {
  readonly family: Labels;
  readonly targetRank: number;
}

/** What one selector finds of one job. */
interface Stratum {
  readonly scope: Selector;
  readonly job: string;
  series: number;
  candidates: Candidate[];
}

/** A single series could be one whose values say little, such as `up`. */
const MIN_SHARE = 2;

export class Draw {
  readonly #seed: number;
  readonly #maxSeries: number;
  readonly #strata = new Map<Selector, Map<string, Stratum>>();
  readonly #ranks = new Map<string, number>();

  constructor(seed: number, maxSeries: number) {
    this.#seed = seed;
    this.#maxSeries = maxSeries;
  }

  offer(scope: Selector, family: Labels, series: number): void {
    const jobs = this.#strata.getOrInsertComputed(scope, () => new Map());
    const job = labelsKey(only(family, JOB_LABELS));
    const stratum = jobs.getOrInsertComputed(job, () => ({ scope, job, series: 0, candidates: [] }));
    const target = labelsKey(only(family, TARGET_LABELS));
    stratum.series += series;
    stratum.candidates.push({
      family,
      targetRank: this.#ranks.getOrInsertComputed(target, () => rankOf(this.#seed, target)),
    });
    if (stratum.candidates.length > 2 * this.#maxSeries) stratum.candidates = this.#best(stratum, this.#maxSeries);
  }

  /** Yields parts with at most `count` series in all. Small jobs come first, and leave their rest to the others. */
  async *parts(sides: Sides, count: number): AsyncGenerator<Part> {
    const byScope = Array.from(this.#strata.values(), (jobs, at) =>
      shuffled(jobs.values(), this.#seed, ({ job }) => `${at} ${job}`),
    );
    const strata = inTurns(shuffled(byScope.entries(), this.#seed, ([at]) => String(at)).map(([, jobs]) => jobs))
      .slice(0, Math.ceil(count / MIN_SHARE))
      .sort((a, b) => a.series - b.series);
    let left = count;
    for (const [done, stratum] of strata.entries()) {
      const share = Math.ceil(left / (strata.length - done));
      const families = this.#best(stratum, share).map(({ family }) => family);
      const known: Labels[] = [];
      for await (const listed of listFamilies(sides, stratum.scope, families)) {
        for (const { scraped, references } of listed) if (references.length > 0) known.push(scraped);
      }
      const wanted = this.#choose(known, share);
      left -= wanted.length;
      yield* partsOf(wanted, known);
    }
  }

  #best({ candidates }: Stratum, count: number): Candidate[] {
    const lastRank = candidates.sort((a, b) => a.targetRank - b.targetRank)[count]?.targetRank ?? Infinity;
    const near = candidates.filter(({ targetRank }) => targetRank <= lastRank);
    return shuffled(near, this.#seed, ({ family }) => labelsKey(family))
      .sort((a, b) => a.targetRank - b.targetRank)
      .slice(0, count);
  }

  /** The series of small families end up side by side, so that one query can read them. */
  #choose(known: readonly Labels[], count: number): readonly Labels[] {
    const families = [
      ...Map.groupBy(shuffled(known, this.#seed, labelsKey), (labels) =>
        labelsKey(only(labels, FAMILY_LABELS)),
      ).values(),
    ];
    const chosen = new Set(inTurns(families).slice(0, count));
    return families
      .sort((a, b) => a.length - b.length)
      .flat()
      .filter((labels) => chosen.has(labels));
  }
}
