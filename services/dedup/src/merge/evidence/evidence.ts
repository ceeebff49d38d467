// Gathers the signs on which the merge may depart from the elected replica (SPEC.md, "Evidence").
import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import { describesScrapes, isUpKey, keysOfScrape, upKeyOf } from '@tandem/remote-write';

import type { Moment } from '../moment.ts';
import type { Emitted } from '../output-view.ts';
import type { Cohort, Scrape } from '../sent/cohorts.ts';
import type { TargetOrigin } from '../sent/sample-reader.ts';
import { isBacklog, progressOf } from '../situation.ts';
import { BATCHES_MS, RECENT_MS, REMOVAL_INTERVALS, SILENCE_MS } from '../waits.ts';
import { isElectedAway, isSucceeded } from './absence.ts';
import { Additions } from './additions.ts';
import { contesting, type Disagreement } from './disagreements.ts';
import type { Neighbours } from './neighbours.ts';
import { wasRepeated } from './repeated.ts';
import { Reports } from './reports.ts';
import type { Report, Rival, Signs } from './signs.ts';

/** A cohort among the others of its target. */
export interface Subject {
  readonly key: number;
  readonly cohort: Cohort;
  readonly emitted: Emitted;
  readonly neighbours: Neighbours;
}

/** The answers hold for one moment. */
export class Evidence {
  readonly reports: Reports;
  readonly additions: Additions;
  readonly isAway: boolean;
  readonly #moment: Moment;
  readonly #upKeys = new Map<string, readonly number[]>();
  /** The jobs of the targets that the elected replica has just begun, with their first timestamps. */
  #begun: Promise<readonly (readonly [job: string, firstMs: number])[]> | undefined;

  constructor(moment: Moment) {
    this.#moment = moment;
    this.reports = new Reports(moment.view, moment.open);
    this.additions = new Additions(moment, this.reports);
    this.isAway = isElectedAway(moment.view, moment.open.recent) && !isSucceeded(moment);
  }

  async signsOf(subject: Subject): Promise<Signs> {
    const { key, cohort, emitted } = subject;
    const { elected } = this.#moment.view.situation;
    const next = cohort.copies.get(elected)?.find(({ timeMs }) => timeMs > emitted.lastMs);
    const isOwn = emitted.isRunning && emitted.source === elected;
    let links: readonly number[] | undefined;
    const linked = (): readonly number[] => (links ??= emitted.isSteady ? this.#linksOf(cohort) : []);
    const isEnd = isOwn && next?.kind === 'end';
    const report = isEnd ? await this.#reportOnEnd(subject, next, linked) : this.#reportOn(subject, next, linked);
    const upKey = this.additions.hasUp(key) ? upKeyOf(key) : linked()[0];
    const isAdded = !emitted.isRunning && next === undefined && (isUpKey(key) || upKey === undefined);
    const isScraped = upKey !== undefined || (next === undefined && (await this.#isScraped(key)));
    const isGuest = cohort.parts.every(({ piece }) => piece.sent.isGuest);
    const rivalOf = (standby: string): Rival => {
      if (isGuest) return 'none';
      if (subject.neighbours.hasRival(cohort, standby)) return 'lasting';
      return isScraped && report !== 'well' ? this.additions.rivalOf(standby, upKey !== undefined) : 'none';
    };
    const adding = isAdded ? await this.#adding(subject) : [];
    const [row] = cohort.rows;
    return {
      report,
      isAway: this.isAway,
      scrapedUntilMs: () => this.reports.scrapedUntilMs(),
      showsInterval: this.#moment.view.describe(key, cohort).intervalMs > 0,
      isFirstRound: describesScrapes(key) && this.#moment.view.table.timestampsOf(row ?? 0).length < 4,
      hasSuccessor: isEnd && report === 'failing' && (await this.#hasSuccessor(upKey ?? key, emitted)),
      hasLostUp: report === 'missed' && this.reports.hasEndedSince(upKey ?? key, emitted.lastMs),
      adding,
      visitors: adding.filter((replica) => this.additions.isVisitor(replica)),
      replacedMs: emitted.lastMs === -Infinity ? this.#moment.view.replacedMs(key) : -Infinity,
      unpairedMs: row === undefined ? -Infinity : this.#moment.view.unpairedMsOf(row),
      rivalOf,
      isContested: (standby, scrape) =>
        !isGuest && this.#isContested(subject, standby, scrape, upKey !== undefined && report !== 'failing'),
    };
  }

  /** @param mayBeRenamed whether other targets can be versions of it, and not only the cohorts of its own */
  #isContested(
    { cohort, emitted, neighbours }: Subject,
    standby: string,
    scrape: Scrape,
    mayBeRenamed: boolean,
  ): boolean {
    const { arrivedMs } = scrape;
    // The rivals of the present cover a scrape that has just come, which spares most looks at the past. A series with
    // timestamps of its own is no rival, so dedup still looks for those unless a whole failover would have to wait.
    if (arrivedMs > this.#moment.view.situation.nowMs - BATCHES_MS)
      return !this.isAway && neighbours.wasReplaced(cohort, standby, scrape);
    // A standby's scrapes in the output do not show that the elected replica ran the cohort beside anything.
    const own = cohort.copies.get(this.#moment.elected.replica)?.findLast(({ kind }) => kind !== 'end');
    const sinceMs = Math.min(emitted.seenMs, own?.arrivedMs ?? emitted.seenMs - RECENT_MS) - (emitted.intervalMs || 0);
    // A standby that stopped just before the elected replica began something has not disagreed on it.
    const isAmong = (all: readonly Disagreement[]): boolean =>
      contesting(all, arrivedMs, sinceMs).some(({ begunMs }) => begunMs <= arrivedMs || this.#wentOn(standby, begunMs));
    if (neighbours.wasReplaced(cohort, standby, scrape)) return true;
    if (isAmong(neighbours.disagreements(cohort, standby))) return true;
    return mayBeRenamed && isAmong(this.additions.disagreementsWith(standby));
  }

  /** Checks whether a replica sent anything in the grace period after a log time. */
  #wentOn(replica: string, fromMs: number): boolean {
    const next = this.#moment.open.recent.since(fromMs).find((sent) => sent.replica === replica);
    return next !== undefined && next.arrivedMs <= fromMs + SILENCE_MS;
  }

  /** Reports on stale markers that end all series of a cohort, as far as they have arrived. */
  async #reportOnEnd({ key, emitted }: Subject, end: Scrape, linked: () => readonly number[]): Promise<Report> {
    if (describesScrapes(key)) return 'removed';
    const { lastMs, intervalMs, series } = emitted;
    const own = this.reports.at(upKeyOf(key), lastMs, end.timeMs);
    if (own !== 'none') return own;
    const other = linked().map((upKey) => this.reports.at(upKey, lastMs, end.timeMs));
    if (other.length > 0 || this.additions.hasUp(key)) return other.find((report) => report !== 'none') ?? 'none';
    // Without an `up`, only their delay tells the markers of a removed target from those of a failed scrape.
    const isPrompt = end.arrivedMs - end.timeMs < (REMOVAL_INTERVALS - 1) * intervalMs;
    if (!isPrompt || !(await this.#isScraped(key))) return 'none';
    return end.samples < series ? 'awaited' : 'failing';
  }

  #reportOn(subject: Subject, next: Scrape | undefined, linked: () => readonly number[]): Report {
    const { key, cohort, emitted } = subject;
    const timestamps = [emitted.lastMs];
    for (const scrapes of cohort.copies.values()) for (const { timeMs } of scrapes) timestamps.push(timeMs);
    const reportOf = (upKey: number): Report => this.reports.since(upKey, emitted.seenMs, timestamps);
    let report: Report = 'none';
    if (!isUpKey(key))
      report = this.additions.hasUp(key) ? reportOf(upKeyOf(key)) : (linked().map(reportOf)[0] ?? 'none');
    else if (!emitted.isRunning && emitted.series > 0 && emitted.source === this.#moment.elected.replica)
      return 'failing';
    else if (!emitted.isRunning && emitted.lastMs !== -Infinity)
      return reportOf(key) === 'removed' ? 'removed' : 'none';
    // A failed scrape has its `scrape_*` series too, which may just be in a slower queue than its `up`.
    const isAwaited = next === undefined && emitted.isRunning && emitted.source === this.#moment.elected.replica;
    if (report === 'failing' && describesScrapes(key) && isAwaited) return 'awaited';
    const isBack = next !== undefined && !emitted.isRunning && emitted.lastMs !== -Infinity && report === 'well';
    if (isBack && this.reports.hasFailedSince(upKeyOf(key), emitted.lastMs)) return 'failing';
    if (next === undefined || !emitted.isRunning || (report !== 'none' && report !== 'well')) return report;
    if (report === 'none' && this.#showsOwnMiss(subject, next)) return 'missed';
    // A restart loses the queues one by one, so the `up` of a scrape may have come without the rest.
    const mayBeLost = report === 'none' || emitted.isSteady;
    const isHole = next.timeMs - emitted.lastMs > HOLE_INTERVALS * emitted.intervalMs;
    return isHole && mayBeLost && this.reports.hasFalteredSince(emitted.seenMs) ? 'missed' : report;
  }

  /**
   * A cohort without an `up` of its own shows a miss if it has kept a beat and skips one. A series with timestamps of its
   * own can skip one too, when it is read a little less often than it changes. But then its samples arrive on time.
   */
  #showsOwnMiss({ key, cohort, emitted }: Subject, next: Scrape): boolean {
    const { table, situation, isRunning } = this.#moment.view;
    const { lastMs, seenMs, intervalMs } = emitted;
    const distanceMs = next.timeMs - lastMs;
    const hasBeat = (row: number): boolean =>
      isRunning(row) && (table.steadySteps(row) >= 2 || table.sourceChangedMs(row) !== -Infinity);
    if (
      !(distanceMs > HOLE_INTERVALS * intervalMs) ||
      !emitted.isSteady ||
      !this.#moment.view.kindsOf(key, cohort).rows.some(hasBeat)
    )
      return false;
    if (wasRepeated(cohort, emitted, next.arrivedMs)) return false;
    const reachedMs = progressOf(situation, situation.elected)?.reachedMs ?? Infinity;
    const pausedMs = Math.min(reachedMs, next.arrivedMs) - seenMs;
    const hasLeapt = distanceMs - pausedMs > HOLE_INTERVALS * intervalMs + BATCHES_MS / 2;
    return hasLeapt || isBacklog(next.timeMs, next.arrivedMs) || pausedMs >= distanceMs - BATCHES_MS / 2 - 1000;
  }

  /**
   * Returns the keys of the `up` series that have a cohort's timestamps on every replica. That finds the scrape of a
   * series whose labels do not name it, as with `honor_labels` or a colon in its name.
   */
  #linksOf({ copies }: Cohort): readonly number[] {
    let links: readonly number[] | undefined;
    for (const [replica, scrapes] of copies) {
      const newest = scrapes.filter(({ kind }) => kind === 'data').slice(-2);
      const own = newest.flatMap((scrape) => this.#upKeysAt(replica, scrape));
      if (newest.length > 0) links = (links ?? own).filter((upKey) => own.includes(upKey));
    }
    return [...new Set(links)];
  }

  /** Thousands of federated targets or results of rules can share one scrape, so each is looked up once. */
  #upKeysAt(replica: string, { timeMs, arrivedMs }: Scrape): readonly number[] {
    const name = `${timeMs} ${arrivedMs} ${replica}`;
    const keys = this.#upKeys.get(name) ?? this.#moment.open.recent.keysAt(replica, timeMs, arrivedMs).filter(isUpKey);
    this.#upKeys.set(name, keys);
    return keys;
  }

  async #adding(subject: Subject): Promise<readonly string[]> {
    const adding: string[] = [];
    for (const replica of subject.cohort.copies.keys()) {
      if (replica === this.#moment.elected.replica || subject.neighbours.hasRival(subject.cohort, replica)) continue;
      if (isUpKey(subject.key) && this.#isInFirstRound(subject, replica)) continue;
      if ((await this.additions.judge(subject.key, replica)) === 'allowed') adding.push(replica);
    }
    return adding;
  }

  /**
   * Two samples of an `up` that two scrapes share are one round, in which the elected replica need not have had its turn.
   * The scraped series show that: they are in several cohorts, of which the standby has repeated none.
   */
  #isInFirstRound({ key, cohort }: Subject, standby: string): boolean {
    const { view, open } = this.#moment;
    const [scrapedKey = key] = keysOfScrape(key);
    const cohorts =
      open.all
        .get(scrapedKey)
        ?.cohorts(view)
        .filter(({ copies }) => copies.has(standby)) ?? [];
    const isRepeated = ({ copies }: Cohort): boolean =>
      (copies.get(standby)?.[1]?.arrivedMs ?? Infinity) <= view.situation.nowMs - BATCHES_MS;
    return (
      cohorts.length >= (cohort.copies.get(standby)?.length ?? 0) && cohorts.length > 1 && !cohorts.some(isRepeated)
    );
  }

  async #isScraped(key: number): Promise<boolean> {
    return (await this.#originOf(key))?.isScraped === true;
  }

  async #hasSuccessor(key: number, { lastMs, intervalMs }: Emitted): Promise<boolean> {
    const begun = (await (this.#begun ??= this.#findBegun())).filter(([, firstMs]) => firstMs > lastMs - intervalMs);
    const own = begun.length === 0 ? undefined : await this.#originOf(key);
    return begun.some(([job]) => job === own?.job);
  }

  async #findBegun(): Promise<readonly (readonly [string, number])[]> {
    const { view } = this.#moment;
    const { table, situation } = view;
    const begun: (readonly [string, number])[] = [];
    for (const [key, target] of view.targets.all) {
      if (describesScrapes(key) || !target.hasData || target.source !== situation.elected) continue;
      const isOld = (row: number): boolean => view.isLive(row) && table.timestampsOf(row).length > 3;
      if (isOld(target.firstRow) || view.liveKinds(key).some(isOld)) continue;
      const firstMs = view.liveKinds(key).reduce((least, row) => Math.min(least, table.oldestMs(row)), Infinity);
      const origin = firstMs === Infinity ? undefined : await this.#originOf(key);
      if (origin?.isScraped === true) begun.push([origin.job, firstMs]);
    }
    return begun;
  }

  async #originOf(key: number): Promise<TargetOrigin | undefined> {
    const { view, open, reader } = this.#moment;
    const { replicas, nowMs } = view.situation;
    const stock = replicas.map(({ replica }) => open.recent.inventory.get(replica, key, nowMs)).find(Boolean);
    return stock && reader.originOf(key, stock);
  }
}
