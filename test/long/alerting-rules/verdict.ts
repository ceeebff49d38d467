import type { Trial } from './trial.ts';

const SIDES = /exp:(.*), \n\s+got:(.*)/su;
const NUMBER = /\d+\.?\d*(?:e[-+]?\d+)?/gu;
/** The precision that the manual states for results. */
const TOLERANCE = 1e-12;

export type Verdict =
  | 'equal'
  | 'where Prometheus prints a memory address'
  | 'equal but for rounding in a text'
  | 'failing in both'
  | 'different';

/** Sorts a rule by what promtool has said about Tandem's results. */
export function verdictOf({ hasFailed }: Pick<Trial, 'hasFailed'>, complaints: readonly string[]): Verdict {
  if (hasFailed) return complaints.some((text) => /^\s*rule: .* err: /su.test(text)) ? 'failing in both' : 'different';
  if (complaints.length === 0) return 'equal';
  // A template that prints a query's result whole gets the addresses of its samples from Go.
  if (complaints.every((text) => /got:.*\[0x[\da-f]{8,}/su.test(text)))
    return 'where Prometheus prints a memory address';
  return complaints.every(isRounding) ? 'equal but for rounding in a text' : 'different';
}

/** A template that prints all digits of a value shows the order in which it was summed. */
function isRounding(complaint: string): boolean {
  const [, expected = '', got] = SIDES.exec(complaint) ?? [];
  if (got === undefined || expected.replaceAll(NUMBER, '0') !== got.replaceAll(NUMBER, '0')) return false;
  const theirs = got.match(NUMBER) ?? [];
  return (expected.match(NUMBER) ?? []).every(
    (ours, at) => ours === theirs[at] || Math.abs(Number(ours) - Number(theirs[at])) <= TOLERANCE * Number(ours),
  );
}
