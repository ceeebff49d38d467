// Divides a selector whose series are too many for one answer. Shorter ranges would not help, as each repeats all labels.
import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { selectorText } from '@tandem/query-api';

/** One in this many series of the stream is kept as an example. */
export const SERIES_PER_EXAMPLE = 128;
/** With five minutes of samples, this many series make an answer of about 10 MB. */
const SERIES_PER_SHARE = 10_000;
/** Values differ most at their end, also before a port such as `:10250`. */
const LAST_CHARACTERS = 8;

type Examples = readonly (readonly Label[])[];
type MatcherText = Pick<Matcher, 'name' | 'type' | 'value'>;

/** A pattern for a label, with the examples that it matches and the others. */
interface Halves {
  readonly name: string;
  readonly value: string;
  readonly matched: Examples;
  readonly others: Examples;
}

/**
 * Returns selectors that together have each series of one exactly once, such as `{pod=~".*[0123].{0}"}` and
 * `{pod!~".*[0123].{0}"}`. The examples decide only how even they are.
 */
export function sharesOf(matchers: readonly MatcherText[], examples: Examples): readonly string[] {
  const halves = examples.length * SERIES_PER_EXAMPLE > SERIES_PER_SHARE ? evenestHalves(examples) : undefined;
  if (halves === undefined) return [selectorText(matchers)];
  const { name, value, matched, others } = halves;
  return [
    ...sharesOf([...matchers, { name, type: '=~', value }], matched),
    ...sharesOf([...matchers, { name, type: '!~', value }], others),
  ];
}

function evenestHalves(examples: Examples): Halves | undefined {
  const names = new Set(examples.flatMap((labels) => labels.map(({ name }) => name)));
  const all = [...names].flatMap((name) =>
    Array.from({ length: LAST_CHARACTERS }, (_, fromEnd) => halvesAt(examples, name, fromEnd)),
  );
  const smallerOf = ({ matched, others }: Halves): number => Math.min(matched.length, others.length);
  return all.filter((halves) => smallerOf(halves) > 0).sort((a, b) => smallerOf(b) - smallerOf(a))[0];
}

/** Goes by one character of a label's values. */
function halvesAt(examples: Examples, name: string, fromEnd: number): Halves {
  const characterOf = (labels: readonly Label[]): string => labelValue(labels, name).at(-1 - fromEnd) ?? '';
  const chosen = new Set<string>();
  let count = 0;
  for (const [character, { length }] of Map.groupBy(examples, characterOf)) {
    if (!/^\w$/u.test(character) || count + length > examples.length / 2) continue;
    chosen.add(character);
    count += length;
  }
  const isMatched = (labels: readonly Label[]): boolean => chosen.has(characterOf(labels));
  return {
    name,
    value: `.*[${[...chosen].sort().join('')}].{${fromEnd}}`,
    matched: examples.filter(isMatched),
    others: examples.filter((labels) => !isMatched(labels)),
  };
}
