import { expect } from '@jest/globals';
import { delay } from '@tandem/testing';

import type { BackendSource } from '../../harness/stage/backend.ts';
import { type Service, SERVICES } from '../../harness/stage/instance.ts';
import { type ChaosRun, rounds, withRun } from '../run.ts';

/** The longest pause between kills. Kafka notices a dead member only after its session timeout. */
const MAX_PAUSE_MS = { embedded: 2500, kafka: 5000 };

export async function expectToSurviveKills(source: BackendSource): Promise<void> {
  const size = { ingest: 2, dedup: 1, rollup: 1, forward: 1 };
  const result = await withRun({ title: 'kills', source, size, threads: 2, clusters: ['c0', 'c1'] }, killAtRandom);
  expect(result.findings).toEqual([]);
  expect(result.encodings).toEqual(new Set(['snappy', 'compact']));
  expect(result.evaluations).toBeGreaterThan(0);
}

/** Kills every service in random order at random moments, then all at once as in a power failure. */
async function killAtRandom(run: ChaosRun): Promise<void> {
  const victims = SERVICES.flatMap((service) => Array.from({ length: rounds() }, () => service));
  for (const service of run.random.shuffled(victims)) await killOne(run, service);
  await run.fleet.killAll();
  run.note('all killed at once');
  await run.fleet.startAll();
  await run.load.progress(40);
}

/** Sometimes kills the process again during startup, or leaves it down for a while. */
async function killOne(run: ChaosRun, service: Service): Promise<void> {
  const { random, load, fleet, options } = run;
  await load.progress(random.between(5, 60));
  await delay(random.between(0, MAX_PAUSE_MS[options.source.name]));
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
