import { delay, type Random, until } from '@tandem/testing';

import { endOffsets } from '../../harness/stage/topics.ts';
import type { Stage } from './stage.ts';

/** Kills all instances as soon as one has begun to write a part, and starts them again. */
export async function killWhileSealing(stage: Stage): Promise<void> {
  while (!stage.isBeforeSeal) await stage.feed(1);
  await stage.untilRecorded();
  const written = async (): Promise<string> => (await endOffsets(stage.log, stage.topic('windows'))).join();
  const before = await written();
  await stage.feed(1);
  await until(async () => (await written()) !== before, { what: 'a record of a part', intervalMs: 1 });
  await stage.pipeline.fleet.killAll();
  await stage.pipeline.fleet.startAll();
}

/** Kills one instance while they work off some steps. It stays down, so the others take its partitions. */
export async function killInBacklog(stage: Stage, steps: number, random: Random): Promise<void> {
  const instances = stage.pipeline.fleet.of('rollup');
  await stage.feed(steps);
  await delay(random.between(0, 150));
  await instances[random.between(0, instances.length - 1)]?.kill();
}
