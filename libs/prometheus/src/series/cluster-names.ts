import { compileAnchored } from './matcher.ts';
import { partsOfName } from './operator-names.ts';

/** What an operator has said about the values of the cluster label. Each entry is a pattern for a whole value. */
export interface DeclaredNames {
  readonly clusters: readonly string[];
  readonly labels: readonly string[];
}

/**
 * A name is `unlisted` if there is a list of clusters that lacks it, which makes it a label too. It is `open` if the
 * operator has said nothing about it. It is then a cluster if a sender's URL says so, or if an `up` bears it.
 */
export type NameRole = 'cluster' | 'label' | 'unlisted' | 'open';

export type RoleOf = (name: string) => NameRole;

/** A name that both lists have is a label, so that the second can make exceptions to the first. */
export function rolesOf({ clusters, labels }: DeclaredNames): RoleOf {
  const isCluster = matchesAny(clusters);
  const isLabel = matchesAny(labels);
  return (name) => {
    // Series without the cluster label have no name about which anything could be said.
    if (name === '') return 'open';
    if (isLabel(name)) return 'label';
    if (clusters.length === 0) return 'open';
    return isCluster(name) ? 'cluster' : 'unlisted';
  };
}

export function isOnlyLabel(role: NameRole): boolean {
  return role === 'label' || role === 'unlisted';
}

/**
 * Returns a test for whole names. `eu//monitoring/k8s` also matches if `eu` or `monitoring/k8s` does, because those are
 * the values of its labels. A pattern that does not compile matches none.
 */
export function matchesAny(patterns: readonly string[]): (name: string) => boolean {
  const compiled = patterns.map(compileAnchored);
  const matches = (text: string): boolean => compiled.some((each) => each.ok && each.value.matches(text));
  return (name) => {
    if (matches(name)) return true;
    const parts = compiled.length === 0 ? undefined : partsOfName(name);
    return parts !== undefined && ((parts.site !== '' && matches(parts.site)) || matches(parts.resource));
  };
}
