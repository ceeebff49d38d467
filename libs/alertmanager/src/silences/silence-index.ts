import { type Matcher, MatcherSet } from '@tandem/prometheus/series';

import type { LabelSet } from '../labels/label-set.ts';
import { type Silence, silenceMatches } from './silence.ts';

/** Indexes each matcher set under its most selective matcher, so that an alert is tested against few silences. */
export class SilenceIndex {
  readonly #byName = new Map<string, LabelConditions>();
  /** Silences with a matcher set that does not require any label to be present. */
  readonly #unindexed = new Set<Silence>();

  put(silence: Silence): void {
    for (const matchers of silence.matcherSets) {
      const [best] = matchers
        .filter(({ type, matches }) => !type.startsWith('!') && !matches(''))
        .map((matcher) => ({ matcher, cost: (this.#byName.get(matcher.name) ?? NO_CONDITIONS).costOf(matcher) }))
        .toSorted((a, b) => a.cost - b.cost);
      if (best === undefined) this.#unindexed.add(silence);
      else this.#conditionsFor(best.matcher.name).add(best.matcher, silence);
    }
  }

  delete(silence: Silence): void {
    this.#unindexed.delete(silence);
    for (const matcher of silence.matcherSets.flat()) {
      const conditions = this.#byName.get(matcher.name);
      conditions?.delete(matcher, silence);
      if (conditions?.isEmpty === true) this.#byName.delete(matcher.name);
    }
  }

  /** Yields the silences that match an alert, possibly with duplicates. */
  *matching(labels: LabelSet): IterableIterator<Silence> {
    for (const silence of this.#unindexed) if (silenceMatches(silence, labels)) yield silence;
    for (const [name, value] of labels) {
      for (const { matcher, silences: indexed } of this.#byName.get(name)?.matchedBy(value) ?? []) {
        yield* [...indexed].filter((silence) => matchesAssuming(matcher, silence, labels));
      }
    }
  }

  #conditionsFor(name: string): LabelConditions {
    const conditions = this.#byName.getOrInsertComputed(name, () => new LabelConditions());
    return conditions;
  }
}

/** Like `silenceMatches`, but skips the matcher that is already known to match. */
function matchesAssuming(satisfied: Matcher, { matcherSets }: Silence, labels: LabelSet): boolean {
  const holds = ({ type, name, value, matches }: Matcher): boolean =>
    (type === satisfied.type && name === satisfied.name && value === satisfied.value) ||
    matches(labels.get(name) ?? '');
  return matcherSets.some((matchers) => matchers.every(holds));
}

/** A matcher and the silences indexed under it. */
interface Condition {
  readonly matcher: Matcher;
  /** Any value that matches the regular expression contains one of these literals. */
  readonly texts: readonly string[];
  readonly silences: Set<Silence>;
}

/** Longer literals are truncated, which bounds the number of substring lengths to search. */
const MAX_TEXT_LENGTH = 32;
/** An expression without a literal is tried on every value, so any other matcher is preferred. */
const COST_WITHOUT_TEXT = 100;
/** The cache is cleared when the total length of its values and result lists exceeds this. */
const MAX_CACHE_SIZE = 2_000_000;

/**
 * Indexes the `=` and `=~` matchers that silences have on one label. A regular expression runs only on values that
 * contain one of its literals, only once per value, and together with the others that have that literal or none.
 */
class LabelConditions {
  readonly #conditions = new Map<string, Condition>();
  readonly #byText = new Map<string, MatcherSet<Condition>>();
  readonly #textLengths = new Set<number>();
  readonly #cache = new Map<string, readonly Condition[]>();
  #cacheSize = 0;

  get isEmpty(): boolean {
    return this.#conditions.size === 0;
  }

  /** Estimates how many other silences a lookup would visit along with one indexed under this matcher. */
  costOf(matcher: Matcher): number {
    const sharing = this.#conditions.get(conditionKey(matcher))?.silences.size ?? 0;
    return matcher.type === '=' ? sharing : sharing + 1 + this.#literalCost(this.#rarestLiterals(matcher));
  }

  add(matcher: Matcher, silence: Silence): void {
    (this.#conditions.get(conditionKey(matcher)) ?? this.#create(matcher)).silences.add(silence);
  }

  delete(matcher: Matcher, silence: Silence): void {
    const condition = this.#conditions.get(conditionKey(matcher));
    if (condition?.silences.delete(silence) !== true || condition.silences.size > 0) return;
    this.#conditions.delete(conditionKey(matcher));
    for (const text of condition.texts) {
      const indexed = this.#byText.get(text);
      indexed?.delete(condition);
      if (indexed?.size === 0) this.#byText.delete(text);
    }
  }

  /** Yields the conditions that match a value. */
  *matchedBy(value: string): IterableIterator<Condition> {
    const equal = this.#conditions.get(conditionKey({ type: '=', value }));
    if (equal !== undefined) yield equal;
    if (this.#byText.size > 0) yield* this.#cache.get(value) ?? this.#search(value);
  }

  #create(matcher: Matcher): Condition {
    const texts = matcher.type === '=' ? [] : this.#rarestLiterals(matcher);
    const condition = { matcher, texts, silences: new Set<Silence>() };
    this.#conditions.set(conditionKey(matcher), condition);
    for (const text of texts) {
      const indexed = this.#byText.get(text) ?? new MatcherSet<Condition>();
      indexed.add(condition);
      this.#byText.set(text, indexed);
      this.#textLengths.add(text.length);
    }
    if (texts.length > 0) this.#clearCache();
    return condition;
  }

  #search(value: string): readonly Condition[] {
    const hits = new Set<MatcherSet<Condition> | undefined>();
    for (const length of this.#textLengths) {
      for (let at = 0; at + length <= value.length; at++) hits.add(this.#byText.get(value.slice(at, at + length)));
    }
    const matched = [...new Set([...hits].flatMap((indexed) => [...(indexed?.matching(value) ?? [])]))];
    if (this.#cacheSize > MAX_CACHE_SIZE) this.#clearCache();
    this.#cacheSize += value.length + matched.length;
    this.#cache.set(value, matched);
    return matched;
  }

  #clearCache(): void {
    this.#cache.clear();
    this.#cacheSize = 0;
  }

  /** Falls back to the empty string, which every value contains. */
  #rarestLiterals({ requiredTexts = [] }: Matcher): readonly string[] {
    const choices = requiredTexts.flatMap((texts) => [
      texts.map((text) => text.slice(0, MAX_TEXT_LENGTH)),
      texts.map((text) => text.slice(-MAX_TEXT_LENGTH)),
    ]);
    return choices.toSorted((a, b) => this.#literalCost(a) - this.#literalCost(b))[0] ?? [''];
  }

  #literalCost(texts: readonly string[]): number {
    return texts.reduce(
      (sum, text) => sum + (text === '' ? COST_WITHOUT_TEXT : (this.#byText.get(text)?.size ?? 0)),
      0,
    );
  }
}

const NO_CONDITIONS = new LabelConditions();

function conditionKey({ type, value }: Pick<Matcher, 'type' | 'value'>): string {
  return `${type} ${value}`;
}
