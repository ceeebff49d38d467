import { delay, until } from '@tandem/testing';
import { type ClusterStatus } from '@tandem/tandem';

import { type ChaosRun } from '../run.ts';
import { dedupStatus } from '../stage/fleet.ts';
import { rounds } from './rounds.ts';

const PROGRESS = 60;
const KILLS = 3;

export interface FailoverStory {
  readonly cluster: string;
  readonly before: string;
  readonly after: string;
}

/** Stops the elected replica and kills dedup repeatedly around the election. Then the replica returns. */
export async function failOver(run: ChaosRun, cluster: string): Promise<FailoverStory> {
  const { load } = run;
  await load.progress(PROGRESS);
  const { elected: { replica: before } = { replica: '' } } = await untilElected(run, cluster);
  await load.crashReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} stopped`);
  const after = await killUntilElected(run, cluster, before);
  run.note(`replica ${after} of ${cluster} elected`);
  await load.progress(PROGRESS);
  load.startReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} is back`);
  await load.progress(PROGRESS);
  return { cluster, before, after };
}

async function killUntilElected(run: ChaosRun, cluster: string, before: string): Promise<string> {
  const { fleet, random } = run;
  const dedup = fleet.first('dedup');
  for (let kill = 0; kill < KILLS * rounds(); kill++) {
    await delay(random.between(0, 2000));
    await dedup.kill();
    dedup.start();
    await dedup.ready();
    const { elected } = await untilElected(run, cluster);
    run.note(`${dedup.name} killed, then ${elected?.replica ?? 'nobody'} elected`);
  }
  const { elected } = await untilElected(run, cluster, (status) => status.elected?.replica !== before);
  return elected?.replica ?? '';
}

async function untilElected(
  run: ChaosRun,
  cluster: string,
  condition: (status: ClusterStatus) => boolean = () => true,
): Promise<ClusterStatus> {
  return until(
    async () => {
      const { clusters } = await dedupStatus(run.fleet.first('dedup'));
      return clusters.find((status) => status.cluster === cluster && status.elected !== undefined && condition(status));
    },
    { what: `a replica of ${cluster} elected`, detail: () => run.describe() },
  );
}
