import { type Matcher } from '@tandem/prometheus/series';
import { type LabelSet } from '../labels/label-set.ts';
import { LabelConditions } from './label-conditions.ts';
import { type Silence, silences } from './silence.ts';

const NO_CONDITIONS = new LabelConditions();

/** Indexes each matcher set under its most selective matcher, so that an alert is tested against few silences. */
export class SilencesByLabel {
  readonly #byName = new Map<string, LabelConditions>();
  /** Silences with a matcher set that does not require any label to be present. */
  readonly #unfiled = new Set<Silence>();

  put(silence: Silence): void {
    for (const matchers of silence.matcherSets) {
      const [best] = matchers
        .filter(({ type, matches }) => !type.startsWith('!') && !matches(''))
        .map((matcher) => ({ matcher, cost: (this.#byName.get(matcher.name) ?? NO_CONDITIONS).costOf(matcher) }))
        .toSorted((a, b) => a.cost - b.cost);
      if (best === undefined) this.#unfiled.add(silence);
      else this.#conditionsOf(best.matcher.name).add(best.matcher, silence);
    }
  }

  delete(silence: Silence): void {
    this.#unfiled.delete(silence);
    for (const matcher of silence.matcherSets.flat()) {
      const conditions = this.#byName.get(matcher.name);
      conditions?.delete(matcher, silence);
      if (conditions?.isEmpty === true) this.#byName.delete(matcher.name);
    }
  }

  /** Yields the silences that match an alert, possibly with duplicates. */
  *meantFor(labels: LabelSet): IterableIterator<Silence> {
    for (const silence of this.#unfiled) if (silences(silence, labels)) yield silence;
    for (const [name, value] of labels) {
      for (const { matcher, silences: filed } of this.#byName.get(name)?.fulfilledBy(value) ?? []) {
        yield* [...filed].filter((silence) => silencesGiven(matcher, silence, labels));
      }
    }
  }

  #conditionsOf(name: string): LabelConditions {
    const conditions = this.#byName.get(name) ?? new LabelConditions();
    this.#byName.set(name, conditions);
    return conditions;
  }
}

/** Like `silenceMatches`, but skips the matcher that is already known to match. */
function silencesGiven(known: Matcher, { matcherSets }: Silence, labels: LabelSet): boolean {
  const holds = ({ type, name, value, matches }: Matcher): boolean =>
    (type === known.type && name === known.name && value === known.value) || matches(labels.get(name) ?? '');
  return matcherSets.some((matchers) => matchers.every(holds));
}
