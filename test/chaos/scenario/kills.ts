import { delay } from '@tandem/testing';

import { type ChaosRun } from '../run.ts';
import { type Service, SERVICES } from '../stage/instance.ts';
import { rounds } from './rounds.ts';

const KILLS_OF_EACH = 3;
/** Between two kills. On Kafka a member that was killed is missed only after its session. */
const LONGEST_CALM_MS = { embedded: 2500, kafka: 5000 };

/** Every service is killed, in random order and at random moments; in the end all are at once, as at a power failure. */
export async function killAtRandom(run: ChaosRun): Promise<void> {
  const victims = SERVICES.flatMap((service) => Array.from({ length: KILLS_OF_EACH * rounds() }, () => service));
  for (const service of run.random.shuffled(victims)) await killOne(run, service);
  await run.fleet.killAll();
  run.note('all killed at once');
  await run.fleet.startAll();
  await run.load.progress(40);
}

/** One kill after some requests; sometimes a second one while it starts, sometimes it stays away for a while. */
async function killOne(run: ChaosRun, service: Service): Promise<void> {
  const { random, load, fleet, options } = run;
  await load.progress(random.between(5, 60));
  await delay(random.between(0, LONGEST_CALM_MS[options.source.name]));
  const victim = random.pick(fleet.of(service));
  await victim.kill();
  run.note(`${victim.name} killed`);
  if (random.chance(0.3)) {
    victim.start();
    await delay(random.between(0, 900));
    await victim.kill();
    run.note('again while it starts');
  }
  if (random.chance(0.2)) await delay(random.between(0, 3000));
  victim.start();
}
