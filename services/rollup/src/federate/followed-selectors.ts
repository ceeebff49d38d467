import { patternSize } from '@tandem/prometheus/series';
import type { Selector } from '@tandem/promql/syntax';

import { NewestSamples, type Usage } from './newest-samples.ts';

/** A selector with the text that it was parsed from. */
export interface Match {
  readonly text: string;
  readonly selector: Selector;
}

/** A selector whose series a tenant keeps. */
export interface Followed extends Match {
  /** The number of the first `LogReading` that began with this selector. A scrape waits until that one has loaded. */
  readonly reading: number;
  /** When a scrape last had it, Unix ms. */
  askedAtMs: number;
  /** When its series had to give way, Unix ms. */
  refusedAtMs?: number;
}

/** A selector that has given way is tried again after this time, which costs another reading of the log. */
const RETRY_MS = 120_000;
const BYTES = { selector: 1000, character: 2, patternCharacter: 200 };

/** The selectors that are followed for one tenant, and their series. */
export class FollowedSelectors {
  readonly samples: NewestSamples;
  readonly #byText = new Map<string, Followed>();
  #isEmpty = true;

  constructor(usage: Usage) {
    this.samples = new NewestSamples(usage);
  }

  get all(): readonly Followed[] {
    return [...this.#byText.values()];
  }

  /** Whether it wants no samples, because it has no selectors or all have given way. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** Whether a selector has been followed without a break. */
  keeps(followed: Followed): boolean {
    return this.#byText.get(followed.text) === followed && followed.refusedAtMs === undefined;
  }

  /** Returns the state of each selector. Those that are new, or may try again, begin with the given reading. */
  follow(matches: readonly (Match & Pick<Followed, 'reading'>)[], nowMs: number): readonly Followed[] {
    const isKnown = ({ text }: Match): boolean => {
      const known = this.#byText.get(text);
      return known !== undefined && Math.abs(nowMs - (known.refusedAtMs ?? nowMs)) < RETRY_MS;
    };
    const added = matches.filter((match) => !isKnown(match));
    for (const match of added) this.#byText.set(match.text, { ...match, askedAtMs: -Infinity });
    if (added.length > 0) this.#select();
    return matches.flatMap(({ text }) => this.#byText.get(text) ?? []);
  }

  refuse(selectors: readonly Followed[], nowMs: number): void {
    for (const followed of selectors) followed.refusedAtMs = nowMs;
    this.#select();
  }

  drop(isDropped: (followed: Followed) => boolean): void {
    const dropped = this.all.filter(isDropped);
    for (const { text } of dropped) this.#byText.delete(text);
    if (dropped.length > 0) this.#select();
  }

  #select(): void {
    const kept = this.all.filter((followed) => this.keeps(followed));
    this.#isEmpty = kept.length === 0;
    this.samples.select(kept.map(({ selector }) => selector));
  }
}

/** Estimates the memory of a selector itself. */
export function bytesOfSelector({ text, selector }: Match): number {
  const patterns = selector.matchers.filter(({ type }) => type.includes('~'));
  const size = patterns.reduce((sum, { value }) => sum + patternSize(value), 0);
  return BYTES.selector + text.length * BYTES.character + size * BYTES.patternCharacter;
}
