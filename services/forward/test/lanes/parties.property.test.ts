import { expect, it } from '@jest/globals';
import { outcomeOf } from '@tandem/remote-write/client';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock } from '../queue/rig.ts';
import type { Sample } from '../queue/store.ts';

useFakeClock();

const SCRAPE_MS = 15_000;

const sender = fc.record({
  tenant: fc.nat(3),
  series: fc.integer({ min: 1, max: 30 }),
  /** The series at these indexes are refused for good. */
  bad: fc.oneof(fc.constant([]), fc.uniqueArray(fc.nat(29), { maxLength: 4 })),
});

const world = fc.record({
  senders: fc.array(sender, { minLength: 1, maxLength: 6 }),
  /** Besides these, tenant 3 is refused until the end, when the store takes them all. */
  refusedTenants: fc.constantFrom(0, 0, 2, 18),
  tenantStatus: fc.constantFrom(401, 403, 404, 429, 500, 503),
  seriesStatus: fc.constantFrom(400, 403, 409, 422, 500),
  /** The store answers 500 to everything during this scrape. */
  outageAt: fc.nat(8),
  delayMs: fc.nat(40),
  maxShards: fc.constantFrom(1, 4, 16),
});

it('has each sample at the store or in rejects, and delivers the healthy ones while others are refused', async () => {
  await fc.assert(
    fc.property(world, async ({ senders, refusedTenants, tenantStatus, seriesStatus, ...rest }) => {
      const rig = new Rig({ tenant_header: 'X-Scope-OrgID', queue_config: { max_shards: rest.maxShards } });
      const state = { isDown: false, knowsAll: false };
      const isRefused = (tenant = ''): boolean => Number(tenant) >= 3;
      const isBad = ([name]: Sample): boolean => name.startsWith('bad');
      rig.store.delayMs = () => rest.delayMs;
      rig.store.answer = ({ tenant, samples }) => {
        const ofData = samples.some(isBad) ? seriesStatus : undefined;
        const status = state.isDown ? 500 : isRefused(tenant) && !state.knowsAll ? tenantStatus : ofData;
        return status === undefined ? undefined : outcomeOf({ status, text: 'no', retryAfter: undefined }, 0);
      };
      const all = [...senders, ...scrape(refusedTenants, 0).map((_, n) => ({ tenant: 4 + n, series: 1, bad: [] }))];
      const written = { healthy: new Array<Sample>(), held: new Array<Sample>(), bad: new Array<Sample>() };
      const running = rig.start();
      for (let time = 0; time < 6; time++) {
        state.isDown = time === rest.outageAt && time < 3;
        for (const [index, { tenant, series, bad }] of all.entries()) {
          // A sender's first series is good, because only other data can show that a tenant's store is up.
          const samples = scrape(series, time, `s${index}_`).map(([name], n): Sample => {
            return [n > 0 && new Set<number>(bad).has(n) ? `bad_${name}` : name, time];
          });
          for (const each of samples)
            written[isBad(each) ? 'bad' : isRefused(String(tenant)) ? 'held' : 'healthy'].push(each);
          rig.appendFor(String(tenant), samples);
        }
        await pass(SCRAPE_MS);
      }
      // The store takes no sample after a later one, so this checks their order too.
      expect(sorted(rig.store.samples)).toEqual(sorted(written.healthy));
      state.knowsAll = true;
      await pass(8 * SCRAPE_MS);
      rig.crash();
      await running;
      expect(sorted(rig.store.samples)).toEqual(sorted([...written.healthy, ...written.held]));
      expect(sorted(rig.rejects.flatMap(samplesOfReject))).toEqual(sorted(written.bad));
    }),
    { numRuns: testRuns(5) },
  );
});
