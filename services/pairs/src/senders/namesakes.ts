// The Prometheus Operator gives the pairs of all Kubernetes clusters one name, and their replicas the same names too.
import { groupBy } from '@tandem/admin/group-by';

import { areConcurrent, type Copy, isPaired } from './copies.ts';

/**
 * Finds senders that have one cluster and replica name, but each its own address and its own label `cluster`. Behind a
 * proxy that hides their addresses, they look like a single sender whose scrape targets have that label. It returns a
 * series of each of two.
 *
 * @param copies those of one tenant
 */
export function findNamesakes(copies: readonly Copy[]): readonly (readonly [Copy, Copy])[] {
  const ofOperator = copies.filter(({ sender }) => isPaired(sender) && sender.clusterLabel === 'prometheus');
  return [...groupBy(ofOperator, ({ sender }) => sender.cluster ?? '').values()].flatMap((own) => {
    if (own.some(({ site }) => site === undefined)) return [];
    const areApart = (one: Copy, other: Copy): boolean =>
      one.sender.replica === other.sender.replica && (one.site ?? '') < (other.site ?? '') && areConcurrent(one, other);
    return own.flatMap((one) => own.filter((other) => areApart(one, other)).map((other) => [one, other] as const));
  });
}
