import { describe, expect, it } from '@jest/globals';
import { testCases, testSeed } from '@tandem/testing';
import * as fc from 'fast-check';

import {
  duplicates,
  isNewEpisode,
  isRecordedLate,
  isUncertainEnd,
  lateFor,
  leftNoTrace,
  sentFailOpen,
  unresolved,
} from './invariants.ts';
import { play, type Played, type Scenario, world } from './scenarios.ts';
import type { Process } from './simulated-cluster.ts';

/** Try other seeds too when you change the service. */
const SEEDS = [...testCases(1, [-1061833557, 5, 14_777_330, 46_564_738]), 20 + testSeed()];
const WORLDS_PER_SEED = 20;

/** Returns an instance's final state, which must be the same for all. */
function finalState({ service: { backend } }: Process): string {
  const alerts = [...backend.alerts()].map(({ labels, startsAtMs, endsAtMs }) => [[...labels], startsAtMs, endsAtMs]);
  const groups = [...backend.groups()].map(({ id, schedule, alerts: held }) => [
    id,
    schedule,
    [...held.keys()].toSorted(),
  ]);
  const members = backend.members().map(({ name }) => name);
  return JSON.stringify([alerts.map((one) => JSON.stringify(one)).toSorted(), groups.toSorted(), members]);
}

/** Lists the violations in a finished scenario. */
function violations(setting: Scenario, played: Played): object {
  const { world: stage, alive } = played;
  const unexcused = duplicates(stage.deliveries).filter((double) => {
    const { delivery, before } = double;
    if (sentFailOpen(stage, delivery) || isUncertainEnd(stage, setting, double) || isNewEpisode(double)) return false;
    if (leftNoTrace(stage, setting, delivery)) return false;
    return !before.some((one) => sentFailOpen(stage, one) || isRecordedLate(stage, setting, one, delivery.endedMs));
  });
  return {
    unresolved: unresolved(stage, setting),
    late: lateFor(stage, setting),
    unexcused,
    endings: new Set(alive.map(finalState)).size,
  };
}

describe('the full service under random instance, log and receiver faults', () => {
  it.each(SEEDS)(
    'notifies on time and on resolution, duplicates only around outages and crashes, and converges (seed %i)',
    async (seed) => {
      const seen = { deliveries: 0, calm: 0, doubles: 0 };
      await fc.assert(
        fc.property(world, async (setting) => {
          const played = await play(setting);
          const { deliveries } = played.world;
          seen.deliveries += deliveries.length;
          seen.calm += played.isCalm ? 1 : 0;
          seen.doubles += duplicates(deliveries).length;
          expect(violations(setting, played)).toEqual({ unresolved: [], late: [], unexcused: [], endings: 1 });
          expect(played.isCalm ? duplicates(deliveries) : []).toEqual([]);
          for (const one of played.alive) one.kill();
        }),
        { numRuns: WORLDS_PER_SEED, seed, endOnFailure: true },
      );
      // Check that the scenarios are not trivial.
      expect(seen.deliveries).toBeGreaterThan(WORLDS_PER_SEED);
      expect(seen.calm).toBeGreaterThan(0);
    },
  );
});

it('resolves an alert that its owner has paged after a peer had seen it end', async () => {
  const setting: Scenario = {
    instances: [
      { killedAtMs: 9050, backAfterMs: 1000, latencyMs: 1, skewMs: 200, outage: { fromMs: 6899, forMs: 2975 } },
      { killedAtMs: 44882, backAfterMs: 112, latencyMs: 20, skewMs: -3000, outage: { fromMs: 47294, forMs: 19407 } },
    ],
    mode: 'owners',
    fails: { fromMs: 52884, forMs: 14786 },
    answerMs: 4000,
    posts: [
      { to: 2, name: 'X', n: '2', atMs: 12942, lengthMs: 24374 },
      { to: 3, name: 'X', n: '1', atMs: 16369, lengthMs: 110000 },
      { to: 2, name: 'X', n: '2', atMs: 26008, lengthMs: 28917 },
      { to: 1, name: 'X', n: '1', atMs: 37431, lengthMs: 110000 },
      { to: 2, name: 'Y', n: '1', atMs: 56284, lengthMs: 13616 },
      { to: 3, name: 'X', n: '2', atMs: 18118, lengthMs: 36590 },
    ],
  };
  const played = await play(setting);
  expect(unresolved(played.world, setting)).toEqual([]);
  for (const one of played.alive) one.kill();
});
