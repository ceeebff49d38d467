import { CommandExit } from '@tandem/admin/command-exit';
import { partsOfName } from '@tandem/prometheus/series';

export interface ClusterName {
  readonly tenant: string;
  readonly cluster: string;
}

/** A cluster named on the command line, where the tenant is optional. */
export interface ClusterQuery {
  readonly tenant: string | undefined;
  readonly cluster: string;
}

/**
 * Resolves a cluster named on the command line.
 *
 * @throws {CommandExit} 1 with a suggestion if the cluster is unknown, 2 if several tenants have it
 */
export function findCluster(known: readonly ClusterName[], { tenant, cluster }: ClusterQuery): ClusterName {
  const tenants = new Set(known.filter((name) => name.cluster === cluster).map((name) => name.tenant));
  const [first, second] = tenant === undefined ? tenants : [...tenants].filter((name) => name === tenant);
  if (first === undefined) throw CommandExit.failed(unknownCluster(known, { tenant, cluster }));
  if (second === undefined) return { tenant: first, cluster };
  const message = `cluster ${quote(cluster)} exists in several tenants: name one with --tenant: ${list(tenants)}`;
  throw CommandExit.usage(message);
}

function unknownCluster(known: readonly ClusterName[], { tenant, cluster }: ClusterQuery): string {
  const others = new Set(known.filter((name) => name.cluster === cluster).map((name) => name.tenant));
  const message = `cannot find cluster ${quote(cluster)}${tenant === undefined ? '' : ` of tenant ${quote(tenant)}`}`;
  if (others.size > 0) return `${message}: it belongs to tenant ${list(others)}`;
  const candidates = known.flatMap((name) => (tenant === undefined || name.tenant === tenant ? [name.cluster] : []));
  // The page for a pair of the Prometheus Operator has only a part of its name in the label `cluster`.
  const suggestion = candidates.find((name) => partsOfName(name)?.site === cluster) ?? nearest(cluster, candidates);
  return suggestion === undefined
    ? `${message}: see "tandem ha list"`
    : `${message}: did you mean ${quote(suggestion)}?`;
}

function quote(name: string): string {
  return JSON.stringify(name);
}

function list(names: Iterable<string>): string {
  return [...names].toSorted().map(quote).join(', ');
}

/** Returns the candidate closest to a mistyped name, or undefined if none is similar. */
function nearest(name: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined;
  let minDistance = Math.max(2, Math.floor(name.length / 2)) + 1;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) >= minDistance) continue;
    const distance = editDistance(name.toLowerCase(), candidate.toLowerCase());
    if (distance < minDistance) {
      best = candidate;
      minDistance = distance;
    }
  }
  return best;
}

/** Computes the Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      const replaced = (row[j] ?? 0) + Number(a[i] !== b[j]);
      next.push(Math.min(replaced, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
