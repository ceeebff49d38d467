import { describesScrapes, encode, type GroupKey, type TargetRuns, targetRuns, upKeyOf } from '@tandem/remote-write';

/** The series of one request that have the same key. */
export interface RequestPart {
  readonly key: GroupKey;
  readonly samples: number;
  readonly runs: Pick<TargetRuns, 'keys'>;
}

/** What requests have shown about the series with one tenant, cluster and replica. */
interface Known {
  /** The targets whose `up` or `scrape_*` came under this name. */
  readonly scraped: Set<number>;
  /** The targets whose series came under this name from the sender of another cluster, each with that cluster. */
  readonly foreign: Map<number, string>;
  /** It has shared a request with another replica's name, so a relay sends it. */
  isRelayed: boolean;
}

/** All that one request has of one cluster and replica, in all shards. */
interface Named {
  readonly cluster: string;
  readonly replica: string;
  readonly known: Known;
  readonly parts: RequestPart[];
  readonly targets: Set<number>;
  samples: number;
  hasScrapes: boolean;
}

/** Beyond this many names and targets, those that have been quiet for longest are forgotten. */
const MAX_REMEMBERED = 500_000;
const NAME_WEIGHT = 10;
const MAX_TARGETS_OF_NAME = 20_000;
/** A relay's request may have thousands of clusters, which cannot all be compared with each other. */
const MAX_HOSTS = 8;

/**
 * Finds guests: series that one cluster's sender has scraped, but whose own label names another cluster (dedup's
 * election/README.md). A sender always gives `up` its own cluster, and that gives them away. Targets are remembered,
 * because a large scrape fills requests in which nothing else shows.
 */
export class Guests {
  /** In the order of their last request. */
  readonly #byName = new Map<string, Known>();
  /** `ALERTS` often has a request to itself, in which no host shows. */
  readonly #alertsTarget = targetOfName('ALERTS');
  /** An `up` without `job` or `instance` does not say which series were scraped with it, so it stands for any. */
  readonly #anyTarget = targetOfName('up');
  #remembered = 0;

  /** Learns from the parts of one request, and returns those that hold only guests, each with its host. */
  among(tenant: string, parts: readonly RequestPart[]): ReadonlyMap<RequestPart, string> {
    const all = this.#group(tenant, parts);
    const isRelayed = all.some(({ replica }) => replica !== all[0]?.replica);
    for (const { known } of all) known.isRelayed ||= isRelayed;
    const hosts = all
      .filter(({ known }) => known.scraped.size > 0)
      .sort((a, b) => Number(b.hasScrapes) - Number(a.hasScrapes) || b.samples - a.samples)
      .slice(0, MAX_HOSTS);
    const guests = new Map<RequestPart, string>();
    for (const named of all) {
      if (named.hasScrapes) continue;
      for (const host of hosts) this.#compare(named, host);
      const host = this.#hostOf(named);
      if (host !== undefined) for (const part of named.parts) guests.set(part, host);
    }
    this.#trim();
    return guests;
  }

  #group(tenant: string, parts: readonly RequestPart[]): readonly Named[] {
    const byName = new Map<string, Named>();
    for (const part of parts) {
      if (part.key.kind !== 'pair') continue;
      const { cluster, replica } = part.key;
      const name = JSON.stringify([tenant, cluster, replica]);
      const named: Named = byName.get(name) ?? {
        cluster,
        replica,
        known: this.#open(name),
        parts: [],
        targets: new Set(),
        samples: 0,
        hasScrapes: false,
      };
      byName.set(name, named);
      named.parts.push(part);
      named.samples += part.samples;
      for (const key of part.runs.keys) this.#note(named, key);
    }
    return [...byName.values()];
  }

  #note(named: Named, key: number): void {
    const target = upKeyOf(key);
    named.targets.add(target);
    if (!describesScrapes(key)) return;
    named.hasScrapes = true;
    if (this.#makeRoom(named.known.scraped, target)) named.known.scraped.add(target);
    if (named.known.foreign.delete(target)) this.#remembered--;
  }

  /** Notes the targets of one cluster's part that the sender of another has written. */
  #compare(named: Named, host: Named): void {
    const { scraped, foreign, isRelayed } = named.known;
    if (host === named || host.replica !== named.replica) return;
    // Behind a relay, a cluster that drops `up` looks like a guest of any other with the same targets.
    if (isRelayed && scraped.size === 0) return;
    const add = (target: number): void => {
      if (this.#makeRoom(foreign, target)) foreign.set(target, host.cluster);
    };
    const isSmaller = named.samples < host.samples;
    const mayScrapeAny = !isRelayed && host.known.scraped.has(this.#anyTarget);
    for (const target of named.targets) {
      const isMostlyHosts = isSmaller && host.targets.has(target) && !scraped.has(target);
      if (isMostlyHosts || mayScrapeAny || host.known.scraped.has(target)) add(target);
    }
    if (!isSmaller || foreign.size === 0) return;
    // The host's rules pass the label on to their results.
    for (const target of named.targets) if (!scraped.has(target)) add(target);
  }

  #hostOf({ known: { foreign }, targets }: Named): string | undefined {
    const own = [...targets].filter((target) => foreign.has(target) || target !== this.#alertsTarget);
    if (targets.size === 0 || !own.every((target) => foreign.has(target))) return undefined;
    return own[0] === undefined ? foreign.values().next().value : foreign.get(own[0]);
  }

  #open(name: string): Known {
    const known = this.#byName.get(name) ?? { scraped: new Set(), foreign: new Map(), isRelayed: false };
    if (!this.#byName.delete(name)) this.#remembered += NAME_WEIGHT;
    this.#byName.set(name, known);
    return known;
  }

  /** Returns whether a target is new. A full set starts over, and the next scrapes refill it with those that still exist. */
  #makeRoom(targets: Set<number> | Map<number, string>, target: number): boolean {
    if (targets.has(target)) return false;
    if (targets.size === MAX_TARGETS_OF_NAME) {
      this.#remembered -= targets.size;
      targets.clear();
    }
    this.#remembered++;
    return true;
  }

  #trim(): void {
    for (const [name, { scraped, foreign }] of this.#byName) {
      if (this.#remembered <= MAX_REMEMBERED) return;
      this.#byName.delete(name);
      this.#remembered -= NAME_WEIGHT + scraped.size + foreign.size;
    }
  }
}

/** Returns the target of a metric's series that lack `job` or `instance`. */
function targetOfName(metric: string): number {
  const series = { labels: [{ name: '__name__', value: metric }], samples: [{ timestampMs: 0, value: 1 }] };
  const runs = targetRuns('v1', encode('v1', [series]), null);
  return runs.ok ? upKeyOf(runs.keys[0] ?? NaN) : NaN;
}
