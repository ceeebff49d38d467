// A rule set is a tenant's rule file or a PrometheusRule resource (see "Rule sets" in rollup's SPEC.md).
import { compareText } from '@tandem/prometheus/series';
import type { RuleSet } from '@tandem/records';

/** A rule set as its source has it now. Its name takes the place of a file, and must be unique across all sources. */
export interface Offer extends Pick<RuleSet, 'name' | 'tenant' | 'isPerCluster'> {
  /** It is null if `problem` says why there is none. */
  readonly text: string | null;
  readonly problem: string | null;
}

/** What one origin has to offer. That is a part of a source which fails as a whole, such as one pattern of files. */
export type Listing = Pick<RuleSet, 'origin' | 'tenant'> &
  (
    | { readonly state: 'listed'; readonly offers: readonly Offer[] }
    | { readonly state: 'failed'; readonly problem: string }
    | { readonly state: 'pending' }
  );

/** The origin of all resources, and the start of their names. */
export const KUBERNETES = 'PrometheusRule';

/** The name takes the place of a file in the identity of groups, so two tenants can have the same file. */
export function setNameOf(tenant: string | null, path: string): string {
  return tenant === null ? path : `${tenant}:${path}`;
}

/** Returns sets in the order of their names, in which their groups run on every instance. */
export function inOrder(sets: Iterable<RuleSet>): readonly RuleSet[] {
  return [...sets].sort((a, b) => compareText(a.name, b.name));
}

/**
 * Returns what the log should have. A broken set keeps its last good text, and an origin that cannot be listed keeps
 * all its sets. Whatever no origin offers is gone. The stored names are left to `withNamesAfter`.
 *
 * @param problemOf says why a text cannot run, if it cannot
 */
export function wantedSets(
  stored: ReadonlyMap<string, RuleSet>,
  listings: readonly Listing[],
  problemOf: (offer: Offer) => string | null,
): ReadonlyMap<string, RuleSet> {
  const wanted = new Map<string, RuleSet>();
  const take = (origin: string, offer: Offer): void => {
    const problem = offer.problem ?? problemOf(offer);
    const good = problem === null ? offer : { ...offer, text: null, ...stored.get(offer.name) };
    const { name, tenant, isPerCluster, text } = good;
    wanted.set(name, { name, origin, tenant, isPerCluster, text, problem, storedNames: {} });
  };
  for (const listing of listings) {
    const { origin, tenant } = listing;
    if (listing.state === 'listed') for (const offer of listing.offers) take(origin, offer);
    else
      for (const set of stored.values()) if (mayOffer(listing, set) && !wanted.has(set.name)) wanted.set(set.name, set);
    if (listing.state === 'failed')
      take(origin, { name: origin, tenant, isPerCluster: false, text: null, problem: listing.problem });
  }
  return wanted;
}

/** A pattern that has not been read yet may be a new one, which takes over any file of its tenant. */
function mayOffer({ origin, tenant, state }: Listing, set: RuleSet): boolean {
  return set.origin === origin || (state === 'pending' && set.tenant === tenant && set.origin !== KUBERNETES);
}
