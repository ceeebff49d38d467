// Finds the targets on which a decision may be due although no sample of the elected replica waits.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import { describesScrapes, isUpKey, keysOfScrape, upKeyOf } from '@tandem/remote-write';

import type { EmittedTarget } from '../../output/emitted-targets.ts';
import type { Evidence } from '../evidence/evidence.ts';
import type { Moment } from '../moment.ts';
import { medianOf, type OutputView } from '../output-view.ts';
import type { Stock } from '../sent/inventory.ts';
import { dueMs, electedClockMs, progressOf, removalDueMs } from '../situation.ts';

/** A standby's scrape counts as its current one for this long, which covers the waits of the table. */
const CURRENT_MS = 2 * QUEUES_APART_MS;

export interface Due {
  readonly keys: Set<number>;
  /** The number of scrape targets that only a standby has, and that it may not add. */
  leftOut: number;
}

/** The result depends only on the log, so it does not matter which targets were open before. */
export async function dueTargets(moment: Moment, evidence: Evidence): Promise<Due> {
  const { view, open } = moment;
  const { fills, replicas, elected, nowMs } = view.situation;
  const due: Due = { keys: new Set(), leftOut: 0 };
  if (!fills || replicas.length < 2) return due;
  for (const [key, target] of view.targets.all) {
    if (view.recent(key) === undefined) continue;
    if (evidence.isAway ? target.hasData : hasOverdueSeries(target, view)) due.keys.add(key);
  }
  for (const { replica } of replicas) {
    if (replica === elected) continue;
    for (const [key, stock] of open.recent.inventory.of(replica)) {
      if (stock.sent.arrivedMs < nowMs - CURRENT_MS) continue;
      const target = view.recent(key);
      if (evidence.isAway || target?.isSilent === true) due.keys.add(key);
      if (evidence.isAway && target?.hasData === true) continue;
      if (isUpKey(key) && isFilledFrom(stock, key, evidence)) addScrape(due, key, stock, moment);
      else if (target?.hasData !== true || (target.isSilent && view.liveKinds(key).length === 0)) {
        const addition =
          describesScrapes(key) && !isUpKey(key) ? 'early' : await evidence.additions.judge(key, replica);
        if (addition === 'allowed') addScrape(due, key, stock, moment);
        due.leftOut += Number(addition === 'left-out');
      }
    }
  }
  return due;
}

/** Checks whether a standby has scraped a target that the elected replica fails to scrape, or lacks. */
function isFilledFrom(stock: Stock, upKey: number, { reports }: Evidence): boolean {
  const report = reports.since(upKey, Infinity);
  return report === 'supplied' || (report === 'failing' && stock.content === 'values');
}

/** Adds the targets that a standby has written in one scrape, whether their labels say so or only their timestamp. */
function addScrape({ keys }: Due, key: number, { sent, run }: Stock, { open, view }: Moment): void {
  const { nowMs } = view.situation;
  for (const other of keysOfScrape(key)) if (open.recent.inventory.get(sent.replica, other, nowMs)) keys.add(other);
  const timestampMs = sent.scrapeOf(run)?.timestampMs;
  if (timestampMs === undefined || !isUpKey(key)) return;
  for (const other of open.recent.keysAt(sent.replica, timestampMs, sent.arrivedMs)) {
    if (open.recent.inventory.get(sent.replica, upKeyOf(other), nowMs) === undefined) keys.add(other);
  }
}

/**
 * Checks whether a target goes on without some series that had kept a beat, and notes whether all of it is silent. It
 * looks at the series only when one can have become overdue, which in a healthy pair is once in a grace period.
 */
function hasOverdueSeries(target: EmittedTarget, view: OutputView): boolean {
  const { table, targets, situation } = view;
  const clockMs = electedClockMs(situation);
  if (clockMs < target.watchFromMs) return false;
  // That clock goes back if a silent replica returns with a backlog, so what it shows until then is not kept.
  const isOwnClock = clockMs === progressOf(situation, situation.elected)?.reachedMs;
  let watchFromMs = isOwnClock ? clockMs + QUEUES_APART_MS : -Infinity;
  let sharedMs: number | undefined;
  let isOverdue = false;
  target.isSilent = target.hasData;
  for (let row = target.firstRow, before = -1; row >= 0; before = row, row = targets.rowAfter(row)) {
    if ((before >= 0 && table.isAlike(row, before)) || !view.isRunning(row)) continue;
    const seenMs = table.seenMs(row);
    const ownMs = table.intervalMs(row);
    const intervalMs = ownMs || (sharedMs ??= usualIntervalMs(target, view));
    const lateMs = dueMs(seenMs, intervalMs);
    const silentMs = removalDueMs(seenMs, intervalMs);
    if (clockMs <= silentMs) target.isSilent = false;
    if (clockMs > silentMs + QUEUES_APART_MS) continue;
    watchFromMs = Math.min(watchFromMs, lateMs);
    if (clockMs <= lateMs || (ownMs > 0 && table.steadySteps(row) === 0)) continue;
    isOverdue ||= target.seenMs > seenMs + intervalMs / 2;
  }
  target.watchFromMs = watchFromMs;
  return isOverdue;
}

function usualIntervalMs(target: EmittedTarget, { table, targets, isRunning }: OutputView): number {
  return medianOf(targets.rowsOf(target, isRunning).map((row) => table.intervalMs(row)));
}
