// Decides which targets a standby may add to those of the elected replica (SPEC.md, "Targets that only a standby has").
import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import { isUpKey, upKeyOf } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import type { Moment } from '../moment.ts';
import { medianOf } from '../output-view.ts';
import { BREAK_MS, type Stock } from '../sent/inventory.ts';
import type { Listed } from '../sent/listed.ts';
import { summary } from '../sent/recent-records.ts';
import { progressOf } from '../situation.ts';
import { BATCHES_MS, DISCOVERY_MS, RECENT_MS, REMOVAL_INTERVALS } from '../waits.ts';
import { type Disagreement, disagreementsOf } from './disagreements.ts';
import type { Reports } from './reports.ts';
import type { Rival } from './signs.ts';

/** A target counts as new on a standby for this long, which is enough for two slow scrapes and the grace period. */
const NEW_MS = RECENT_MS + DISCOVERY_MS + BATCHES_MS;

/** `early` and `left-out` both refuse a target. Only the second is a gap that a user may want to know of. */
export type Addition = 'allowed' | 'early' | 'left-out';

const disagreementsIn = summary((records, elected: string, standby: string): readonly Disagreement[] => {
  const theirs = upArrivalsOf(records, standby);
  return [...upArrivalsOf(records, elected)].flatMap(([key, arrivals]) =>
    disagreementsOf(arrivals, theirs.get(key) ?? []),
  );
});

/** The answers hold for one moment. */
export class Additions {
  readonly #moment: Moment;
  readonly #reports: Reports;
  readonly #rivals = new Map<string, Rival>();

  constructor(moment: Moment, reports: Reports) {
    this.#moment = moment;
    this.#reports = reports;
  }

  /** Judges an `up` that is not running, or a target without one. The other series of a scrape follow their `up`. */
  async judge(key: number, standby: string): Promise<Addition> {
    const { view, open, until, reader } = this.#moment;
    const { nowMs } = view.situation;
    const stock = open.recent.inventory.get(standby, key, nowMs);
    const rows = view.liveKinds(key);
    if (stock === undefined || rows.some((row) => !view.table.hasEnded(row))) return 'early';
    if (stock.sinceMs > nowMs - DISCOVERY_MS && !this.isVisitor(standby)) return 'early';
    // The replicas of another cluster can have other names, so that none of them is ever elected here.
    if (stock.sent.isGuest) return 'allowed';
    if (!isUpKey(key) && (this.hasUp(key) || !(await reader.originOf(key, stock)).isScraped)) return 'early';
    if (rows.some((row) => this.#isRemoved(key, row))) {
      const goesOn =
        stock.content !== 'markers' && stock.sent.arrivedMs > (view.recent(key)?.seenMs ?? 0) + DISCOVERY_MS;
      return goesOn ? 'left-out' : 'early';
    }
    if (rows.length === 0) {
      // One copy cannot show whether the elected replica will come with other counters, as it does for `localhost`.
      if (!view.situation.fillsNewTargets) return 'left-out';
      // The output forgets a removed target after some minutes, but the standby still shows that it is not new.
      await open.recent.cover(nowMs - NEW_MS - BREAK_MS, until);
      if ((open.recent.inventory.get(standby, key, nowMs)?.sinceMs ?? 0) <= nowMs - NEW_MS) return 'left-out';
    }
    return this.rivalOf(standby, isUpKey(key)) === 'none' ? 'allowed' : 'left-out';
  }

  /** Checks whether a standby sends nothing but guests, while the elected replica has series of its own. */
  isVisitor(standby: string): boolean {
    const { view, open } = this.#moment;
    const { elected, nowMs } = view.situation;
    const { inventory } = open.recent;
    return inventory.heardAtMs(standby, nowMs) === undefined && inventory.heardAtMs(elected, nowMs) !== undefined;
  }

  /** Checks whether the output or any replica has an `up` with the labels of a target. */
  hasUp(key: number): boolean {
    const { view, open } = this.#moment;
    const { replicas, nowMs } = view.situation;
    const upKey = upKeyOf(key);
    const isSent = replicas.some(({ replica }) => open.recent.inventory.get(replica, upKey, nowMs) !== undefined);
    return isSent || view.liveRows(upKey).length > 0;
  }

  /**
   * Looks for a target that the elected replica has and a standby lacks. Labels cannot show that two targets are the
   * same thing, so any such target may be another version of any that only the standby has.
   *
   * @param amongUps whether it looks at the targets with an `up`, or at the others
   */
  rivalOf(standby: string, amongUps: boolean): Rival {
    const name = `${amongUps} ${standby}`;
    const known = this.#rivals.get(name);
    if (known !== undefined) return known;
    const { targets } = this.#moment.view;
    let rival: Rival = 'none';
    for (const [key, { hasData }] of amongUps ? targets.ups : targets.all) {
      const found = hasData && (amongUps || !this.hasUp(key)) ? this.#asRival(key, standby) : 'none';
      if (found !== 'none') rival = found;
      if (rival === 'lasting') break;
    }
    this.#rivals.set(name, rival);
    return rival;
  }

  /** Returns the recent times in which the elected replica had an `up` that a standby lacked. */
  disagreementsWith(standby: string): readonly Disagreement[] {
    const { view, open, elected } = this.#moment;
    return disagreementsIn(open.recent.steady(view.situation.nowMs), elected.replica, standby);
  }

  #asRival(key: number, standby: string): Rival {
    const { view, open } = this.#moment;
    const { table, situation } = view;
    const stock = open.recent.inventory.get(standby, key, situation.nowMs);
    const heardAtMs = progressOf(situation, standby)?.heardAtMs ?? -Infinity;
    const sentMs = stock === undefined || stock.content === 'markers' ? -Infinity : stock.sent.arrivedMs;
    if (heardAtMs - sentMs <= BATCHES_MS) return 'none';
    const rows = view.liveRows(key).filter((row) => view.sourceOf(row) === situation.elected && !table.hasEnded(row));
    const intervalMs = medianOf(rows.map((row) => table.intervalMs(row)));
    const seenMs = rows.reduce((newestMs, row) => Math.max(newestMs, table.seenMs(row)), -Infinity);
    const reachedMs = progressOf(situation, situation.elected)?.reachedMs ?? -Infinity;
    const turnMs = intervalMs + BATCHES_MS;
    if (rows.length === 0 || turnMs >= RECENT_MS - QUEUES_APART_MS || reachedMs - seenMs > (turnMs || BREAK_MS))
      return 'none';
    if (heardAtMs - sentMs <= (turnMs || BREAK_MS) + BATCHES_MS / 2) return 'none';
    const spanMs = rows.reduce((most, row) => Math.max(most, table.lastMs(row) - table.oldestMs(row)), 0);
    const isOld = spanMs >= Math.min(2.5 * intervalMs, intervalMs + DISCOVERY_MS / 2);
    return isOld && hasOutlasted(seenMs, stock, turnMs) ? 'lasting' : 'possible';
  }

  /** Without an `up`, only the delay of the stale markers tells a removal from a failed scrape. */
  #isRemoved(key: number, row: number): boolean {
    const { table, situation } = this.#moment.view;
    if (isUpKey(key)) return this.#reports.isRemoved(key, row);
    const delayMs = table.seenMs(row) - table.lastMs(row);
    const isLate = delayMs >= Math.max(BATCHES_MS, (REMOVAL_INTERVALS - 1) * table.intervalMs(row) - BATCHES_MS / 2);
    return isLate && this.#moment.view.sourceOf(row) === situation.elected;
  }
}

/** Checks whether the elected replica has scraped a target after the standby ended it, or missed its turn. */
function hasOutlasted(seenMs: number, stock: Stock | undefined, turnMs: number): boolean {
  return stock === undefined || seenMs > stock.sent.arrivedMs + (stock.content === 'markers' ? BATCHES_MS : turnMs);
}

function upArrivalsOf(records: readonly Listed[], replica: string): ReadonlyMap<number, readonly number[]> {
  const arrivals = new Map<number, number[]>();
  for (const sent of records.filter((one) => one.replica === replica)) {
    const { keys } = sent.runs;
    for (let run = 0; run < keys.length; run++) {
      const key = keys[run] ?? 0;
      if (isUpKey(key) && sent.scrapeOf(run)?.content !== 'markers')
        entryOf(arrivals, key, () => []).push(sent.arrivedMs);
    }
  }
  return arrivals;
}
