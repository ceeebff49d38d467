import { isOnlyLabel, type NameRole } from '@tandem/prometheus/series';
import type { AgentHeaders } from '@tandem/records';
import { isUpKey, upKeyOf } from '@tandem/remote-write';

/** The series of one request that have one value of the cluster label, and no replica. */
export interface UnpairedName {
  /** It is empty for the series without the label. */
  readonly cluster: string;
  readonly role: NameRole;
  /** Whether the name comes from the sender's URL. */
  readonly isInUrl: boolean;
  readonly hasUp: boolean;
  /** The oldest and newest timestamp, Unix ms. With only stale markers they are ∞ and −∞. */
  readonly oldestMs: number;
  readonly newestMs: number;
  /** Returns the keys of their scrape targets, which takes another pass over the series. */
  readonly targets: () => readonly number[];
}

export type Agent = AgentHeaders & { readonly agent: string };

/** The agent for which the series of each name count. Names that count for none are left out. */
export type AgentsByName = ReadonlyMap<string, Agent>;

/** Each target takes two entries. Beyond this many, those whose `up` came longest ago are forgotten. */
const MAX_REMEMBERED = 200_000;
const ANY_NAME = '';

/**
 * Finds the single agents in a request (dedup's senders/README.md, "Single agents"). Every name that an `up` bears is one. A
 * request may have several, because a relay has mixed them or a scrape target has the label, and nothing tells which.
 */
export class Agents {
  /**
   * The names that an `up` has borne, their targets with and without the name, and the declared clusters that have
   * shared a request with such a name. The newest are last.
   */
  readonly #scraped = new Set<string>();

  /** Learns from the unpaired series of one request. */
  find(tenant: string, names: readonly UnpairedName[]): AgentsByName {
    for (const name of names) if (name.hasUp && !name.isInUrl) this.#remember(tenant, name);
    if (names.length > 1) this.#noteHosted(tenant, names);
    const senders = this.#sendersAmong(tenant, names);
    const [only] = senders;
    // An agent puts its name on every series that has none, so series without one show that there is another sender.
    if (only !== undefined && senders.length === 1 && names.every(({ cluster }) => cluster !== '')) {
      const agent = agentOf(only, names, this.#isAnnounced(tenant, only));
      return new Map(names.map(({ cluster }) => [cluster, agent]));
    }
    // The markers of a failed scrape may be all that a name has here, so only that of an `up` says that it is leaving.
    const heard = senders.filter(({ hasUp, oldestMs }) => hasUp || oldestMs !== Infinity);
    return new Map(heard.map((name) => [name.cluster, agentOf(name, [name], this.#isAnnounced(tenant, name))]));
  }

  /** An exporter's series may have the name of any cluster. Among others, a name therefore needs a target of its own. */
  #sendersAmong(tenant: string, names: readonly UnpairedName[]): readonly UnpairedName[] {
    const possible = names.filter(({ cluster, role }) => cluster !== '' && !isOnlyLabel(role));
    if (names.length === 1)
      return possible.filter((name) => this.#isAnnounced(tenant, name) || !this.#isForeign(tenant, name));
    const proven = possible.filter((name) => this.#isAnnounced(tenant, name) || this.#hasOwnTarget(tenant, name));
    if (proven.length > 0) return proven;
    // The results of rules have no target. They count for a cluster if the request has no other.
    const known = possible.filter(({ cluster }) => this.#scraped.has(entryOf(tenant, cluster)));
    return known.length === 1 ? known.filter((name) => !this.#hasScrapedTarget(tenant, name)) : [];
  }

  /**
   * A declared cluster needs no `up`. But if it sends any, only that speaks for it. Neither do series that another may
   * have scraped. Equal targets alone do not show that, because every agent may have `localhost:9100`.
   */
  #isAnnounced(tenant: string, name: UnpairedName): boolean {
    if (name.hasUp || name.isInUrl) return true;
    if (name.role !== 'cluster' || this.#scraped.has(entryOf(tenant, name.cluster))) return false;
    return !this.#scraped.has(hostedEntryOf(tenant, name.cluster)) || !this.#hasScrapedTarget(tenant, name);
  }

  /** Notes the declared clusters without `up` that share this request with a name that has had one. */
  #noteHosted(tenant: string, names: readonly UnpairedName[]): void {
    const hasHadUp = ({ cluster }: UnpairedName): boolean => this.#scraped.has(entryOf(tenant, cluster));
    const declared = names.filter((name) => name.role === 'cluster' && !hasHadUp(name));
    if (declared.length > 0 && names.some(hasHadUp))
      this.#keep(declared.map(({ cluster }) => hostedEntryOf(tenant, cluster)));
  }

  /** Checks whether the `up` of each of its targets has another name, so that another sender has scraped them. */
  #isForeign(tenant: string, name: UnpairedName): boolean {
    if (this.#hasOwnTarget(tenant, name)) return false;
    const targets = name.targets();
    return targets.length > 0 && targets.every((key) => this.#scraped.has(entryOf(tenant, ANY_NAME, key)));
  }

  #hasOwnTarget(tenant: string, { cluster, targets }: UnpairedName): boolean {
    return targets().some((key) => this.#scraped.has(entryOf(tenant, cluster, key)));
  }

  #hasScrapedTarget(tenant: string, { targets }: UnpairedName): boolean {
    return targets().some((key) => this.#scraped.has(entryOf(tenant, ANY_NAME, key)));
  }

  #remember(tenant: string, { cluster, targets }: UnpairedName): void {
    const ofTargets = targets()
      .filter(isUpKey)
      .flatMap((key) => [entryOf(tenant, cluster, key), entryOf(tenant, ANY_NAME, key)]);
    this.#keep([...ofTargets, entryOf(tenant, cluster)]);
  }

  #keep(entries: readonly string[]): void {
    for (const entry of entries) {
      this.#scraped.delete(entry);
      this.#scraped.add(entry);
    }
    for (const oldest of this.#scraped) {
      if (this.#scraped.size <= MAX_REMEMBERED) return;
      this.#scraped.delete(oldest);
    }
  }
}

/** @param key a key of the target's series. Without one, the entry stands for the name alone. */
function entryOf(tenant: string, cluster: string, key?: number): string {
  return `${tenant}\n${key === undefined ? '' : upKeyOf(key)}\n${cluster}`;
}

function hostedEntryOf(tenant: string, cluster: string): string {
  return `${tenant}\nhosted\n${cluster}`;
}

/** @param sent all that the agent has in the request */
function agentOf(own: UnpairedName, sent: readonly UnpairedName[], isAnnounced: boolean): Agent {
  const agent = own.cluster;
  const agentFromMs = sent.reduce((leastMs, { oldestMs }) => Math.min(leastMs, oldestMs), Infinity);
  const agentUntilMs = sent.reduce((mostMs, { newestMs }) => Math.max(mostMs, newestMs), -Infinity);
  const hasEnded = agentFromMs === Infinity || (own.hasUp && own.oldestMs === Infinity);
  if (hasEnded) return { agent, agentNews: 'leaving' };
  if (!isAnnounced) return { agent, agentFromMs, agentUntilMs };
  const isOnlyListed = !own.hasUp && !own.isInUrl;
  return { agent, agentFromMs, agentUntilMs, agentNews: 'up', ...(isOnlyListed && { agentIsListed: true }) };
}
