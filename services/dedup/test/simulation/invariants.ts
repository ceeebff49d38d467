// What is promised about a whole run, beside the promise for each series.
import { isDeepStrictEqual } from 'node:util';

import { rejectRecord } from '@tandem/records';

import { ledgerOf } from '../support/ledger.ts';
import { SETTINGS, TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage } from '../support/simulated-log.ts';
import { text } from './judge.ts';
import { bytesByKey, type Output, recordsOf } from './output.ts';
import type { History } from './world/history.ts';
import type { World } from './world/world.ts';

export interface Violation {
  readonly rule: string;
  readonly detail: string;
  /** The series and timestamp to trace, if it concerns one. */
  readonly series?: string;
  readonly timestampMs?: number;
}

/** Replicas that scrape at least this often are never silent for the failover timeout. */
const STEADY_INTERVAL_MS = 15_000;
/** A sample of a healthy world that is younger than this when it arrives is never late. */
const FRESH_MS = 30_000;
/** Dedup holds the watermark back only for series that are scraped at least this often. */
const SLOW_MS = 60_000;

/** The same log gives the same bytes for each key, whatever the batching and crashes. */
export function* checkReplay(rough: SimulatedStorage, smooth: SimulatedStorage): Iterable<Violation> {
  for (const topic of [TOPICS.deduped, TOPICS.elections]) {
    const expected = bytesByKey(smooth, topic);
    const found = bytesByKey(rough, topic);
    for (const key of new Set([...expected.keys(), ...found.keys()])) {
      const one = expected.get(key) ?? [];
      const other = found.get(key) ?? [];
      const at = (one.length > other.length ? one : other).findIndex((_, i) => one[i] !== other[i]);
      if (at < 0) continue;
      const detail = `record ${at} of ${key} in ${topic} differs\n  smooth ${one[at] ?? '-'}\n  rough  ${other[at] ?? '-'}`;
      yield { rule: 'replay', detail };
    }
  }
}

/** Both runs have the same ledger, it counts what came in and went out, and it balances. */
export async function checkLedger(
  rough: SimulatedStorage,
  smooth: SimulatedStorage | undefined,
  { requests }: History,
  { series }: Output,
): Promise<readonly Violation[]> {
  const rows = await ledgerOf(rough);
  const expected = smooth === undefined ? rows : await ledgerOf(smooth);
  const at = (rows.length > expected.length ? rows : expected).findIndex(
    (_, i) => !isDeepStrictEqual(rows[i], expected[i]),
  );
  const sent = sum(requests.map(({ samples }) => samples.length));
  const written = sum(Array.from(series.values(), (samples) => samples.length));
  const received = sum(rows.map((row) => row.samples));
  const emitted = sum(rows.map((row) => row.emitted));
  const added = sum(rows.map((row) => row.caughtUp + row.filled + row.markers));
  const dropped = sum(rows.flatMap((row) => Object.values(row.dropped)));
  const rejects = recordsOf(rough, TOPICS.rejects).filter((record) => {
    const reject = rejectRecord.decode(record);
    return !reject.ok || !['too-late', 'out-of-order'].includes(reject.value.reason);
  }).length;
  const findings = [
    received !== sent && `${sent} samples were sent, and ${received} are counted`,
    emitted !== written && `${written} samples came out, and ${emitted} are counted`,
    received !== emitted - added + dropped && `${received} received ≠ ${emitted} − ${added} added + ${dropped} dropped`,
    rejects > 0 && `${rejects} records were rejected`,
  ].flatMap((detail) => (detail === false ? [] : [{ rule: 'ledger', detail }]));
  if (at < 0) return findings;
  const detail = `the ledger differs: smooth ${JSON.stringify(expected[at])}, rough ${JSON.stringify(rows[at])}`;
  return [...findings, { rule: 'replay', detail }];
}

export function* checkWatermarks({ durationMs, jump }: World, { watermarks }: Output): Iterable<Violation> {
  for (const ofPartition of watermarks) {
    // One that lies in the future when the clock steps back is taken back.
    const steppedToMs = jump === undefined ? Infinity : jump.byMs > 0 ? jump.untilMs : jump.fromMs + jump.byMs;
    const stands = (watermarkMs = -Infinity): number => (watermarkMs > steppedToMs ? -Infinity : watermarkMs);
    const at = ofPartition.findIndex((watermarkMs, i) => !(watermarkMs > stands(ofPartition[i - 1])));
    if (at >= 0) yield { rule: 'watermark', detail: ofPartition.slice(at - 1, at + 1).join(' precedes ') };
    const lastMs = ofPartition.at(-1) ?? 0;
    if (lastMs > durationMs) yield { rule: 'watermark', detail: `the last one, ${lastMs / 1000}, is in the future` };
  }
}

/** Where nothing fails, strays or not, no replica is replaced, no fresh sample is late, and the watermark keeps up. */
export function* checkHealthy(world: World, { truths }: History, output: Output): Iterable<Violation> {
  const isSteady = world.clusters.every(({ jobs }) => jobs[0].intervalMs <= STEADY_INTERVAL_MS);
  if (world.stories.some((story) => story !== 'strays') || !isSteady || world.jump !== undefined) return;
  for (const { cluster, replica, reason } of output.elections.filter(({ epoch }) => epoch > 1))
    yield { rule: 'needless-election', detail: `${replica} of ${cluster} was elected for ${reason}` };
  for (const [series, samples] of output.series) {
    const isFresh = truths.get(series)?.deliveries.every((each) => each.arrivedMs - each.timestampMs < FRESH_MS);
    // After an election, dedup may emit a slow series' first sample from the new replica behind the watermark.
    const isSlowFill = (at: number): boolean =>
      samples[at]?.epoch !== samples[at - 1]?.epoch &&
      (samples[at + 1]?.timestampMs ?? Infinity) - (samples[at]?.timestampMs ?? 0) > SLOW_MS;
    const late = samples.find(({ timestampMs, watermarkMs }, at) => timestampMs <= watermarkMs && !isSlowFill(at));
    if (isFresh !== true || late === undefined) continue;
    const detail = `${text(late)} follows the watermark ${late.watermarkMs / 1000}`;
    yield { rule: 'late', detail, series, timestampMs: late.timestampMs };
  }
  // A shard may hold only slow or delayed series, which its watermark then follows.
  if (world.clusters.some(({ shards }) => shards > 1)) return;
  const newestMs = output.watermarks[0]?.at(-1) ?? -Infinity;
  if (newestMs < world.durationMs - SETTINGS.watermark.delayMs - STEADY_INTERVAL_MS - FRESH_MS) {
    yield { rule: 'watermark', detail: `the last watermark is ${newestMs / 1000}` };
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
