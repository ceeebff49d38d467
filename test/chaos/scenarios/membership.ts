import { expect } from '@jest/globals';
import { until } from '@tandem/testing';

import { type BackendSource, PARTITIONS } from '../../harness/stage/backend.ts';
import type { Instance, Service } from '../../harness/stage/instance.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { type ChaosRun, rounds, withRun } from '../run.ts';

/** Requests between two changes. */
const PROGRESS = 60;

/** These clusters cover all partitions. */
const MANY_CLUSTERS = ['c0', 'c1', 'c2', 'c3', 'c4'];

export async function expectToScaleOut(source: BackendSource): Promise<void> {
  const size = { ingest: 3, dedup: 2, forward: 2 };
  const result = await withRun({ title: 'scale-out', source, size, clusters: MANY_CLUSTERS }, scaleOut);
  expect(result.findings).toEqual([]);
}

/**
 * Kills, adds, restarts and stops dedup members under load. The running members must hold all partitions each time.
 */
async function scaleOut(run: ChaosRun): Promise<void> {
  const { fleet, load, random } = run;
  const shared = async (what: string, members: readonly Instance[]): Promise<void> => {
    run.note(`${what}: shared after ${await untilShared(members)} ms`);
    await load.progress(PROGRESS);
  };
  const victim = random.pick(fleet.of('dedup'));
  await shared('two members', fleet.of('dedup'));

  await victim.kill();
  const survivors = fleet.of('dedup').filter((instance) => instance !== victim);
  await shared(`${victim.name} killed`, survivors);

  const third = await fleet.add('dedup');
  await shared(`${third.name} joined`, [...survivors, third]);

  victim.start();
  await victim.ready();
  await shared(`${victim.name} came back`, fleet.of('dedup'));

  await third.stop();
  await shared(`${third.name} left`, [...survivors, victim]);

  const [forwarder = victim] = fleet.of('forward');
  await forwarder.kill();
  run.note(`${forwarder.name} killed`);
  await load.progress(PROGRESS);
}

/** These services report which partitions they hold. */
const SHARING: readonly Service[] = ['dedup', 'rollup'];
const PAUSES = 2;
const PAUSE_PROGRESS = 40;
const ATTEMPTS = 10;
/** The log counts as blocked after this long without acknowledgements. */
const HELD_UP_MS = 10_000;
/** This many acknowledgements cannot all stem from earlier commits. */
const MORE_THAN_SENDERS = 40;

export async function expectNoZombies(source: BackendSource): Promise<void> {
  const size = { ingest: 1, dedup: 2, rollup: 2, forward: 2 };
  const result = await withRun({ title: 'zombies', source, size, clusters: MANY_CLUSTERS }, pauseBeyondSession);
  expect(result.findings).toEqual([]);
  expect(result.evaluations).toBeGreaterThan(0);
}

/** Pauses one member of each service until the others have taken over, then resumes it. */
async function pauseBeyondSession(run: ChaosRun): Promise<void> {
  const { fleet, load, random } = run;
  for (let pause = 0; pause < PAUSES * rounds(); pause++) {
    for (const service of SHARING) await untilShared(fleet.of(service));
    await load.progress(random.between(1, PAUSE_PROGRESS));
    const paused = await pauseOneOfEach(run);
    run.note(`${paused.map(({ name }) => name).join(', ')} paused`);
    for (const service of SHARING) {
      const others = fleet.of(service).filter((instance) => !paused.includes(instance));
      run.note(`the other members of ${service} hold all partitions after ${await untilShared(others)} ms`);
    }
    await load.progress(PAUSE_PROGRESS);
    for (const instance of paused) instance.resume();
  }
  for (const service of SHARING) run.note(`${service} works again after ${await untilShared(fleet.of(service))} ms`);
  await load.progress(PAUSE_PROGRESS);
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
    run.note('resumed, because the pause interrupted a commit');
    await load.progress(PAUSE_PROGRESS);
    for (const service of SHARING) await untilShared(fleet.of(service));
  }
  throw new Error(`cannot pause members without blocking the log, tried ${ATTEMPTS} times`);
}

/** Rollup claims partitions of two topics, so its count is halved. */
async function heldBy(instance: Instance): Promise<number> {
  if (instance.service === 'rollup') return (await metric(instance.url, 'tandem_rollup_claimed_partitions')) / 2;
  const { partitions } = await instance.status();
  return partitions.filter(({ phase }) => phase === 'running').length;
}

/** Waits until the instances together hold all partitions and each holds some. Returns the wait in ms. */
export async function untilShared(instances: readonly Instance[]): Promise<number> {
  const beganMs = performance.now();
  let held: readonly number[] = [];
  const isShared = async (): Promise<boolean> => {
    held = await Promise.all(instances.map(heldBy));
    // Each thread is a member, so with several there are more members than partitions.
    const isSpread = process.env['TANDEM_PROCESS_THREADS'] !== undefined || held.every((count) => count > 0);
    return isSpread && held.reduce((sum, count) => sum + count, 0) === PARTITIONS;
  };
  await until(isShared, {
    what: `${PARTITIONS} partitions held by ${instances.map(({ name }) => name).join(' and ')}`,
    intervalMs: 400,
    detail: () => `held: ${held.join(', ')}`,
  });
  return Math.round(performance.now() - beganMs);
}
