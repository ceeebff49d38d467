import { type ChaosRun } from '../run.ts';
import { type Instance, type Service } from '../stage/instance.ts';
import { rounds } from './rounds.ts';
import { untilShared } from './partitions.ts';

/** These services report which partitions they hold. */
const SHARING: readonly Service[] = ['dedup', 'rollup'];
const PAUSES = 2;
const PROGRESS = 40;
const ATTEMPTS = 10;
/** The log counts as blocked after this long without acknowledgements. */
const HELD_UP_MS = 10_000;
/** This many acknowledgements cannot all stem from earlier commits. */
const MORE_THAN_SENDERS = 40;

/** Pauses one member of each service until the others have taken over, then resumes it. */
export async function pauseBeyondSession(run: ChaosRun): Promise<void> {
  const { fleet, load, random } = run;
  for (let pause = 0; pause < PAUSES * rounds(); pause++) {
    for (const service of SHARING) await untilShared(fleet.of(service));
    await load.progress(random.between(1, PROGRESS));
    const paused = await pauseOneOfEach(run);
    run.note(`${paused.map(({ name }) => name).join(', ')} paused`);
    for (const service of SHARING) {
      const others = fleet.of(service).filter((instance) => !paused.includes(instance));
      run.note(`the others of ${service} have all after ${await untilShared(others)} ms`);
    }
    await load.progress(PROGRESS);
    for (const instance of paused) instance.resume();
  }
  for (const service of SHARING) run.note(`${service} works again after ${await untilShared(fleet.of(service))} ms`);
  await load.progress(PROGRESS);
}

/**
 * The embedded log has one writer at a time, so a member paused during a commit blocks everyone. It is then resumed
 * and the pause is retried.
 */
async function pauseOneOfEach(run: ChaosRun): Promise<readonly Instance[]> {
  const { fleet, load, random } = run;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const chosen = [...SHARING, 'forward' as const].map((service) => random.pick(fleet.of(service)));
    for (const instance of chosen) instance.pause();
    if (await load.progresses(MORE_THAN_SENDERS, HELD_UP_MS)) return chosen;
    for (const instance of chosen) instance.resume();
    run.note('stopped in the middle of a commit, so they go on');
    await load.progress(PROGRESS);
    for (const service of SHARING) await untilShared(fleet.of(service));
  }
  throw new Error(`cannot stop members without stopping everybody, tried ${ATTEMPTS} times`);
}
