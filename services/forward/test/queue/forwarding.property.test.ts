import { expect, it } from '@jest/globals';
import type { Protocol } from '@tandem/remote-write';
import * as fc from 'fast-check';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock, V2 } from './rig.ts';
import { FAILED, refusal, type Sample } from './store.ts';

useFakeClock();

const SERIES = 8;
const MAX_SHARDS = 4;

const step = fc.record({
  records: fc.nat(20),
  protocol: fc.constantFrom<Protocol>('v1', 'v2'),
  hasBadSeries: fc.boolean(),
  durationMs: fc.nat(3000),
  crashes: fc.boolean(),
});

const scenario = fc.record({
  config: fc.constantFrom({}, V2),
  minShards: fc.constantFrom(1, 1, 2, 4),
  perRequest: fc.integer({ min: 4, max: 30 }),
  targetLimit: fc.integer({ min: 3, max: 40 }),
  answers: fc.array(fc.constantFrom('ok', 'ok', 'ok', 'ok', '500', '429', 'lost', '415'), {
    maxLength: 40,
    size: 'max',
  }),
  delaysMs: fc.array(fc.nat(900), { maxLength: 40, size: 'max' }),
  steps: fc.array(step, { minLength: 1, maxLength: 6 }),
});

it('stores every good sample and keeps every bad one, whatever the responses, delays and crashes', async () => {
  await fc.assert(
    fc.property(scenario, async ({ config, minShards, perRequest, targetLimit, answers, delaysMs, steps }) => {
      const queue_config = { min_shards: minShards, max_shards: MAX_SHARDS, max_samples_per_send: perRequest };
      const rig = new Rig({ ...config, queue_config });
      const { store } = rig;
      let answered = 0;
      store.delayMs = () => delaysMs[store.requests.length] ?? 0;
      store.answer = (request) => {
        const answer = answers[answered++] ?? 'ok';
        if (request.samples.length > targetLimit) return refusal(413);
        if (answer === '415') return request.protocol === 'v2' ? refusal(415) : undefined;
        if (answer === '429') return { ...FAILED, retryAfterMs: 1000 };
        if (answer === 'lost') store.write(request);
        return answer === 'ok' ? undefined : FAILED;
      };
      const good: Sample[] = [];
      const bad: Sample[] = [];
      let running = rig.start();
      for (const { records, protocol, hasBadSeries, durationMs, crashes } of steps) {
        for (let i = 0; i < records; i++) {
          const samples = scrape(SERIES, rig.records.length);
          const refused = scrape(hasBadSeries ? 1 : 0, rig.records.length, 'bad');
          good.push(...samples);
          bad.push(...refused);
          rig.append([...refused, ...samples], protocol);
        }
        await pass(durationMs);
        if (!crashes) continue;
        rig.crash();
        await running;
        running = rig.start();
      }
      rig.crash();
      await running;
      await rig.drain();

      // The store never takes a sample that arrives after a later one, so this checks their order too.
      expect(sorted(store.samples)).toEqual(sorted(good));
      expect(sorted(rig.rejects.flatMap(samplesOfReject).filter(([name]) => name === 'bad0'))).toEqual(sorted(bad));
      expect(rig.position).toBe(rig.records.length);
      expect(store.maxInFlight).toBeLessThanOrEqual(MAX_SHARDS);
      expect(store.requests.filter(({ samples }) => samples.length > perRequest)).toEqual([]);
      // One round is in flight, two are read ahead, and a batch of the log has four records.
      expect(rig.maxUncommitted).toBeLessThanOrEqual((3 * MAX_SHARDS * perRequest) / SERIES + 4);
    }),
    { numRuns: 40 },
  );
});

const lifetime = fc.record({
  config: fc.constantFrom({}, V2),
  zone: fc.constantFrom('', '', '', 'a'),
  minShards: fc.constantFrom(1, 1, 2, 4),
  maxShards: fc.constantFrom(4, 16),
  perRequest: fc.integer({ min: 4, max: 60 }),
  targetLimit: fc.integer({ min: 3, max: 40 }),
  speaksV2: fc.boolean(),
  delaysMs: fc.array(fc.oneof(fc.nat(100), fc.nat(3000)), { minLength: 1, maxLength: 20, size: 'max' }),
  commitMs: fc.nat(50),
  records: fc.array(
    fc.record({
      series: fc.shuffledSubarray([...scrape(12, 0).map(([name]) => name), 'bad'], { minLength: 1 }),
      protocol: fc.constantFrom<Protocol>('v1', 'v2'),
    }),
    { maxLength: 10 },
  ),
  durationMs: fc.integer({ min: 200, max: 4000 }),
});

it('repeats no committed answer and loses nothing, however the settings change between crashes', async () => {
  await fc.assert(
    fc.property(fc.array(lifetime, { minLength: 2, maxLength: 5 }), async (lifetimes) => {
      const written: Sample[] = [];
      const stored = new Set<string>();
      const committed = new Set<string>();
      let rig = new Rig();
      for (const [index, life] of lifetimes.entries()) {
        const { zone, minShards, maxShards, perRequest, delaysMs, commitMs } = life;
        if (zone !== lifetimes[index - 1]?.zone) committed.clear();
        rig = rig.restart({
          ...life.config,
          write_relabel_configs: zone === '' ? [] : [{ target_label: 'zone', replacement: zone }],
          queue_config: { min_shards: minShards, max_shards: maxShards, max_samples_per_send: perRequest },
        });
        const { store } = rig;
        const answers: { readonly samples: string[]; readonly atMs: number }[] = [];
        rig.beforeCommit = () => new Promise((resolve) => setTimeout(resolve, commitMs));
        store.delayMs = () => delaysMs[store.requests.length % delaysMs.length] ?? 0;
        store.answer = ({ samples, protocol }) => {
          if (protocol === 'v2' && !life.speaksV2) return refusal(415);
          if (samples.length > life.targetLimit) return refusal(413);
          if (samples.some(([name]) => name === 'bad')) return refusal(400);
          answers.push({ samples: sorted(samples), atMs: Date.now() });
          return {
            outcome: 'delivered',
            status: 204,
            written: { samples: samples.length, histograms: 0, exemplars: 0 },
          };
        };
        for (const { series, protocol } of life.records) {
          const samples = series.map((name): Sample => [name, rig.records.length]);
          written.push(...samples);
          rig.append(samples, protocol);
        }
        await (index === lifetimes.length - 1 ? rig.drain() : Promise.race([rig.start(), pass(life.durationMs)]));
        rig.crash();

        const sent = sorted(store.requests.flatMap(({ samples }) => samples));
        expect(sent.filter((sample) => committed.has(sample))).toEqual([]);
        for (const { samples, atMs } of answers) {
          for (const sample of samples) stored.add(sample);
          // An answer waits for the commit that is under way, and then for its own. Timers take a millisecond at least.
          if (Date.now() - atMs > 2 * (commitMs + 1)) for (const sample of samples) committed.add(sample);
        }
      }
      const rejected = sorted(rig.rejects.flatMap(samplesOfReject));
      expect([...new Set([...stored, ...rejected])].sort()).toEqual(sorted(written));
      expect(rejected).toEqual([...new Set(rejected)]);
      expect([rig.position, rig.progress]).toEqual([rig.records.length, undefined]);
    }),
    { numRuns: 100 },
  );
});
