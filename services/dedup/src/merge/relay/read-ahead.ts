import { isUnusualPause } from '../evidence/absence.ts';
import type { Moment } from '../moment.ts';
import { medianOf } from '../output-view.ts';
import { BATCHES_MS } from '../waits.ts';
import { LOOK_BACK_INTERVALS } from './cuts.ts';

/** A pause of the elected replica counts from this length on, if a standby has sent this many samples in it. */
const PAUSE_MS = 1500;
const LEAST_SAMPLES = 10_000;

/**
 * Reads what the relay will need while the elected replica is unusually silent, but not yet away. It takes a part at
 * each tick, so that the partition does not stand still when all targets fall due. No decision depends on it.
 */
export async function readAhead({ view, open, elected }: Moment): Promise<void> {
  const { situation, targets } = view;
  const { recent } = open;
  const heardAtMs = recent.inventory.heardAtMs(elected.replica, situation.nowMs) ?? -Infinity;
  const silentMs = situation.nowMs - heardAtMs;
  if (!situation.fills || silentMs < PAUSE_MS || silentMs >= BATCHES_MS) return;
  if (recent.samplesSince(heardAtMs + 1) < LEAST_SAMPLES || !isUnusualPause(silentMs, situation, recent)) return;
  const intervalMs = medianOf(Array.from(targets.ups.keys(), (key) => view.scrapeIntervalMs(key))) || 0;
  const records = recent
    .since(heardAtMs - (1 + LOOK_BACK_INTERVALS) * intervalMs)
    .filter(({ replica }) => replica !== elected.replica);
  const ticksLeft = Math.ceil((BATCHES_MS - silentMs) / 1000);
  await open.decoded.readAhead(records, 1 / ticksLeft);
}
