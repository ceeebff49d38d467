import { describe, expect, it } from '@jest/globals';
import { testSeed } from '@tandem/testing';
import fc from 'fast-check';

import { play, world, type Played, type World } from './simulated-worlds.ts';
import { doubles, isRecordedLate, isUncertainEnd, lateFor, toldOpenly, unresolved } from './whole-verdicts.ts';
import { type Process } from './whole-world.ts';

/** These seeds always run. Try others too when you change the service. */
const SEEDS = [-1061833557, 5, 20 + testSeed()] as const;
const WORLDS_PER_SEED = 20;

/** Returns an instance's final state, which must be the same for all. */
function ending({ service: { backend } }: Process): string {
  const alerts = [...backend.alerts()].map(({ labels, startsAtMs, endsAtMs }) => [[...labels], startsAtMs, endsAtMs]);
  const groups = [...backend.groups()].map(({ id, beat, alerts: held }) => [id, beat, [...held.keys()].toSorted()]);
  const members = backend.members().map(({ name }) => name);
  return JSON.stringify([alerts.map((one) => JSON.stringify(one)).toSorted(), groups.toSorted(), members]);
}

/** Lists the violations in a finished scenario. */
function wrongs(setting: World, played: Played): object {
  const { world: stage, alive } = played;
  const unexcused = doubles(stage.deliveries).filter((double) => {
    const { delivery, before } = double;
    if (toldOpenly(stage, delivery) || isUncertainEnd(stage, setting, double)) return false;
    return !before.some((one) => toldOpenly(stage, one) || isRecordedLate(stage, setting, one, delivery.endedMs));
  });
  return {
    unresolved: unresolved(stage, setting),
    late: lateFor(stage, setting),
    unexcused,
    endings: new Set(alive.map(ending)).size,
  };
}

describe("the full service under random instance, log and receiver faults", () => {
  it.each(SEEDS)(
    "notifies on time and on resolution, duplicates only around outages and crashes, and converges (seed %i)",
    async (seed) => {
      const seen = { deliveries: 0, calm: 0, doubles: 0 };
      await fc.assert(
        fc.asyncProperty(world, async (setting) => {
          const played = await play(setting);
          const { deliveries } = played.world;
          seen.deliveries += deliveries.length;
          seen.calm += played.isCalm ? 1 : 0;
          seen.doubles += doubles(deliveries).length;
          expect(wrongs(setting, played)).toEqual({ unresolved: [], late: [], unexcused: [], endings: 1 });
          expect(played.isCalm ? doubles(deliveries) : []).toEqual([]);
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
