import { encodeLife, expectedPauseMs, ReplicaLife } from '@tandem/dedup/election';
import type { Cluster } from '@tandem/records';

import type { OldCluster } from './old-records.ts';

/** From format 3 on, the header `pulses` has a JSON array with these fields for each replica. */
const PULSE_FIELDS = [
  'firstMs',
  'lastMs',
  'samples',
  'lifeShortfall',
  'healthShortfall',
  'signMs',
  'signActiveMs',
  'gapMs',
  'earlierGapMs',
  'pauseMs',
  'resumedMs',
  'hasTargets',
  'isLapsed',
  'missedScrapes',
] as const satisfies readonly (keyof ReplicaLife)[];

/** The old gaps counted a pause of all replicas for at most this long. */
const CAPPED_GAP_MS = 15_000;

/** A replica whose part of `pulses` is absent or damaged counts as alive at its last record. */
export function convertLives(replicas: OldCluster['replicas'], pulses = '[]'): Cluster['replicas'] {
  const rows = parseRows(pulses);
  return replicas.map(({ replica, lastRecordMs, highTimestampMs, health }, at) => {
    const life = new ReplicaLife(replica);
    life.begin(lastRecordMs, health.heardActiveMs);
    const row = rows[at];
    if (Array.isArray(row) && PULSE_FIELDS.every((field, i) => typeof row[i] === typeof life[field])) {
      Object.assign(life, Object.fromEntries(PULSE_FIELDS.map((field, i): [string, unknown] => [field, row[i]])));
    }
    return encodeLife(
      Object.assign(life, health, { highMs: highTimestampMs ?? -Infinity, pausesMs: pausesOf(health) }),
    );
  });
}

/** The gaps show the pauses of a busy sender, and the steps between its samples those of a slow one. */
function pausesOf({ gapsMs, stepsMs, openStepMs }: OldCluster['replicas'][number]['health']): readonly number[] {
  if (expectedPauseMs(gapsMs) < CAPPED_GAP_MS && gapsMs.length > 0) return gapsMs;
  return openStepMs > 0 ? [...stepsMs, openStepMs] : stepsMs;
}

function parseRows(header: string): readonly unknown[] {
  try {
    const rows: unknown = JSON.parse(header);
    return Array.isArray(rows) ? rows : [];
  } catch {
    return [];
  }
}
