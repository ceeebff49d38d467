import type { Cluster } from '@tandem/records';

import { ReplicaLife } from './replica-life.ts';

type StoredLife = Cluster['replicas'][number];

/** The fields of `health` and `signs` have the names that they have in a life. */
export function encodeLife(life: ReplicaLife): StoredLife {
  const { replica, lastRecordMs, highMs } = life;
  return { replica, lastRecordMs, highTimestampMs: highMs === -Infinity ? null : highMs, health: life, signs: life };
}

export function decodeLife({ replica, lastRecordMs, highTimestampMs, health, signs }: StoredLife): ReplicaLife {
  return Object.assign(new ReplicaLife(replica), health, signs, { lastRecordMs, highMs: highTimestampMs ?? -Infinity });
}
