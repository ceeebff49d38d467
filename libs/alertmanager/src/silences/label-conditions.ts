import { type Matcher } from '@tandem/prometheus/series';
import { type Silence } from './silence.ts';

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
const MAX_REMEMBERED = 2_000_000;

/**
 * Indexes the `=` and `=~` matchers that silences have on one label. A regular expression runs only on values that
 * contain one of its literals, and only once per value.
 */
export class LabelConditions {
  readonly #conditions = new Map<string, Condition>();
  readonly #byText = new Map<string, Set<Condition>>();
  readonly #textLengths = new Set<number>();
  readonly #fulfilledBy = new Map<string, readonly Condition[]>();
  #remembered = 0;

  get isEmpty(): boolean {
    return this.#conditions.size === 0;
  }

  /** Estimates how many other silences a lookup would visit along with one indexed under this matcher. */
  costOf(matcher: Matcher): number {
    const sharing = this.#conditions.get(keyOf(matcher))?.silences.size ?? 0;
    return matcher.type === '=' ? sharing : sharing + 1 + this.#crowding(this.#rarestTexts(matcher));
  }

  add(matcher: Matcher, silence: Silence): void {
    (this.#conditions.get(keyOf(matcher)) ?? this.#create(matcher)).silences.add(silence);
  }

  delete(matcher: Matcher, silence: Silence): void {
    const condition = this.#conditions.get(keyOf(matcher));
    if (condition?.silences.delete(silence) !== true || condition.silences.size > 0) return;
    this.#conditions.delete(keyOf(matcher));
    for (const text of condition.texts) {
      const filed = this.#byText.get(text);
      if (filed?.delete(condition) === true && filed.size === 0) this.#byText.delete(text);
    }
  }

  /** Yields the conditions that match a value. */
  *fulfilledBy(value: string): IterableIterator<Condition> {
    const equal = this.#conditions.get(keyOf({ type: '=', value }));
    if (equal !== undefined) yield equal;
    if (this.#byText.size > 0) yield* this.#fulfilledBy.get(value) ?? this.#search(value);
  }

  #create(matcher: Matcher): Condition {
    const texts = matcher.type === '=' ? [] : this.#rarestTexts(matcher);
    const condition = { matcher, texts, silences: new Set<Silence>() };
    this.#conditions.set(keyOf(matcher), condition);
    for (const text of texts) {
      this.#byText.set(text, (this.#byText.get(text) ?? new Set<Condition>()).add(condition));
      this.#textLengths.add(text.length);
    }
    if (texts.length > 0) this.#forgetResults();
    return condition;
  }

  #search(value: string): readonly Condition[] {
    const found = new Set<ReadonlySet<Condition> | undefined>();
    for (const length of this.#textLengths) {
      for (let at = 0; at + length <= value.length; at++) found.add(this.#byText.get(value.slice(at, at + length)));
    }
    const candidates = new Set([...found].flatMap((filed) => [...(filed ?? [])]));
    const fulfilled = [...candidates].filter(({ matcher }) => matcher.matches(value));
    if (this.#remembered > MAX_REMEMBERED) this.#forgetResults();
    this.#remembered += value.length + fulfilled.length;
    this.#fulfilledBy.set(value, fulfilled);
    return fulfilled;
  }

  #forgetResults(): void {
    this.#fulfilledBy.clear();
    this.#remembered = 0;
  }

  /** Falls back to the empty string, which every value contains. */
  #rarestTexts({ requiredTexts = [] }: Matcher): readonly string[] {
    const choices = requiredTexts.flatMap((texts) => [
      texts.map((text) => text.slice(0, MAX_TEXT_LENGTH)),
      texts.map((text) => text.slice(-MAX_TEXT_LENGTH)),
    ]);
    return choices.toSorted((a, b) => this.#crowding(a) - this.#crowding(b))[0] ?? [''];
  }

  #crowding(texts: readonly string[]): number {
    return texts.reduce(
      (sum, text) => sum + (text === '' ? COST_WITHOUT_TEXT : (this.#byText.get(text)?.size ?? 0)),
      0,
    );
  }
}

function keyOf({ type, value }: Pick<Matcher, 'type' | 'value'>): string {
  return `${type} ${value}`;
}
