import { expect, it } from '@jest/globals';
import type { Protocol } from '@tandem/remote-write';
import * as fc from 'fast-check';

import { THROTTLED } from '../lanes/tenant-rig.ts';
import { pass, Rig, samplesOfReject, useFakeClock, V2 } from '../queue/rig.ts';
import { refusal } from '../queue/store.ts';
import { accepted, appendSeries, DROP_NAMESPACE, routed, samplesOf } from './routing-rig.ts';

useFakeClock();

/** The tenant of each series. Those of different tenants are equal once the label is dropped. */
const TENANT_OF = new Map(
  ['m0', 'm1', 'm2'].flatMap((name): [string, string | undefined][] => [
    [`${name}@shop`, `shop/${name}`],
    [`${name}c@cart`, `shop/${name}c`],
    [`${name}@bank`, `bank/${name}`],
    [name, `rest/${name}`],
    [`${name}@no tenant`, undefined],
  ]),
);

const lifetime = fc.record({
  config: fc.constantFrom({}, V2),
  minShards: fc.constantFrom(1, 1, 2, 4),
  perRequest: fc.integer({ min: 2, max: 30 }),
  targetLimit: fc.integer({ min: 2, max: 20 }),
  throttled: fc.subarray(['shop', 'bank', 'rest'], { maxLength: 2 }),
  delaysMs: fc.array(fc.oneof(fc.nat(100), fc.nat(900)), { minLength: 1, maxLength: 7 }),
  commitMs: fc.nat(50),
  records: fc.array(
    fc.record({
      series: fc.shuffledSubarray([...TENANT_OF.keys()], { minLength: 1 }),
      protocol: fc.constantFrom<Protocol>('v1', 'v2'),
      pauseMs: fc.oneof(fc.constant(0), fc.nat(3000)),
    }),
    { maxLength: 8 },
  ),
  durationMs: fc.oneof(fc.nat(3000), fc.nat(15_000)),
  /** Whether the crash waits until the tenants that are not throttled have everything. */
  settles: fc.boolean(),
});

it('gives each series to its tenant once and in order, whatever the throttling, delays and crashes', async () => {
  await fc.assert(
    fc.property(fc.array(lifetime, { minLength: 2, maxLength: 5 }), async (lifetimes) => {
      const expected: string[] = [];
      let invalid = 0;
      const stored = new Set<string>();
      const committed = new Set<string>();
      const latest = new Map<string, number>();
      const faults: string[] = [];
      let rig = new Rig();
      for (const [index, life] of lifetimes.entries()) {
        const isLast = index === lifetimes.length - 1;
        const { commitMs, delaysMs } = life;
        const throttled = isLast ? [] : life.throttled;
        const queue_config = { min_shards: life.minShards, max_shards: 4, max_samples_per_send: life.perRequest };
        const config = { ...life.config, ...DROP_NAMESPACE, queue_config };
        rig = rig.restart(routed({ map: { cart: 'shop' }, default: 'rest' }, config));
        const { store } = rig;
        const answeredAtMs = new Map<string, number>();
        rig.beforeCommit = () => new Promise((resolve) => setTimeout(resolve, commitMs));
        store.delayMs = () => delaysMs[store.requests.length % delaysMs.length] ?? 0;
        store.answer = (request) => {
          if (throttled.includes(request.tenant ?? '')) return { ...THROTTLED, retryAfterMs: 1000 };
          if (request.samples.length > life.targetLimit) return refusal(413);
          for (const sample of samplesOf(request)) {
            const [series = '', time] = sample.split(' ');
            if (committed.has(sample) || answeredAtMs.has(sample)) faults.push(`${sample} is repeated`);
            if (!stored.has(sample) && Number(time) < (latest.get(series) ?? 0)) faults.push(`${sample} is late`);
            latest.set(series, Math.max(Number(time), latest.get(series) ?? 0));
            stored.add(sample);
            answeredAtMs.set(sample, Date.now());
          }
          return accepted(request);
        };
        const running = rig.start();
        for (const { series, protocol, pauseMs } of life.records) {
          const named = series.flatMap((each) => TENANT_OF.get(each) ?? []);
          invalid += series.length - named.length;
          expected.push(...named.map((each) => `${each} ${rig.records.length}`));
          appendSeries(rig, series, protocol);
          await pass(pauseMs);
        }
        await pass(life.durationMs);
        const owed = (): string[] =>
          expected.filter((sample) => !stored.has(sample) && !throttled.some((tenant) => sample.startsWith(tenant)));
        if (life.settles || isLast) {
          const isDone = (): boolean => owed().length === 0 && (!isLast || rig.position === rig.records.length);
          for (let turns = 0; turns < 200 && !isDone(); turns++) await pass(2000);
          faults.push(...owed().map((sample) => `${sample} is held up`));
        }
        rig.crash();
        // An answer waits for the commit that is under way, and then for its own. Timers take a millisecond at least.
        for (const [sample, atMs] of answeredAtMs) if (Date.now() - atMs > 2 * (commitMs + 1)) committed.add(sample);
        await Promise.all([running, pass(commitMs + 1)]);
      }
      expect(faults).toEqual([]);
      expect([...stored].sort()).toEqual(expected.sort());
      expect(rig.rejects.flatMap(samplesOfReject)).toHaveLength(invalid);
    }),
    { numRuns: 40 },
  );
});
