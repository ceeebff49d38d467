import type { FloatHistogram } from '../histogram/float-histogram.ts';
import type { Label } from '../series/label.ts';

/** `gaugehistogram` is for native histograms that are not counters. */
export type FamilyType = 'counter' | 'gauge' | 'untyped' | 'histogram' | 'gaugehistogram';

/** The metadata that precedes a family's samples. */
export interface FamilyHead {
  readonly name: string;
  readonly type: FamilyType;
  /** One line of help text. */
  readonly help?: string;
}

export interface WrittenSample {
  /** The labels without the metric name. Empty values are written too. */
  readonly labels: readonly Label[];
  /** A histogram in a histogram family, and a number otherwise. */
  readonly value: number | FloatHistogram;
  /** Unix ms. */
  readonly timestampMs: number;
}

/** Writes metrics, family by family. */
export interface ExpositionWriter {
  /** Starts a family. The samples that follow belong to it. */
  family(head: FamilyHead): void;
  sample(sample: WrittenSample): void;
  /** Removes and returns the chunks that are complete, so that a large output need not be held as a whole. */
  take(): readonly Uint8Array[];
  /** The size of the chunks that cannot be taken yet, because their family has not ended. */
  readonly heldBytes: number;
  /** Returns the output that has not been taken. The writer must not be used afterwards. */
  finish(): Uint8Array;
}

/**
 * Escaping schemes for names with characters other than letters, digits, `_` and `:`. `allow-utf-8` keeps them, quoted
 * in the text format. `dots` and `values` are reversible, while `underscores` is not.
 */
export const ESCAPINGS = ['underscores', 'allow-utf-8', 'dots', 'values'] as const;

export type Escaping = (typeof ESCAPINGS)[number];

const LEGACY_NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/u;

/** Each scheme's replacement for an invalid character. */
const REPLACEMENTS: Readonly<Record<Exclude<Escaping, 'allow-utf-8'>, (character: string) => string>> = {
  underscores: () => '_',
  dots: (character) => (character === '.' ? '_dot_' : '__'),
  values: (character) => `_${(character.codePointAt(0) ?? 0).toString(16)}_`,
};

/** Checks for a legacy metric name, which needs no quotes in any format version. */
export function isLegacyName(name: string): boolean {
  return LEGACY_NAME.test(name);
}

/** Escapes a metric or label name. Legacy names are unchanged. */
export function escapeName(name: string, escaping: Escaping): string {
  if (escaping === 'allow-utf-8' || name === '' || isLegacyName(name)) return name;
  const replace = REPLACEMENTS[escaping];
  const escaped = Array.from(name, (character, index) => {
    if (character === '_' && escaping !== 'underscores') return '__';
    return /[a-zA-Z_:]/u.test(character) || (index > 0 && /\d/u.test(character)) ? character : replace(character);
  }).join('');
  return escaping === 'values' ? `U__${escaped}` : escaped;
}
