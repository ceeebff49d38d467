import type { Cluster } from '@tandem/records';

import { ReplicaLife } from '../election/replica-life.ts';

/** The stored order of the fields. A later version may only append to it. */
const FIELDS = [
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

/** Encodes the lives that have a slot. JSON keeps every bit of a finite number, so a new owner continues exactly. */
export function encodeLives(lives: readonly ReplicaLife[]): { replicas: Cluster['replicas']; signs: string } {
  const replicas = lives.map((life) => {
    const { replica, lastRecordMs, highMs } = life;
    return { replica, lastRecordMs, highTimestampMs: highMs === -Infinity ? null : highMs, health: life };
  });
  return { replicas, signs: JSON.stringify(lives.map((life) => FIELDS.map((field) => life[field]))) };
}

/** A replica whose part of the header is absent or unreadable counts as alive at its last record. */
export function decodeLives(replicas: Cluster['replicas'], signs = '[]'): readonly ReplicaLife[] {
  const rows = parseRows(signs);
  return replicas.map(({ replica, lastRecordMs, highTimestampMs, health }, at) => {
    const life = new ReplicaLife(replica);
    life.begin(lastRecordMs, health.heardActiveMs);
    const row = rows[at];
    if (Array.isArray(row) && FIELDS.every((field, i) => typeof row[i] === typeof life[field])) {
      Object.assign(life, Object.fromEntries(FIELDS.map((field, i): [string, unknown] => [field, row[i]])));
    }
    return Object.assign(life, health, { highMs: highTimestampMs ?? -Infinity });
  });
}

function parseRows(header: string): readonly unknown[] {
  try {
    const rows: unknown = JSON.parse(header);
    return Array.isArray(rows) ? rows : [];
  } catch {
    return [];
  }
}
