import { type KafkaProcess, until } from '@tandem/testing';

import { type ChaosRun } from '../run.ts';
import { RollupProgress } from '../stage/rollup-progress.ts';
import { restartBroker } from './outages.ts';
import { untilShared } from './partitions.ts';

/** Scales rollup from one to three members, restarts the broker and then kills a member. */
export async function rollUpAmidOutages(run: ChaosRun, kafka: KafkaProcess): Promise<void> {
  const { fleet, random } = run;
  await untilRecorded(run);
  const added = await Promise.all([fleet.add('rollup'), fleet.add('rollup')]);
  const members = fleet.of('rollup');
  run.note(`${added.length} joined: shared after ${await untilShared(members)} ms`);
  await restartBroker(run, kafka);
  const victim = random.pick(members);
  await victim.kill();
  const others = members.filter((member) => member !== victim);
  run.note(`${victim.name} killed: shared after ${await untilShared(others)} ms`);
  await untilRecorded(run);
}

/** Waits until an evaluation later than now is recorded. */
async function untilRecorded(run: ChaosRun): Promise<void> {
  const nowMs = Date.now();
  const log = await run.backend.openLog();
  try {
    const progress = new RollupProgress(log, run.backend.prefix);
    await until(async () => (await progress.recordedMs()) > nowMs, {
      what: 'an evaluation that is later than what has happened',
      intervalMs: 100,
      detail: () => run.describe(),
    });
    run.note('evaluations are recorded');
  } finally {
    await log.close();
  }
}
