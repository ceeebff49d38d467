import { BATCH_DEADLINE_MS } from '@tandem/prometheus/series';
import type { Cluster } from '@tandem/records';
import { parseUpLabels, type UpLabels } from '@tandem/remote-write';

import { expectedPauseMs, LONGEST_GAP_MS, withPause } from '../election/pauses.ts';

/** A site is overdue this long after its usual pause. */
const OVERDUE_MS = 15_000;
/** A sender's queues can be this far apart, so its old labels may still come after the new ones. */
const OVERLAP_MS = 2 * BATCH_DEADLINE_MS;
/** Beyond these, further label names count as external, and further sites of a replica are ignored. */
const MAX_VARYING = 256;
const MAX_SITES = 256;

/** The external labels of a site, such as `region=eu,env=prod`, in the hashes of the header `up-labels`. */
type Site = string;

/** The records of one site under one replica name. Times are log time. */
interface Run {
  /** Since when they have come without a break. */
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly pausesMs: readonly number[];
  /** Whether any of them has had the `up` series of several jobs. */
  readonly spansJobs: boolean;
}

export type StoredSites = NonNullable<Cluster['sites']>;

/** Tells apart the pairs of the Prometheus Operator that share one name (README.md, "Sites"). */
export class Sites {
  /** The labels in which the `up` series of one request have differed, so that they are not external. */
  readonly #varying: Set<string>;
  /** These have come side by side under one replica name, so none of them is another under new labels. */
  #distinct: ReadonlySet<Site>;
  readonly #runs = new Map<string, Map<Site, Run>>();
  /** The log time of each replica's last `up`. */
  readonly #heardAtMs = new Map<string, number>();

  constructor({ varying, distinct }: StoredSites = { varying: [], distinct: [] }) {
    this.#varying = new Set(varying);
    this.#distinct = new Set(distinct);
  }

  get stored(): StoredSites {
    return { varying: [...this.#varying], distinct: [...this.#distinct] };
  }

  /** Notes a record with `up` series. Returns whether that has changed what is stored. */
  hear(replica: string, upLabels: string, nowMs: number): boolean {
    const labels = parseUpLabels(upLabels);
    const hasLearned = this.#learn(labels.varying);
    this.#note(replica, labels, nowMs);
    return this.#distinguish(replica) || hasLearned;
  }

  /** Notes a record from before a takeover, which is part of what has been stored. */
  recall(replica: string, upLabels: string, nowMs: number): void {
    this.#note(replica, parseUpLabels(upLabels), nowMs);
  }

  /**
   * Checks whether a standby's record may be of a site that the elected replica goes on without.
   *
   * @param upLabels is absent if the record has no `up`, and could be of any site
   */
  mayLack(elected: string, standby: string, upLabels: string | undefined): boolean {
    const ofElected = this.#runs.get(elected);
    const ofStandby = this.#runs.get(standby);
    if (this.#distinct.size < 2 || ofElected === undefined || ofStandby === undefined) return false;
    // A new site that only the elected replica has may be one of the standby's, under new labels.
    if (ofElected.keys().some((site) => !this.#distinct.has(site) && !ofStandby.has(site))) return false;
    const isLacking = (site: Site): boolean => {
      const run = ofElected.get(site);
      return this.#distinct.has(site) && (run === undefined || isOverdue(run, this.#heardAtMs.get(elected) ?? 0));
    };
    return upLabels === undefined ? ofStandby.keys().some(isLacking) : isLacking(this.#siteOf(parseUpLabels(upLabels)));
  }

  #note(replica: string, labels: UpLabels, nowMs: number): void {
    this.#forget(nowMs);
    const site = this.#siteOf(labels);
    const runs = this.#runs.getOrInsertComputed(replica, () => new Map());
    this.#heardAtMs.set(replica, nowMs);
    if (runs.has(site) || runs.size < MAX_SITES) runs.set(site, continued(runs.get(site), labels, nowMs));
  }

  #siteOf({ common }: UpLabels): Site {
    return this.#external(Array.from(common, (label) => label.join('=')));
  }

  #external(labels: readonly string[]): Site {
    const isExternal = (label: string): boolean => !this.#varying.has(nameOf(label));
    return labels.filter(isExternal).toSorted().join(',');
  }

  /** Sites that differ only in the new labels become one. */
  #learn(varying: readonly string[]): boolean {
    const { size } = this.#varying;
    for (const name of varying) if (this.#varying.size < MAX_VARYING) this.#varying.add(name);
    if (this.#varying.size === size) return false;
    const renamed = (site: Site): Site => this.#external(site.split(','));
    this.#distinct = new Set(this.#distinct.values().map(renamed));
    for (const [replica, runs] of this.#runs) {
      const oldestFirst = [...runs].toSorted(([, a], [, b]) => a.lastMs - b.lastMs);
      this.#runs.set(replica, new Map(oldestFirst.map(([site, run]) => [renamed(site), run])));
    }
    return true;
  }

  /** Takes all current sites for distinct if some are new, and a replica has gone on with each since the last began. */
  #distinguish(replica: string): boolean {
    const current = new Set(this.#runs.values().flatMap((runs) => runs.keys()));
    const own = [...(this.#runs.get(replica)?.values() ?? [])];
    if (current.isSubsetOf(this.#distinct) || own.length < current.size) return false;
    const sinceMs = Math.max(...own.map((run) => run.sinceMs));
    if (own.some(({ lastMs }) => lastMs <= sinceMs + OVERLAP_MS)) return false;
    // A label that only some sites have may be one job's, if that never shares a request with another.
    const namings = new Set(current.values().map((site) => site.split(',').map(nameOf).join(',')));
    if (namings.size > 1 && !own.every(({ spansJobs }) => spansJobs)) return false;
    this.#distinct = current;
    return true;
  }

  #forget(nowMs: number): void {
    for (const [replica, runs] of this.#runs) {
      for (const [site, { lastMs }] of runs) if (Math.abs(nowMs - lastMs) > LONGEST_GAP_MS) runs.delete(site);
      if (runs.size > 0) continue;
      this.#runs.delete(replica);
      this.#heardAtMs.delete(replica);
    }
  }
}

function isOverdue({ lastMs, pausesMs }: Run, nowMs: number): boolean {
  return nowMs - lastMs > expectedPauseMs(pausesMs) + OVERDUE_MS;
}

function continued(run: Run | undefined, { jobs }: UpLabels, nowMs: number): Run {
  const spansJobs = jobs > 1 || run?.spansJobs === true;
  if (run === undefined) return { sinceMs: nowMs, lastMs: nowMs, pausesMs: [], spansJobs };
  const isAfterBreak = run.pausesMs.length > 0 && isOverdue(run, nowMs);
  const pausesMs = withPause(run.pausesMs, { beforeMs: run.lastMs, nowMs, advanceMs: Infinity });
  return { sinceMs: isAfterBreak ? nowMs : run.sinceMs, lastMs: nowMs, pausesMs, spansJobs };
}

function nameOf(label: string): string {
  return label.split('=', 1)[0] ?? '';
}
