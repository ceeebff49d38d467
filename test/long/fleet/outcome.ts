import { Excuses } from '@tandem/testing';

import { percentilesOf } from '../../harness/measure/statistics.ts';
import type { Entry, Labels, Setup, Side } from './journal.ts';
import { type Cut, EVALUATION_MS, MINUTE_MS, TENANTS } from './plan.ts';
import { ABOUT_MISSING } from './rules.ts';

/** How much later than Prometheus' a page may be, at the 99th percentile. */
export const LATER_MS = 15_000;
/** Replicas scrape at different moments, so one may show a change an evaluation before or after the other. */
const SLACK_MS = EVALUATION_MS + LATER_MS;
/** A firing alert is sent again at the first evaluation after a minute. */
const WATCHDOG_GAP_MS = MINUTE_MS + EVALUATION_MS + LATER_MS;
/** The time that a cluster gets to send its backlog, and Tandem to evaluate it. */
export const CATCH_UP_MS = 2 * MINUTE_MS;
const SILENT = 'TandemClusterSilent';
const SILENT_AFTER_MS = 2 * MINUTE_MS;
const AT_END = 'a page of only one side just before the end';
const BLIND = 'a page across clusters that is judged only by what arrived in a cut';

/** An alert from its first page to the one that resolves it. Times count from the start of the run. */
interface Episode {
  readonly labels: Labels;
  readonly startsMs: number;
  readonly firedMs: number;
  /** Infinity while it fires. */
  resolvedMs: number;
}

type Compared = Exclude<Side, 'arrived'>;

export interface Tally {
  /** The pages of Prometheus and of Tandem, firing and resolved. */
  readonly pages: Record<Compared, number>;
  readonly faults: Record<'missing' | 'false' | 'twice', number>;
  /** How much later each of Tandem's pages came, outside of cuts. */
  readonly delays: { readonly atMs: number; readonly laterMs: number; readonly labels: Labels }[];
}

export interface Outcome {
  readonly setup: Setup & { readonly atMs: number };
  readonly healthy: Tally;
  readonly troubled: Tally;
  /** The names of the alerts that Prometheus has paged. */
  readonly names: readonly string[];
  /** The longest time for which the Watchdog of a healthy cluster was not sent. */
  readonly watchdogGapMs: Readonly<Record<Compared, number>>;
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

export function fleetOutcomeOf(entries: readonly Entry[]): Outcome {
  const setup = entries.find((entry) => entry.kind === 'began');
  if (setup === undefined) throw new Error('cannot judge the journal: its run has not begun');
  const endMs = (entries.find(({ kind }) => kind === 'ended') ?? entries.at(-1) ?? setup).atMs - setup.atMs;
  const judge = new Judge(setup, endMs, entries);
  return { setup, ...judge.outcome() };
}

function keyOf(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return pairs.toSorted().join(' ');
}

function isAround({ firedMs, resolvedMs }: Episode, timeMs: number): boolean {
  return timeMs > firedMs - SLACK_MS && timeMs < resolvedMs + SLACK_MS;
}

function emptyTally(): Tally {
  return { pages: { prometheus: 0, tandem: 0 }, faults: { missing: 0, false: 0, twice: 0 }, delays: [] };
}

class Judge {
  readonly #setup: Outcome['setup'];
  readonly #endMs: number;
  readonly #entries: readonly Entry[];
  readonly #healthy = emptyTally();
  readonly #troubled = emptyTally();
  readonly #findings: string[] = [];
  readonly #excuses = new Excuses();

  constructor(setup: Outcome['setup'], endMs: number, entries: readonly Entry[]) {
    this.#setup = setup;
    this.#endMs = endMs;
    this.#entries = entries.filter(({ atMs }) => atMs <= setup.atMs + endMs);
  }

  outcome(): Omit<Outcome, 'setup'> {
    const theirs = this.#episodes('prometheus');
    const ours = this.#episodes('tandem');
    const arrived = this.#episodes('arrived');
    for (const key of new Set([...theirs.keys(), ...ours.keys(), ...arrived.keys()])) {
      if (key.includes(SILENT)) continue;
      const own = this.#joined(ours.get(key) ?? []);
      this.#compare(theirs.get(key) ?? [], own);
      this.#compareInCuts(theirs.get(key) ?? [], key.includes(ABOUT_MISSING) ? [] : (arrived.get(key) ?? []), own);
    }
    this.#checkSilence([...ours.values()].flat().filter(({ labels }) => labels['alertname'] === SILENT));
    const watchdogGapMs = { prometheus: this.#watchdogGapMs('prometheus'), tandem: this.#watchdogGapMs('tandem') };
    if (watchdogGapMs.tandem > WATCHDOG_GAP_MS) this.#findings.push(`a Watchdog paused for ${watchdogGapMs.tandem} ms`);
    const delays = this.#healthy.delays.map(({ laterMs }) => laterMs);
    const p99 = delays.length === 0 ? Infinity : percentilesOf(delays).p99;
    if (p99 > LATER_MS) this.#findings.push(`pages are ${p99} ms later at the 99th percentile`);
    else this.#excuses.add('a late page beyond the 99th percentile', delays.filter((ms) => ms > LATER_MS).length);
    const names = [...new Set([...theirs.values()].flat().map(({ labels }) => labels['alertname'] ?? ''))].toSorted();
    return {
      healthy: this.#healthy,
      troubled: this.#troubled,
      names,
      watchdogGapMs,
      findings: this.#findings,
      excuses: this.#excuses,
    };
  }

  /** The cuts of an alert's cluster, or of its whole tenant if it has none. */
  #cutsOf({ cluster, tandem_tenant: tenant }: Labels): readonly Cut[] {
    const all: readonly string[] = Object.entries(TENANTS).find(([name]) => name === tenant)?.[1] ?? [];
    return this.#setup.plan.cuts.filter((cut) => (cluster === undefined ? all : [cluster]).includes(cut.cluster));
  }

  #isCut(labels: Labels, timeMs: number): boolean {
    return this.#cutsOf(labels).some(({ fromMs, toMs }) => timeMs > fromMs - SLACK_MS && timeMs < toMs + CATCH_UP_MS);
  }

  #tallyOf(labels: Labels): Tally {
    return this.#cutsOf(labels).length === 0 ? this.#healthy : this.#troubled;
  }

  #fault(kind: keyof Tally['faults'], labels: Labels, timeMs: number, what: string): void {
    this.#tallyOf(labels).faults[kind]++;
    this.#findings.push(`${kind} at ${Math.round(timeMs / 1000)} s, ${what}: ${keyOf(labels)}`);
  }

  #episodes(side: Side): ReadonlyMap<string, readonly Episode[]> {
    const episodes = new Map<string, Episode[]>();
    for (const entry of this.#entries) {
      if (entry.kind !== 'page' || entry.side !== side) continue;
      const { labels, status, startsAt } = entry;
      const atMs = entry.atMs - this.#setup.atMs;
      const own = episodes.get(keyOf(labels)) ?? [];
      episodes.set(keyOf(labels), own);
      if (labels['alertname'] !== SILENT && side !== 'arrived') this.#tallyOf(labels).pages[side]++;
      const open = own.find(({ resolvedMs }) => resolvedMs === Infinity);
      if (status === 'firing' && open === undefined) {
        own.push({ labels, startsMs: Date.parse(startsAt) - this.#setup.atMs, firedMs: atMs, resolvedMs: Infinity });
      } else if (status === 'resolved' && open !== undefined) open.resolvedMs = atMs;
      else if (side === 'tandem') this.#fault('twice', labels, atMs, `${status} again`);
    }
    return episodes;
  }

  /** The Watchdog of a cluster that is cut off is meant to end, and to fire again when the cluster is back. */
  #joined(episodes: readonly Episode[]): readonly Episode[] {
    const [first, second, ...rest] = episodes;
    if (first?.labels['alertname'] !== 'Watchdog' || second === undefined) return episodes;
    const isInCut = this.#isCut(first.labels, first.resolvedMs) && this.#isCut(first.labels, second.firedMs);
    return isInCut ? [{ ...first, resolvedMs: second.resolvedMs }, ...rest] : episodes;
  }

  /** Compares the episodes of one alert. */
  #compare(theirs: readonly Episode[], ours: readonly Episode[]): void {
    const paged = new Set<Episode>();
    for (const our of ours) {
      const { labels, firedMs, startsMs } = our;
      const [their] = theirs
        .filter((one) => isAround(one, firedMs))
        .toSorted((a, b) => Math.abs(a.startsMs - startsMs) - Math.abs(b.startsMs - startsMs));
      if (their !== undefined && this.#isBlind(their, firedMs)) paged.add(their);
      else if (their === undefined) {
        if (firedMs > this.#endMs - SLACK_MS) this.#excuses.add(AT_END);
        else if (this.#isBlind(our, firedMs)) this.#excuses.add(BLIND);
        else this.#fault('false', labels, firedMs, 'firing');
      } else if (paged.has(their)) this.#fault('twice', labels, firedMs, 'a second episode');
      else {
        // An alert that is held through a cut stands for all that Prometheus has paged of it meanwhile.
        const untilMs = Math.min(our.resolvedMs, ours[ours.indexOf(our) + 1]?.startsMs ?? Infinity);
        const held = theirs.filter(
          (one) => one.firedMs > their.firedMs && one.firedMs < untilMs && this.#isCut(labels, one.firedMs),
        );
        this.#excuses.add('no second page for an alert that was held through a cut', held.length);
        for (const one of [their, ...held]) paged.add(one);
        this.#comparePages({ ...their, resolvedMs: (held.at(-1) ?? their).resolvedMs }, our);
      }
    }
    for (const their of theirs.filter((one) => !paged.has(one))) {
      const { labels, firedMs, resolvedMs } = their;
      const isOverInCut = this.#isCut(labels, firedMs) && this.#isCut(labels, Math.min(resolvedMs, this.#endMs));
      if (isOverInCut) this.#excuses.add('no page for an alert that was over within a cut');
      else if (this.#isBlind(their, firedMs)) this.#excuses.add(BLIND);
      else if (firedMs > this.#endMs - SLACK_MS) this.#excuses.add(AT_END);
      else this.#fault('missing', labels, firedMs, 'firing');
    }
  }

  /**
   * While a cluster is cut off, an alert across clusters fires on what has arrived. It resolves neither while that
   * holds, nor while it lacks only the missing cluster to go on.
   */
  #compareInCuts(theirs: readonly Episode[], arrived: readonly Episode[], ours: readonly Episode[]): void {
    for (const our of ours) {
      const { labels, firedMs, resolvedMs } = our;
      const isExplained = [...theirs, ...arrived].some((one) => isAround(one, firedMs));
      if (this.#isBlind(our, firedMs) && !isExplained && firedMs < this.#endMs - SLACK_MS)
        this.#fault('false', labels, firedMs, 'firing');
      const isHeld = this.#cutsOf(labels).some(
        ({ fromMs, toMs }) => firedMs < fromMs && fromMs < resolvedMs && resolvedMs < toMs,
      );
      const goesOn = (one: Episode): boolean =>
        one.firedMs < resolvedMs - SLACK_MS && one.resolvedMs > resolvedMs + SLACK_MS;
      if (this.#isBlind(our, resolvedMs) && [...arrived, ...(isHeld ? theirs : [])].some(goesOn))
        this.#fault('false', labels, resolvedMs, 'resolved');
      const isOver = [...theirs, ...arrived].every((one) => one.resolvedMs < this.#endMs - SLACK_MS);
      if (this.#isBlind(our, firedMs) && resolvedMs === Infinity && isOver)
        this.#fault('missing', labels, this.#endMs, 'resolved');
    }
    for (const one of arrived) {
      const { labels, firedMs, resolvedMs } = one;
      // A backlog shows that Prometheus what is long over.
      const isInBacklog = this.#cutsOf(labels).some(({ toMs }) => firedMs > toMs && firedMs < toMs + CATCH_UP_MS);
      const isDue =
        this.#isBlind(one, firedMs) && !isInBacklog && Math.min(resolvedMs, this.#endMs) > firedMs + SLACK_MS;
      if (isDue && !ours.some((our) => isAround(our, firedMs))) this.#fault('missing', labels, firedMs, 'firing');
    }
  }

  /** The Prometheus that sees a missing cluster cannot be the judge of a sum over clusters. */
  #isBlind({ labels }: Episode, timeMs: number): boolean {
    return labels['cluster'] === undefined && this.#isCut(labels, timeMs);
  }

  #comparePages(their: Episode, our: Episode): void {
    const { labels } = our;
    const note = (atMs: number, oursMs: number): void => {
      // The first page of a Watchdog only tells when its sender was started.
      if (labels['alertname'] === 'Watchdog') return;
      if (this.#isCut(labels, atMs)) this.#excuses.add('the delay of a page in a cut');
      else this.#tallyOf(labels).delays.push({ atMs, laterMs: oursMs - atMs, labels });
    };
    note(their.firedMs, our.firedMs);
    if (our.resolvedMs < Math.min(their.resolvedMs, this.#endMs) - SLACK_MS) {
      if (!this.#isBlind(their, our.resolvedMs)) this.#fault('false', labels, our.resolvedMs, 'resolved');
      else this.#excuses.add(BLIND);
    } else if (our.resolvedMs < Infinity) {
      if (their.resolvedMs < Infinity) note(their.resolvedMs, our.resolvedMs);
    } else if (their.resolvedMs < this.#endMs - SLACK_MS && !this.#isCut(labels, this.#endMs)) {
      this.#fault('missing', labels, their.resolvedMs, 'resolved');
    } else if (their.resolvedMs < Infinity) this.#excuses.add(AT_END);
  }

  /** Each cut that is long enough is paged once, until it ends. */
  #checkSilence(episodes: readonly Episode[]): void {
    const left = new Set(episodes);
    for (const { cluster, fromMs, toMs } of this.#setup.plan.cuts) {
      const own = episodes.find(({ labels, firedMs }) => labels['cluster'] === cluster && firedMs > fromMs);
      const labels = { alertname: SILENT, cluster };
      if (own === undefined) {
        if (toMs - fromMs > SILENT_AFTER_MS + SLACK_MS) this.#fault('missing', labels, fromMs, 'firing');
        continue;
      }
      left.delete(own);
      if (own.resolvedMs < toMs) this.#fault('false', labels, own.resolvedMs, 'resolved');
      if (own.resolvedMs > toMs + CATCH_UP_MS) this.#fault('missing', labels, toMs, 'resolved');
    }
    for (const { labels, firedMs } of left) this.#fault('false', labels, firedMs, 'firing');
  }

  #watchdogGapMs(side: Side): number {
    const healthy = Object.values(TENANTS)
      .flat()
      .filter((cluster) => this.#cutsOf({ cluster }).length === 0);
    const posts = this.#entries.flatMap((entry) =>
      entry.kind === 'post' && entry.side === side && entry.labels['alertname'] === 'Watchdog' ? [entry] : [],
    );
    const gaps = healthy.flatMap((cluster) => {
      const own = posts.filter(({ labels }) => labels['cluster'] === cluster);
      const timesMs = [...own.map(({ atMs }) => Math.max(0, atMs - this.#setup.atMs)), this.#endMs];
      return timesMs.map((timeMs, at) => timeMs - (timesMs[at - 1] ?? 0));
    });
    return Math.max(...gaps);
  }
}
