import { firstFew, shorten } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import type { PairAudit } from '@tandem/api/pairs';
import type { LogRecord } from '@tandem/log';
import { type Audit, auditRecord, clusterIdOf, type DifferingTarget, readHeader } from '@tandem/records';

/** Results are shown for a day. */
export const REMEMBERED_MS = 86_400_000;
const MAX_EXAMPLES = 20;
const MAX_NAMED = 10;

type Result = Audit & { readonly differing: readonly DifferingTarget[] };

export function hasFault({ faults, lost }: Audit): boolean {
  return faults + lost > 0;
}

/** Each cluster's stored audits of the last day. */
export class AuditResults {
  readonly #clusters = new Map<string, Result[]>();

  /** Takes any record of `commands`. */
  apply(record: LogRecord): void {
    const decoded = auditRecord.is(record.headers) ? auditRecord.decode(record) : undefined;
    if (decoded?.ok !== true) return;
    const clusterId = clusterIdOf(decoded.value.tenant, decoded.value.cluster);
    const audits = this.#clusters.get(clusterId) ?? [];
    this.#clusters.set(clusterId, audits);
    audits.push({ ...decoded.value, differing: readHeader(record.headers, 'differing') ?? [] });
  }

  expire(nowMs: number): void {
    for (const [clusterId, audits] of this.#clusters) {
      const kept = audits.filter(({ toMs }) => nowMs - toMs <= REMEMBERED_MS);
      if (kept.length === 0) this.#clusters.delete(clusterId);
      else this.#clusters.set(clusterId, kept);
    }
  }

  hasFaults({ tenant, cluster }: Pick<Audit, 'tenant' | 'cluster'>): boolean {
    return this.#clusters.get(clusterIdOf(tenant, cluster))?.some(hasFault) === true;
  }

  /** Returns null if the cluster has not been audited. */
  of(state: Pick<Audit, 'tenant' | 'cluster'> & { readonly shards: number }, nowMs: number): PairAudit | null {
    const audits = this.#clusters.get(clusterIdOf(state.tenant, state.cluster))?.toSorted((a, b) => a.toMs - b.toMs);
    if (audits === undefined) return null;
    const shards = new Map<number | null, number>();
    let checkedMs = 0;
    let seriesMs = 0;
    for (const { shard, fromMs, toMs, oneIn } of audits) {
      // Spans overlap if two instances held the partition for a moment.
      const spanMs = Math.max(0, toMs - Math.max(fromMs, shards.get(shard) ?? nowMs - REMEMBERED_MS));
      shards.set(shard, toMs);
      checkedMs += spanMs / (shard === null ? 1 : state.shards);
      seriesMs += spanMs / (shard === null ? 1 : state.shards) / oneIn;
    }
    return {
      checkedMs,
      seriesShare: checkedMs === 0 ? 1 : seriesMs / checkedMs,
      untilMs: audits.at(-1)?.toMs ?? 0,
      faults: Math.max(
        audits.reduce((sum, { faults }) => sum + faults, 0),
        audits.findLast(hasFault)?.lost ?? 0,
      ),
      examples: audits
        .flatMap(({ examples }) => examples)
        .slice(-MAX_EXAMPLES)
        .reverse(),
      findings: differingFindings(state, differingIn(audits)),
    };
  }
}

/** A result that covers every series replaces the earlier ones of its shard, so a target that is mended disappears. */
function differingIn(audits: readonly Result[]): readonly DifferingTarget[] {
  const shards = new Map<number | null, readonly DifferingTarget[]>();
  for (const { shard, oneIn, differing } of audits) {
    shards.set(shard, oneIn === 1 ? differing : [...differing, ...(shards.get(shard) ?? [])]);
  }
  return [...shards.values()].flat();
}

function differingFindings(
  { tenant, cluster }: Pick<Audit, 'tenant' | 'cluster'>,
  targets: readonly DifferingTarget[],
): readonly Finding[] {
  const names = new Set(targets.map(({ job, instance }) => `{job="${shorten(job)}", instance="${shorten(instance)}"}`));
  if (names.size === 0) return [];
  return [
    {
      health: 'warning',
      problem: `Cluster ${shorten(tenant)}/${shorten(cluster)} has targets that differ by replica, so their counters jump at a failover: ${firstFew([...names].sort(), MAX_NAMED)}.`,
      remedy:
        'Each replica scrapes something else under these labels, such as itself. In each such job, list both by addresses that mean the same on every replica, and let every replica scrape both. Both are then stored, and neither jumps.',
      paste:
        'static_configs:\n  - targets: [prom-a:9090, prom-b:9090] # your hosts and port, the same on both replicas',
    },
  ];
}
