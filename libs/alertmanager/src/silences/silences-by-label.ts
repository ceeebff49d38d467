import { type Matcher } from '@tandem/prometheus/series';
import { type LabelSet } from '../labels/label-set.ts';
import { LabelConditions } from './label-conditions.ts';
import { type Silence, silences } from './silence.ts';

const NO_CONDITIONS = new LabelConditions();

/** Files each set of matchers under its most telling one, so that an alert is held against few of many silences. */
export class SilencesByLabel {
  readonly #byName = new Map<string, LabelConditions>();
  /** Silences with a set that needs no label to be there. */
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

  /** Lists the silences that are meant for an alert; one may come several times. */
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

/** Like `silences`, without trying again the matcher that is known to hold. */
function silencesGiven(known: Matcher, { matcherSets }: Silence, labels: LabelSet): boolean {
  const holds = ({ type, name, value, matches }: Matcher): boolean =>
    (type === known.type && name === known.name && value === known.value) || matches(labels.get(name) ?? '');
  return matcherSets.some((matchers) => matchers.every(holds));
}
