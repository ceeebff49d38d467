import type { PairFinding } from '@tandem/api/pairs';

type Remedy = Pick<PairFinding, 'verdict' | 'health' | 'remedy'>;

/** Returns one remedy for each verdict that the pairs have, with those for failures first. */
export function remediesOf(pairs: readonly { readonly findings: readonly Remedy[] }[]): readonly Remedy[] {
  const byVerdict = new Map(pairs.flatMap(({ findings }) => findings).map((finding) => [finding.verdict, finding]));
  return [...byVerdict.values()].sort((a, b) => Number(b.health === 'failing') - Number(a.health === 'failing'));
}
