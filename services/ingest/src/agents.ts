import { type AgentHeaders, clusterIdOf } from '@tandem/records';
import type { UnpairedSeries } from '@tandem/remote-write';

/** What a request shows about single agents. */
export interface AgentFindings {
  /** For all records of the request's unpaired series, if one agent may have sent them. */
  readonly sender: (AgentHeaders & { readonly agent: string }) | undefined;
  /** The values of the cluster label of which dedup is to be told that they name no sender. */
  readonly shared: readonly string[];
}

interface Shared {
  shownAtMs: number;
  reportedAtMs: number;
}

/** A label may become a sender's own, if its configuration changes. */
const SHARED_FOR_MS = 3_600_000;
/** Another instance may have taken the label for a sender's meanwhile. */
const REPORT_EVERY_MS = 60_000;
/** Beyond this many labels, the one whose `up` came longest ago is forgotten. */
const MAX_SHARED = 10_000;
/** A relay's request may have thousands of labels. The others are reported with later requests. */
const MAX_REPORTS = 16;

/**
 * Names the single agent that has sent a request (SPEC.md of dedup, "Single agents"). An external label is on every
 * series that has none of its own, and on every `up`. A label whose `up` travels with series that lack it, or with the
 * `up` of another, is therefore *shared*: it belongs to targets, or a relay has mixed several senders.
 */
export class Agents {
  /** By cluster id, in the order of their last `up`. */
  readonly #shared = new Map<string, Shared>();

  /** Learns from the unpaired series of one request. */
  find(tenant: string, series: UnpairedSeries, nowMs: number): AgentFindings {
    const all = [...series.byCluster].toSorted(([, a], [, b]) => b.series - a.series);
    const scraped = all.filter(([cluster, { hasUp }]) => cluster !== '' && hasUp).map(([cluster]) => cluster);
    const isMixed = series.byCluster.has('') || scraped.length > 1;
    const shared: string[] = [];
    for (const cluster of scraped) {
      const known = this.#noteUp(clusterIdOf(tenant, cluster), isMixed, nowMs);
      if (
        known === undefined ||
        Math.abs(nowMs - known.reportedAtMs) < REPORT_EVERY_MS ||
        shared.length === MAX_REPORTS
      )
        continue;
      known.reportedAtMs = nowMs;
      shared.push(cluster);
    }
    const agent = scraped[0] ?? all[0]?.[0];
    if (isMixed || agent === undefined || this.#sharedAt(clusterIdOf(tenant, agent), nowMs) !== undefined)
      return { sender: undefined, shared };
    if (series.oldestMs === Infinity) return { sender: { agent, agentNews: 'leaving' }, shared };
    const sender = { agent, agentFromMs: series.oldestMs, agentUntilMs: series.newestMs };
    return { sender: scraped.length > 0 ? { ...sender, agentNews: 'up' } : sender, shared };
  }

  /** Returns what is known of a label, if it is shared. */
  #noteUp(clusterId: string, isMixed: boolean, nowMs: number): Shared | undefined {
    const before = this.#sharedAt(clusterId, nowMs);
    this.#shared.delete(clusterId);
    if (before === undefined && !isMixed) return undefined;
    const known = before ?? { shownAtMs: nowMs, reportedAtMs: -Infinity };
    if (isMixed) known.shownAtMs = nowMs;
    const [oldest = ''] = this.#shared.set(clusterId, known).keys();
    if (this.#shared.size > MAX_SHARED) this.#shared.delete(oldest);
    return known;
  }

  #sharedAt(clusterId: string, nowMs: number): Shared | undefined {
    const known = this.#shared.get(clusterId);
    return known !== undefined && nowMs < known.shownAtMs + SHARED_FOR_MS ? known : undefined;
  }
}
