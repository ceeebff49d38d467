import type { Health } from '@tandem/api/common';
import { type Pair, type PairList, PAIRS_PER_PAGE } from '@tandem/api/pairs';
import { z } from 'zod';

import { VERDICTS_WORST_FIRST } from '../pairs/findings.ts';
import type { PairsSnapshot } from '../pairs/pairs-reader.ts';

/** Every word is tried on every cluster without a pause. */
const MAX_FILTER_LENGTH = 1000;

const QUERY = z.object({
  q: z.string().max(MAX_FILTER_LENGTH, 'The filter is too long.').default(''),
  verdict: z.string().optional(),
  page: z.coerce.number().int().min(1).default(1),
});

const RANKS: Readonly<Record<Health, number>> = { failing: 0, warning: 2, idle: 3, ok: 4 };

/** Returns a page of the clusters that have the verdict, and every word of `q` in a tenant, cluster or replica name. */
export function listPairs(
  { pairs, counts, strays }: Pick<PairsSnapshot, 'pairs' | 'counts' | 'strays'>,
  query: URLSearchParams,
): PairList {
  const { q, verdict, page: wanted } = QUERY.parse(Object.fromEntries(query));
  const words = q.toLowerCase().split(/\s+/u).filter(Boolean);
  const matching = pairs
    .filter((pair) => verdict === undefined || verdictsOf(pair).has(verdict))
    .filter((pair) => words.length === 0 || hasAll(namesOf(pair), words))
    .toSorted((a, b) => rankOf(a) - rankOf(b) || placeOfWorst(a.findings) - placeOfWorst(b.findings));
  const page = Math.min(wanted, Math.max(1, Math.ceil(matching.length / PAIRS_PER_PAGE)));
  const shown = matching.slice((page - 1) * PAIRS_PER_PAGE, page * PAIRS_PER_PAGE);
  return { counts, strays, verdicts: countVerdicts(pairs), matching: matching.length, page, pairs: shown };
}

/** A failover that is about to happen comes before other warnings. */
function rankOf({ health, failoverAtMs }: Pair): number {
  return RANKS[health] - Number(failoverAtMs !== null);
}

function placeOfWorst(findings: readonly { readonly verdict: string }[]): number {
  return Math.min(VERDICTS_WORST_FIRST.length, ...findings.map(({ verdict }) => VERDICTS_WORST_FIRST.indexOf(verdict)));
}

function namesOf({ tenant, cluster, replicas }: Pair): string {
  return [`${tenant}/${cluster}`, ...replicas.map(({ name }) => name)].join(' ').toLowerCase();
}

function hasAll(text: string, words: readonly string[]): boolean {
  return words.every((word) => text.includes(word));
}

function verdictsOf({ findings }: Pair): ReadonlyMap<string, Health> {
  return new Map(findings.length === 0 ? [['ok', 'ok']] : findings.map(({ verdict, health }) => [verdict, health]));
}

function countVerdicts(pairs: readonly Pair[]): PairList['verdicts'] {
  const counts = new Map<string, PairList['verdicts'][number]>();
  for (const [verdict, health] of pairs.flatMap((pair) => [...verdictsOf(pair)])) {
    counts.set(verdict, { verdict, health, count: (counts.get(verdict)?.count ?? 0) + 1 });
  }
  return [...counts.values()].toSorted(
    (a, b) => RANKS[a.health] - RANKS[b.health] || placeOfWorst([a]) - placeOfWorst([b]),
  );
}
