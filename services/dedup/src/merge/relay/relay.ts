// When a whole replica is replaced, most targets need one cut and no table (SPEC.md, "The relay").
import { describesScrapes } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { inTurn } from '@tandem/runtime/time';

import { type Moment, originOf } from '../moment.ts';
import { type Decoded, decodedBytes } from '../sent/decoded.ts';
import type { CounterFlags, Listed } from '../sent/listed.ts';
import { type ListedScrape, listedScrapes } from '../sent/listed-scrapes.ts';
import type { Place } from '../sent/piece.ts';
import type { Situation } from '../situation.ts';
import { RECENT_MS, SILENCE_MS } from '../waits.ts';
import { Emission } from '../write/emission.ts';
import { reportMove } from '../write/move-report.ts';
import { areCountersInLine, type DecodedOf, hasSameSeries } from './cut-check.ts';
import { type Cut, cutOf, type EvenTarget, lookBackMs } from './cuts.ts';

/** Returns the standby that stands in for an elected replica which is away. Among several, only the table can choose. */
export function standInOf({ replicas, elected }: Situation): string | undefined {
  const sending = replicas.filter(({ replica, silentMs }) => replica !== elected && silentMs < SILENCE_MS);
  return sending.length === 1 ? sending[0]?.replica : undefined;
}

/**
 * Continues those of some targets with a replica's scrapes for which that is beyond doubt.
 *
 * @param maxSamples once it has taken on this many, the other targets wait for the next tick
 * @returns the targets that it looks after, each with the number of the replica's samples that have yet to be emitted
 */
export async function relay(
  moment: Moment,
  replica: string,
  targets: readonly EvenTarget[],
  maxSamples: number,
): Promise<ReadonlyMap<number, number>> {
  const { open, options } = moment;
  const waiting = new Map<number, number>();
  if (targets.length === 0) return waiting;
  const { limitBytes } = open;
  const cuts = cutsOf(moment, replica, targets).filter((cut) => bytesOf(recordsOf(scrapesOf(cut))) <= limitBytes);
  for (const cut of cuts) waiting.set(cut.target.key, samplesOf(cut) + cut.laterSamples);
  const { due, places } = firstSlice(cuts, maxSamples, limitBytes);
  const decoded = new Map<Listed, Decoded | undefined>();
  await open.decoded.forEach(places, (sent, samples) => decoded.set(sent, samples));
  const decodedOf: DecodedOf = (sent) => decoded.get(sent);
  const sound = await soundCuts(moment, due, decodedOf);
  const emission = new Emission(moment);
  for (const cut of due) waiting.delete(cut.target.key);
  for (const cut of sound) {
    await inTurn(() => take(moment, cut, decodedOf, emission), options.clock);
    waiting.set(cut.target.key, cut.laterSamples);
  }
  await emission.write();
  return waiting;
}

function cutsOf({ view, open }: Moment, replica: string, targets: readonly EvenTarget[]): readonly Cut[] {
  const { situation } = view;
  const sinceMs = new Map(targets.map((target) => [target.key, lookBackMs(target, replica)]));
  const oldestMs = [...sinceMs.values()].reduce((a, b) => Math.min(a, b));
  const records = open.recent
    .since(situation.nowMs - RECENT_MS)
    .filter((sent) => sent.replica === replica && sent.newestMs >= oldestMs);
  const scrapes = listedScrapes(records, sinceMs);
  return targets.flatMap((target) => cutOf(target, replica, scrapes.get(target.key) ?? [], situation) ?? []);
}

/** Returns the cuts with the oldest scrapes, which lie in neighbouring records, and their places in those. */
function firstSlice(
  cuts: readonly Cut[],
  maxSamples: number,
  maxBytes: number,
): { readonly due: readonly Cut[]; readonly places: ReadonlyMap<Listed, readonly Place[]> } {
  const timeOf = ({ next }: Cut): number => next[0]?.timeMs ?? Infinity;
  const ready = cuts
    .filter(({ next }) => next.length > 0)
    .sort((a, b) => timeOf(a) - timeOf(b) || a.target.key - b.target.key);
  const due: Cut[] = [];
  const places = new Map<Listed, Place[]>();
  let samples = 0;
  let bytes = 0;
  for (const cut of ready) {
    bytes += bytesOf(recordsOf(scrapesOf(cut)).filter((sent) => !places.has(sent)));
    if (samples >= maxSamples || bytes > maxBytes) break;
    samples += samplesOf(cut);
    due.push(cut);
    for (const run of scrapesOf(cut).flatMap(({ runs }) => runs)) {
      entryOf(places, run.sent, () => []).push({ sent: run.sent, key: cut.target.key, runs: [run], bytes: 0 });
    }
  }
  return { due, places: new Map([...places].sort(([a], [b]) => a.offset - b.offset)) };
}

/** Which series are counters is looked up only for the targets in which some series is out of line. */
async function soundCuts(
  { view, reader, options }: Moment,
  cuts: readonly Cut[],
  decodedOf: DecodedOf,
): Promise<readonly Cut[]> {
  const isInLine = ({ target, earlier, next: [first] }: Cut, isCounter?: CounterFlags): boolean =>
    earlier === undefined ||
    first === undefined ||
    describesScrapes(target.key) ||
    areCountersInLine(earlier, first, view.table, decodedOf, isCounter);
  const sound: Cut[] = [];
  const doubtful: Cut[] = [];
  const check = (cut: Cut): void => {
    if (cut.next.every((scrape) => hasSameSeries(scrape, cut.target.key, view, decodedOf)))
      (isInLine(cut) ? sound : doubtful).push(cut);
  };
  for (const cut of cuts) await inTurn(() => check(cut), options.clock);
  const isCounter = await reader.countersOf(recordsOf(doubtful.flatMap(({ next }) => next.slice(0, 1))));
  return [...sound, ...doubtful.filter((cut) => isInLine(cut, isCounter))];
}

/** Records the samples after a cut in the series table, and has them emitted. */
function take(moment: Moment, { target, next, earlier }: Cut, decodedOf: DecodedOf, emission: Emission): void {
  const { elected, view } = moment;
  const { table, targets, sources } = view;
  for (const scrape of next) {
    const { timeMs, runs } = scrape;
    for (const run of runs) {
      const { sent, from, count } = run;
      const { rows, values } = decodedOf(sent) ?? { rows: [], values: [] };
      const origin = originOf(moment, sent);
      const positions: number[] = [];
      table.setSource(sources.idOf(elected.epoch, sent.replica), origin.seenMs);
      for (let at = from; at < from + count; at++) {
        const row = rows[at] ?? 0;
        if (timeMs <= table.lastMs(row)) continue;
        table.record(row, timeMs, values[at]);
        positions.push(at);
      }
      if (positions.length === 0) continue;
      const isCaughtUp = sent.replica === elected.replica;
      const reason = isCaughtUp ? 'elected' : earlier === undefined ? 'stays' : 'missed';
      targets.open(target.key).note(timeMs, true, origin);
      emission.addInOrder(sent, positions, { reason, origin, isCaughtUp });
      if (earlier !== undefined && run === next[0]?.runs[0]) {
        reportMove(moment, target, {
          replica: sent.replica,
          arrivedMs: sent.arrivedMs,
          reason,
          seamMs: timeMs - target.lastMs,
        });
      }
    }
  }
}

/** Returns the scrapes whose samples a cut needs now. */
function scrapesOf({ earlier, next }: Cut): readonly ListedScrape[] {
  return earlier === undefined || next.length === 0 ? next : [earlier, ...next];
}

function samplesOf({ next }: Cut): number {
  return next.reduce((sum, { samples }) => sum + samples, 0);
}

/** Returns them in the order of the log. */
function recordsOf(scrapes: readonly ListedScrape[]): readonly Listed[] {
  const records = new Set<Listed>();
  for (const { runs } of scrapes) for (const { sent } of runs) records.add(sent);
  return [...records].sort((a, b) => a.offset - b.offset);
}

function bytesOf(records: readonly Listed[]): number {
  return records.reduce((sum, sent) => sum + decodedBytes(sent), 0);
}
