// Alerts move between groups whose primaries may be in different processes, so each side learns of the other from the
// log (see "Edits" in SPEC.md).
import { groupNameOf, type PlannedGroup, primaryPartitionOf } from '@tandem/rules/groups';
import type { LastSnapshots } from '@tandem/rules/merge';

import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { readCheckpoint, readCheckpoints } from '../checkpoint/read.ts';
import { type AlertsSource, newestOf, readSnapshots } from './read-alerts.ts';

/** Yields the last snapshots of the groups from which one may inherit, each with the progress of its partition. */
export async function* readOtherGroups(
  source: AlertsSource,
  planned: PlannedGroup,
): AsyncGenerator<readonly [LastSnapshots, Checkpoint['positions']], void, void> {
  const checkpoints = await readCheckpoints(source.log, source);
  for (const [partition, checkpoint] of checkpoints.entries()) {
    const isWanted = (name: string): boolean =>
      name !== groupNameOf(planned.id) &&
      source.engine.handovers.mayHandOver(name) &&
      newestOf(checkpoints, name).partition === partition;
    for (const last of await readSnapshots(source, partition, checkpoint, isWanted)) yield [last, checkpoint.positions];
  }
}

/** Looks for the groups that alerts wait for, and returns whether any has had a tick since the last look. */
export async function lookForHeirs(source: AlertsSource): Promise<boolean> {
  const { log, topic, signal } = source;
  const { handovers } = source.engine;
  let hasNews = false;
  for (const planned of handovers.awaited) {
    const partition = primaryPartitionOf(planned, await log.partitions(topic));
    const checkpoint = await readCheckpoint(log, { topic, partition, signal });
    const name = groupNameOf(planned.id);
    const own = checkpoint.positions.get(planned.id);
    const tickMs = (own ?? [...checkpoint.positions].find(([id]) => groupNameOf(id) === name)?.[1])?.atMs;
    const tick = tickMs === undefined ? undefined : { tickMs, isEarlier: own === undefined };
    if (tick === undefined || handovers.knows(planned, tick)) continue;
    const found = await readSnapshots(source, partition, checkpoint, (other) => other === name);
    handovers.noteTick(planned, tick, found);
    hasNews = true;
  }
  return hasNews;
}
