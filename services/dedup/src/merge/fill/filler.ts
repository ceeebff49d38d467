import { LONGEST_INTERVAL_MS, QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';
import { keysOfScrape, type TargetRuns } from '@tandem/remote-write';

import { OVERTAKEN_MS } from '../../order/catch-up.ts';
import type { OrderKeeper } from '../../order/order-keeper.ts';
import { bodyOf, type OutputOptions, type Position } from '../../output/deduped-output.ts';
import { keyText, type ReplicaRecord } from '../../replica-record.ts';
import type { StreamState } from '../stream.ts';
import { Arrivals } from './arrivals.ts';
import { fillTargets, type OpenTarget } from './fill-targets.ts';
import { endOrphans, endResumed, entriesAfter, type ForeignRow, foreignRows } from './orphans.ts';
import { OutputView } from './output-view.ts';
import { type ListedRecord, RecentRecords } from './recent-records.ts';
import { ReturnGate } from './return-gate.ts';
import { election, end, failure, isOpenInSilence, orphanFromMs, type Rule, SILENCE } from './rules.ts';

/** A tick fills this many series more than the stream has sent samples since the last one, so that commits stay small. */
const TICK_SERIES = 20_000;
/** Pending targets are searched for together until they have this many series, because each search walks the list. */
const SEARCH_SERIES = 10_000;
/** The listed records of a stream may take this much, and a little for each series. Older ones are then forgotten. */
const LIST_BYTES = 4 * 1_048_576;
const LIST_BYTES_OF_SERIES = 96;

export interface FillerOptions extends OutputOptions {
  readonly order: OrderKeeper;
  /** Writes a stream's state to `clusters`. */
  readonly store: (streamId: string, position: Position) => void;
}

/** The oldest timestamp that has yet to be looked at, by the key of the target. */
type Pending = Map<number, number>;

/** A target is confirmed if the elected replica has it in the record that is about to pass. */
type Standing = 'confirmed' | 'unconfirmed';

/**
 * Adds to what the tracker passes on (SPEC.md, "Rules"). It lists the headers of all records, and reads a standby's
 * bodies only for targets that a rule has opened. All that it keeps follows from those headers and from the output, so a
 * new owner of the partition only has to look at every target once.
 */
export class Filler {
  readonly recent = new RecentRecords();
  /** The log time at which a target was last too large to be filled, Unix ms. */
  oversizedAtMs = -Infinity;
  readonly #options: FillerOptions;
  readonly #state: StreamState;
  readonly #tableKey: string;
  #arrivals: Arrivals;
  /** Targets of which a standby has more, and those of which the elected replica has from its time as a standby. */
  readonly #ofStandby: Pending = new Map();
  readonly #ofElected: Pending = new Map();
  /** Targets that may have foreign series, and how far the elected one must scrape to orphan some. */
  readonly #foreign = new Map<number, number>();
  #arrivedSamples = 0;

  constructor(options: FillerOptions, state: StreamState) {
    this.#options = options;
    this.#state = state;
    this.#tableKey = keyText(state.stream.key);
    this.#arrivals = new Arrivals(state.elected?.replica ?? '', []);
  }

  /** Whether some series came last from a replica that is not elected. */
  get isFilling(): boolean {
    const view = this.#foreign.size === 0 ? undefined : this.#view();
    return view !== undefined && this.#foreign.keys().some((key) => this.#orphanFromMs(key, view) !== Infinity);
  }

  get #isSilent(): boolean {
    return this.#state.silentAtMs > this.#state.returnedAtMs;
  }

  get electedHeardMs(): number {
    return this.#arrivals.heardMs;
  }

  /** The log time from which a tick has work even if no record comes, or `Infinity`. */
  get dueAtMs(): number {
    if (this.#state.elected === undefined) return Infinity;
    return this.#ofStandby.size + this.#ofElected.size > 0 ? -Infinity : this.#silentFromMs();
  }

  /** Looks at all targets anew, after an election or a takeover. */
  reopen(): void {
    const { elected } = this.#state;
    if (elected === undefined) return;
    this.#arrivals = new Arrivals(elected.replica, this.recent.all);
    this.#openAll();
    this.#suspectAll();
    if (this.#state.leftAtMs !== -Infinity) for (const key of this.#arrivals.keys) this.#ofElected.set(key, -Infinity);
  }

  /** Lists a record of any replica. */
  list(entry: ReplicaRecord, record: ListedRecord): void {
    const isCatchingUp = this.#options.order.isCatchingUp(this.#tableKey, record.replica, record.arrivedMs);
    record.isBacklog = isCatchingUp || entry.headers.resumed === true;
    this.recent.add(record);
    this.#arrivals.note(record);
  }

  /** Fills the targets of a record of the elected replica before that passes. Returns a promise only if some are open. */
  beforeElected(entry: ReplicaRecord, { keys }: TargetRuns, position: Position): Promise<void> | undefined {
    this.#noticeSilence(position);
    if (this.#mayHaveRenamed(position.nowMs)) this.#reopenAwaited(keys, position.nowMs);
    if (this.#ofStandby.size + this.#ofElected.size + this.#foreign.size === 0) return undefined;
    const pending = keys.flatMap(keysOfScrape).filter((key) => this.#ofStandby.has(key) || this.#ofElected.has(key));
    if (pending.length === 0) return this.#endResumed(keys, position, entry);
    return this.#fill(pending, position, 'confirmed').then(() => this.#endResumed(keys, position, entry));
  }

  gateFor(entry: ReplicaRecord, runs: TargetRuns): ReturnGate {
    const body = bodyOf(this.#options, entry);
    return new ReturnGate(() => this.#view(), this.#arrivals.elected, body, runs, this.#options.settings);
  }

  /** Lists a record once the tracker has passed or dropped it, and notes the open targets that it has news of. */
  hear(entry: ReplicaRecord, record: ListedRecord, position: Position): void {
    if (entry.headers.samples === 0) return;
    this.list(entry, record);
    if (this.#state.elected === undefined) return;
    const isElected = record.replica === this.#arrivals.elected;
    const view = this.#view();
    if (isElected && this.#isSilent && record.upMs !== -Infinity) this.#noticeReturn(position);
    const mayBeOvertaken = isElected && this.#isNewlyElected(position.nowMs) && this.#isCatchingUp(position.nowMs);
    this.#arrivedSamples += entry.headers.samples;
    record.forEachTarget((key, sinceMs) => {
      // A request that was overtaken lets those that came before it follow.
      if (mayBeOvertaken) widen(this.#ofElected, key, sinceMs);
      // An `up` of the elected replica may open the series of its target.
      const opened = isElected ? scrapedKeyOf(key) : key;
      if (this.#ruleOf(opened, view, position.nowMs, 'unconfirmed') !== undefined)
        widen(this.#ofStandby, opened, sinceMs);
    });
  }

  /** Does what has become due. It is called once in each second of log time. Returns a promise only if there is any. */
  tick(position: Position): Promise<void> | undefined {
    const series = TICK_SERIES + this.#arrivedSamples;
    this.#arrivedSamples = 0;
    if (this.#state.elected === undefined) return undefined;
    this.#noticeSilence(position);
    if (this.#ofStandby.size + this.#ofElected.size === 0) return this.#endOrphans(series, position);
    return this.#fillPending(series, position).then(() => this.#endOrphans(series, position));
  }

  /** Forgets the records that arrived before a log time. */
  sweep(fromMs: number, series: number): void {
    this.recent.sweep(fromMs, LIST_BYTES + LIST_BYTES_OF_SERIES * series);
    this.#arrivals.sweep(fromMs);
  }

  #isCatchingUp(nowMs: number): boolean {
    return this.#options.order.isCatchingUp(this.#tableKey, this.#arrivals.elected, nowMs);
  }

  #view(): OutputView {
    return new OutputView(this.#options.state.index, this.#tableKey);
  }

  #silentFromMs(): number {
    return this.#isSilent ? Infinity : this.#arrivals.silentFromMs(() => this.#view());
  }

  #noticeSilence(position: Position): void {
    if (position.nowMs < this.#silentFromMs()) return;
    const { stream, returnedAtMs } = this.#state;
    this.#state.silentAtMs = position.nowMs;
    this.#state.leftAtMs = this.electedHeardMs;
    this.#state.returnedAtMs = Math.min(returnedAtMs, position.nowMs - 1);
    this.#openAll();
    this.#options.store(stream.id, position);
    const fields = { ...stream.name, elected: this.#arrivals.elected, standby: this.#arrivals.standby ?? '' };
    position.transaction.afterCommit(() =>
      this.#options.logger.info(fields, 'a standby fills in for a silent replica'),
    );
  }

  #noticeReturn(position: Position): void {
    this.#state.returnedAtMs = position.nowMs;
    this.#suspectAll();
    this.#options.store(this.#state.stream.id, position);
  }

  #openAll(): void {
    for (const key of this.#arrivals.inStandbyOrder(this.#view().targets.all.keys()))
      this.#ofStandby.set(key, -Infinity);
  }

  #suspectAll(): void {
    for (const key of this.#view().targets.all.keys()) this.#foreign.set(key, -Infinity);
  }

  #isNewlyElected(nowMs: number): boolean {
    const { electedAtMs, leftAtMs } = this.#state;
    return leftAtMs !== -Infinity && nowMs <= electedAtMs + OVERTAKEN_MS;
  }

  /** Checks whether the elected replica has come back from a silence with a target that no replica had before. */
  #mayHaveRenamed(nowMs: number): boolean {
    return this.#wasSilentLately(nowMs) && this.#arrivals.newTargetMs >= this.#state.silentAtMs;
  }

  #wasSilentLately(nowMs: number): boolean {
    return this.#isSilent || nowMs < this.#state.returnedAtMs + LONGEST_INTERVAL_MS;
  }

  /** Checks whether the elected replica has yet to send a target after its silence. */
  #isAwaited(key: number, view: OutputView, nowMs: number): boolean {
    if (!this.#wasSilentLately(nowMs)) return false;
    const target = { arrivedMs: this.#arrivals.of(key), intervalMs: view.upIntervalMs(key) || SLOWEST_SCRAPE_MS };
    return isOpenInSilence(this.#state, target, nowMs);
  }

  #reopenAwaited(keys: readonly number[], nowMs: number): void {
    const view = this.#view();
    for (const key of keys.flatMap(keysOfScrape))
      if (this.#isAwaited(key, view, nowMs)) this.#ofStandby.set(key, -Infinity);
  }

  /**
   * Returns the rule by which a standby adds to a target, if that is open. After a possible rename, the standby would
   * continue the old name beside the new one, so only a confirmed target is filled.
   */
  #ruleOf(key: number, view: OutputView, nowMs: number, standing: Standing): Rule | undefined {
    if (this.#isAwaited(key, view, nowMs) && (standing === 'confirmed' || !this.#mayHaveRenamed(nowMs))) return SILENCE;
    const health = view.healthOf(key, this.#arrivals.elected);
    if (health.kind === 'failing' && key === scrapedKeyOf(key)) return failure(health.failedMs);
    return this.#foreign.has(key) ? end(health.kind === 'removed') : undefined;
  }

  async #fillPending(maxSeries: number, position: Position): Promise<void> {
    const { targets } = this.#view();
    let keys: number[] = [];
    let searched = 0;
    let read = 0;
    for (const key of new Set([...this.#ofElected.keys(), ...this.#ofStandby.keys()])) {
      keys.push(key);
      searched += targets.rowsOf(key).length;
      if (searched < SEARCH_SERIES) continue;
      read += await this.#fill(keys, position, 'unconfirmed');
      if (read >= maxSeries) return;
      keys = [];
      searched = 0;
    }
    await this.#fill(keys, position, 'unconfirmed');
  }

  /** Fills those of some targets that are pending. Returns the number of series that it had to read. */
  async #fill(keys: readonly number[], position: Position, standing: Standing): Promise<number> {
    const { elected } = this.#arrivals;
    const view = this.#view();
    const afterElection = this.#isNewlyElected(position.nowMs)
      ? election(this.#isCatchingUp(position.nowMs))
      : undefined;
    const ofElected = take(this.#ofElected, keys, () => afterElection);
    await this.#endResumed(
      ofElected.map(({ key }) => key),
      position,
    );
    const series = await this.#fillFrom(elected, ofElected, position);
    const ofStandby = take(this.#ofStandby, keys, (key) => this.#ruleOf(key, view, position.nowMs, standing)).filter(
      ({ key, rule }) => rule.reason !== 'end' || this.#orphanFromMs(key, view) !== Infinity,
    );
    return series + (await this.#fillFrom(this.#arrivals.standby, ofStandby, position));
  }

  async #fillFrom(replica: string | undefined, open: readonly OpenTarget[], position: Position): Promise<number> {
    const { stream, elected } = this.#state;
    if (replica === undefined || elected === undefined || open.length === 0) return 0;
    const options = this.#options;
    const waiting = options.order.waitingOf(this.#tableKey);
    const waitingMs = (high: number, low: number): number => {
      const oldestMs = waiting?.find(high, low)?.oldestMs ?? Infinity;
      // No gate stands between a fill and the samples that wait, so only their own replica may go before them.
      return oldestMs === Infinity || replica === elected.replica ? oldestMs : -Infinity;
    };
    const context = { options, view: this.#view(), recent: this.recent, epoch: elected.epoch, position };
    const untilMs = replica === elected.replica ? this.#state.electedAtMs : Infinity;
    const { keys, oversized, series } = await fillTargets(
      { ...context, standby: { replica, untilMs, leftAtMs: this.#state.leftAtMs, waitingMs } },
      open,
    );
    if (replica !== elected.replica) for (const key of keys) this.#foreign.set(key, -Infinity);
    if (oversized.length > 0) {
      this.oversizedAtMs = position.nowMs;
      const fields = { ...stream.name, targets: oversized.length };
      position.transaction.afterCommit(() => options.logger.warn(fields, 'targets are too large to be filled'));
    }
    return series;
  }

  /** Returns how far the elected replica must have scraped for the first orphan of a target. */
  #orphanFromMs(key: number, view: OutputView): number {
    const rows = foreignRows(view, key, this.#arrivals.elected, this.#state.silentAtMs);
    return rows.reduce((leastMs, row) => Math.min(leastMs, this.#orphanFromOf(row)), Infinity);
  }

  #orphanFromOf(series: ForeignRow): number {
    const { electedAtMs, returnedAtMs } = this.#state;
    // A replica that has the target needs an interval to continue it, unless an election has let it do that at once.
    const hasTarget = this.#arrivals.of(series.key) > series.arrivedMs;
    return orphanFromMs(series, Math.max(returnedAtMs, hasTarget ? electedAtMs : -Infinity));
  }

  /**
   * Looks only at targets without an `up`, because the results of rules such as `topk` come and go at every evaluation.
   *
   * @param arriving the record that is about to pass. Without one, an election is about to add listed records.
   */
  #endResumed(keys: readonly number[], position: Position, arriving?: ReplicaRecord): Promise<void> | undefined {
    const { elected } = this.#state;
    if (elected === undefined || this.#isCatchingUp(position.nowMs)) return undefined;
    const view = this.#view();
    const isOfRule = (key: number): boolean => this.#foreign.has(key) && view.isOfRule(key);
    const foreign = [...new Set(keys.filter(isOfRule))].flatMap((key) =>
      foreignRows(view, key, elected.replica, -Infinity),
    );
    if (foreign.length === 0) return undefined;
    const context = { options: this.#options, view, recent: this.recent, elected, position };
    return endResumed(context, foreign, arriving === undefined ? entriesAfter(context, foreign) : [arriving]);
  }

  #endOrphans(maxSeries: number, position: Position): Promise<void> | undefined {
    const { elected } = this.#state;
    const options = this.#options;
    if (this.#foreign.size === 0 || elected === undefined || this.#isSilent) return undefined;
    // The samples of a series that looks abandoned may be in a request that has been overtaken.
    if (this.#isCatchingUp(position.nowMs) || options.order.waitingOf(this.#tableKey) !== undefined) return undefined;
    const scrapedMs = this.recent.scrapedBy(elected.replica, position.nowMs - QUEUES_APART_MS);
    const view = this.#view();
    const orphans: ForeignRow[] = [];
    for (const [key, fromMs] of this.#foreign) {
      if (orphans.length >= maxSeries) break;
      if (fromMs > scrapedMs || this.#ofElected.has(key) || this.#ofStandby.has(key)) continue;
      let nextMs = Infinity;
      for (const row of foreignRows(view, key, elected.replica, this.#state.silentAtMs)) {
        const rowFromMs = this.#orphanFromOf(row);
        if (rowFromMs <= scrapedMs) orphans.push(row);
        else nextMs = Math.min(nextMs, rowFromMs);
      }
      if (nextMs === Infinity) this.#foreign.delete(key);
      else this.#foreign.set(key, nextMs);
    }
    if (orphans.length === 0) return undefined;
    return endOrphans({ options, view, recent: this.recent, elected, position }, orphans);
  }
}

/** Returns the key of the scraped series that go with an `up` or with `scrape_*`. */
function scrapedKeyOf(key: number): number {
  return key - (key & 3);
}

function widen(pending: Pending, key: number, sinceMs: number): void {
  pending.set(key, Math.min(sinceMs, pending.get(key) ?? Infinity));
}

/** Removes some targets from those that are pending, and returns the ones that a rule holds open. */
function take(
  pending: Pending,
  keys: readonly number[],
  ruleOf: (key: number) => Rule | undefined,
): readonly OpenTarget[] {
  return keys.flatMap((key) => {
    const sinceMs = pending.get(key);
    pending.delete(key);
    const rule = sinceMs === undefined ? undefined : ruleOf(key);
    return rule === undefined || sinceMs === undefined ? [] : { key, rule, sinceMs };
  });
}
