import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { pass, samplesOfReject, scrape, sorted, useFakeClock } from '../queue/rig.ts';
import { FAILED, type Sample } from '../queue/store.ts';
import { TenantRig, THROTTLED } from './tenant-rig.ts';

useFakeClock();

const TENANTS = ['a', 'b', 'c'];
const FAILURES = [THROTTLED, THROTTLED, { ...THROTTLED, retryAfterMs: 4000 }, FAILED];

const step = fc.record({
  failing: fc.array(fc.tuple(fc.constantFrom(...TENANTS), fc.constantFrom(...FAILURES)), { maxLength: 2 }),
  writers: fc.array(fc.constantFrom(...TENANTS), { minLength: 1, maxLength: 4 }),
  badTenant: fc.constantFrom(undefined, undefined, ...TENANTS),
  durationMs: fc.oneof(fc.nat(3000), fc.nat(18_000)),
  everyMs: fc.integer({ min: 400, max: 2000 }),
  crashes: fc.boolean(),
});

const scenario = fc.record({
  mayCrash: fc.boolean(),
  minShards: fc.constantFrom(1, 1, 2),
  perRequest: fc.integer({ min: 2, max: 30 }),
  delaysMs: fc.array(fc.nat(400), { minLength: 1, maxLength: 7 }),
  commitMs: fc.nat(200),
  steps: fc.array(step, { minLength: 2, maxLength: 8 }),
});

it('delivers every tenant in order and ends in one lane, whatever the refusals, delays and crashes', async () => {
  await fc.assert(
    fc.property(scenario, async ({ mayCrash, minShards, perRequest, delaysMs, commitMs, steps }) => {
      const queue_config = { min_shards: minShards, max_shards: 4, max_samples_per_send: perRequest };
      const rig = new TenantRig({ queue_config });
      const { store } = rig;
      const bad: Sample[] = [];
      store.delayMs = () => delaysMs[store.requests.length % delaysMs.length] ?? 0;
      rig.beforeCommit = () => new Promise((resolve) => setTimeout(resolve, commitMs));
      let running = rig.start();
      for (const { failing, writers, badTenant, durationMs, everyMs, crashes } of steps) {
        rig.failing.clear();
        for (const [tenant, outcome] of failing) rig.failing.set(tenant, outcome);
        if (mayCrash && badTenant !== undefined) {
          const samples = scrape(1, rig.records.length, 'bad');
          bad.push(...samples);
          rig.appendFor(badTenant, samples);
        }
        await rig.flow(writers, durationMs, everyMs);
        if (!mayCrash || !crashes) continue;
        rig.crash();
        await Promise.all([running, pass(commitMs + 1)]);
        running = rig.start();
      }
      rig.failing.clear();
      const isOneLane = (): boolean => rig.position === rig.records.length && rig.progress === undefined;
      for (let turns = 0; turns < 100 && !isOneLane(); turns++) await rig.flow(['a'], 5000, 5000);
      rig.crash();
      await Promise.all([running, pass(commitMs + 1)]);

      expect([rig.missing(), isOneLane()]).toEqual([[], true]);
      expect(sorted(rig.rejects.flatMap(samplesOfReject).filter(([name]) => name === 'bad0'))).toEqual(sorted(bad));
      expect(mayCrash ? [] : rig.repeats).toEqual([]);
    }),
    { numRuns: 25 },
  );
});
