import { groupNameOf } from '@tandem/rules/groups';
import { clusterOf, isRecordingLane, leadingLaneOf, tenantOf, timeOf } from '@tandem/rules/lanes';

import { readCheckpoints } from '../checkpoint/read.ts';
import type { LastReader, TopicSource } from '../records/last-records.ts';
import type { WaitReason } from '../schedule/waits.ts';

/** Why some rules of a group have not been evaluated for a tenant, or for one of its clusters. */
export interface RuleWait {
  /** The group's `file;name`. */
  readonly group: string;
  readonly tenant: string;
  /** It is set if the group runs for each cluster. */
  readonly ofCluster: string | undefined;
  /** Whether the group's alerts go on meanwhile. */
  readonly isOnlyRecording: boolean;
  /** The last evaluation, Unix ms. */
  readonly lastMs: number;
  readonly reason: WaitReason;
  /** The cluster that is waited for, or the empty string for any other sender. */
  readonly cluster: string;
}

/** Reads what the rules wait for at present, from the checkpoint of each partition of `rollups`. */
export async function readWaits(log: LastReader, source: TopicSource): Promise<readonly RuleWait[]> {
  return (await readCheckpoints(log, source)).flatMap(({ positions, waits }) =>
    [...positions].flatMap(([id, position]) =>
      (waits.get(id) ?? [])
        .filter(({ lane }) => timeOf(position, lane) < position.atMs)
        .map(({ lane, reason, cluster }) => ({
          group: groupNameOf(id),
          tenant: tenantOf(lane),
          ofCluster: clusterOf(lane),
          reason,
          cluster,
          isOnlyRecording: isRecordingLane(lane) && timeOf(position, lane) < timeOf(position, leadingLaneOf(lane)),
          lastMs: timeOf(position, lane),
        })),
    ),
  );
}
