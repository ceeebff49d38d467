// Adds a standby's samples to some open targets: it finds their records, reads them, picks and emits.
import { inTurn } from '@tandem/runtime/time';

import { type Position, writeEarlier } from '../../output/deduped-output.ts';
import { turnsOf } from '../../output/turns.ts';
import { agreeingSeries } from './compare.ts';
import { pickSamples } from './gate.ts';
import type { OutputView } from './output-view.ts';
import { type OfferContext, readOffers, type Standby, type WantedTarget } from './read-offers.ts';
import type { Run } from './recent-records.ts';
import type { Rule } from './rules.ts';

/** A target of which more samples would have to be in memory at once stays plain. They take about 150 bytes each. */
const MAX_TARGET_SAMPLES = 1_000_000;
/** Targets are read together until they have this many samples. */
const BATCH_SAMPLES = 60_000;

export interface OpenTarget {
  readonly key: number;
  readonly rule: Rule;
  /** The standby's older samples have been looked at before. */
  readonly sinceMs: number;
}

export interface FillContext extends OfferContext {
  readonly epoch: number;
  readonly position: Position;
}

export interface Filled {
  /** The keys of the targets that got samples, and of those that were too large. */
  readonly keys: number[];
  readonly oversized: number[];
  /** The number of series that had to be read. */
  series: number;
}

interface DueTarget extends WantedTarget {
  readonly rule: Rule;
}

export async function fillTargets(context: FillContext, open: readonly OpenTarget[]): Promise<Filled> {
  const filled: Filled = { keys: [], oversized: [], series: 0 };
  let batch: DueTarget[] = [];
  let batchSamples = 0;
  for (const target of withEarlierScrapes(context, dueTargets(context, open))) {
    const samples = target.runs.reduce((sum, { count }) => sum + count, 0);
    if (samples > MAX_TARGET_SAMPLES) {
      filled.oversized.push(target.key);
      continue;
    }
    filled.series += target.rows.length;
    batch.push(target);
    batchSamples += samples;
    if (batchSamples < BATCH_SAMPLES) continue;
    filled.keys.push(...(await fillBatch(context, batch)));
    batch = [];
    batchSamples = 0;
  }
  if (batch.length > 0) filled.keys.push(...(await fillBatch(context, batch)));
  return filled;
}

/** Finds the targets of which the standby has something newer than the output. It reads only headers. */
function dueTargets({ view, recent, standby }: FillContext, open: readonly OpenTarget[]): readonly DueTarget[] {
  const { table } = view;
  const known = open.map((target) => {
    const rows = view.currentRows(target.key).filter((row) => !view.isAbandoned(row, target.key, standby.leftAtMs));
    return { ...target, rows };
  });
  const sinceOf = ({ rule, rows, sinceMs }: (typeof known)[number]): number => {
    if (rows.length === 0) return rule.reason === 'election' ? Math.max(sinceMs, standby.leftAtMs) : Infinity;
    return Math.max(sinceMs, least(rows, (row) => table.lastMs(row)) + (isSupplied(view, standby, rows) ? 0 : 1));
  };
  const runsByKey = recent.runsOf(standby.replica, new Map(known.map((target) => [target.key, sinceOf(target)])));
  return known.flatMap(({ key, rule, rows }) => {
    const runs = runsByKey.get(key)?.filter(({ record }) => record.arrivedMs <= standby.untilMs) ?? [];
    const isRunning = rows.some((row) => !table.hasEnded(row));
    return runs.some(({ content }) => isRunning || content !== 'markers') ? { key, rule, rows, runs } : [];
  });
}

/** Checks whether all series of a target come from the standby. Its last scrape may then have arrived only in part. */
function isSupplied(view: OutputView, { replica }: Standby, rows: readonly number[]): boolean {
  return rows.every((row) => view.replicaOf(row) === replica);
}

/** The elected replica has been replaced in an election, and a marker has no value, so only the others compare. */
function compares({ reason }: Rule): boolean {
  return reason === 'silence' || reason === 'failure';
}

/**
 * Extends the runs of the targets that change their replica back to the standby's last scrape before the output's. That
 * shows whether their counters agree, and the interval of a target that is young.
 */
function withEarlierScrapes({ view, recent, standby }: FillContext, due: readonly DueTarget[]): readonly DueTarget[] {
  const changing = due.filter(
    ({ key, rule, rows }) =>
      (compares(rule) || Number.isNaN(view.upIntervalMs(key))) && !isSupplied(view, standby, rows),
  );
  if (changing.length === 0) return due;
  const allByKey = recent.runsOf(standby.replica, new Map(changing.map(({ key }) => [key, -Infinity])));
  return due.map((target) => {
    const { key, rows } = target;
    const all = allByKey.get(key)?.filter(({ record }) => record.arrivedMs <= standby.untilMs);
    if (all === undefined) return target;
    const ofOthers = rows.filter((row) => view.replicaOf(row) !== standby.replica);
    const untilMs = least(ofOthers, (row) => view.valueMs(row) - (view.intervalMs(row, key) || 0) / 4);
    const isEarlier = ({ newestMs, content }: Run): boolean => newestMs <= untilMs && content !== 'markers';
    const earlierMs = -least(all.filter(isEarlier), ({ newestMs }) => -newestMs);
    // The parts of a scrape with timestamps of its own differ in their newest one.
    const sinceMs = earlierMs - (view.upIntervalMs(key) || 0) / 2;
    return { ...target, runs: all.filter(({ newestMs }) => newestMs >= sinceMs) };
  });
}

function least<Item>(items: readonly Item[], timeOf: (item: Item) => number): number {
  return items.reduce((leastMs, item) => Math.min(leastMs, timeOf(item)), Infinity);
}

/** Returns the keys of the targets that got samples. */
async function fillBatch(context: FillContext, batch: readonly DueTarget[]): Promise<readonly number[]> {
  const { options, epoch, position } = context;
  const { targets, entries } = await readOffers(context, batch);
  const picks = batch.flatMap(({ key, rule }, at) => {
    const target = targets[at];
    if (target === undefined) return [];
    const bySeries = pickSamples(target, compares(rule) ? agreeingSeries(target) : target.series, rule);
    return bySeries.some((samples) => samples.length > 0) ? { key, reason: rule.reason, bySeries } : [];
  });
  for (const [reason, ofReason] of Map.groupBy(picks, (pick) => pick.reason)) {
    const bySeries = ofReason.flatMap((pick) => pick.bySeries);
    for (const { offset, positions } of turnsOf([...entries.keys()], bySeries)) {
      const entry = entries.get(offset);
      const cause = { epoch, reason, fill: position.offset };
      if (entry)
        await inTurn(() => writeEarlier(options, position.transaction, entry, positions, cause), options.clock);
    }
  }
  return picks.map(({ key }) => key);
}
