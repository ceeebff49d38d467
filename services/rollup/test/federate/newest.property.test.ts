import { expect, test } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { Federated, seriesOf } from './federated.ts';

const START_MS = 1_700_000_000_000;
const LOOKBACK_MS = 300_000;

interface Written {
  readonly tenant: string;
  readonly name: string;
  readonly job: string;
  readonly timeMs: number;
}

const SELECTORS: Readonly<Record<string, (sample: Written) => boolean>> = {
  up: ({ name }) => name === 'up',
  load: ({ name }) => name === 'load',
  'up{job!="a"}': ({ name, job }) => name === 'up' && job !== 'a',
  '{job="a"}': ({ job }) => job === 'a',
  '{job=~"b|c"}': ({ job }) => job !== 'a',
};

const tenant = fc.constantFrom('anonymous', 'team');
const write = fc.record({
  kind: fc.constant('write' as const),
  tenant,
  name: fc.constantFrom('up', 'load'),
  job: fc.constantFrom('a', 'b', 'c'),
  ageMs: fc.oneof(fc.integer({ min: -20_000, max: 20_000 }), fc.integer({ min: 0, max: 400_000 })),
  topic: fc.constantFrom('deduped' as const, 'rollups' as const),
  partition: fc.nat(1),
});
const wait = fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(200_000) });
const scrape = fc.record({
  kind: fc.constant('scrape' as const),
  tenant,
  selectors: fc.subarray(Object.keys(SELECTORS), { minLength: 1, maxLength: 2 }),
});

/** A series has one value at a time, as in the clean stream. A quarter of them are stale markers. */
const valueAt = (timeMs: number): number | 'stale' => (timeMs % 4 === 0 ? 'stale' : timeMs % 1000);

/** What a Prometheus that has stored all the samples would answer. */
function plainAnswer(samples: readonly Written[], nowMs: number): readonly string[] {
  const visible = samples.filter(({ timeMs }) => timeMs >= nowMs - LOOKBACK_MS && timeMs <= nowMs);
  const bySeries = Map.groupBy(visible, ({ name, job }) => `${name}{job="${job}",instance=""}`);
  const lines = [...bySeries].flatMap(([series, own]) => {
    const timeMs = Math.max(...own.map((sample) => sample.timeMs));
    return valueAt(timeMs) === 'stale' ? [] : `${series} ${valueAt(timeMs)} ${timeMs}`;
  });
  return lines.sort();
}

test('every scrape has the newest sample of each matching series, whenever its selectors were first asked for', async () => {
  const steps = fc.array(fc.oneof(write, write, write, wait, scrape), { minLength: 20, maxLength: 60 });
  const warm = fc.subarray(Object.keys(SELECTORS), { maxLength: 1 });
  const property = fc.property(steps, warm, async (all, selectors) => {
    const instance = await new Federated(START_MS, { warm: selectors }).start();
    const samples: Written[] = [];
    const answers: Record<'ours' | 'plain', (readonly string[])[]> = { ours: [], plain: [] };
    try {
      for (const step of all) {
        if (step.kind === 'wait') instance.nowMs += step.ms;
        else if (step.kind === 'write') {
          const timeMs = instance.nowMs - step.ageMs;
          samples.push({ ...step, timeMs });
          await instance.write([seriesOf({ __name__: step.name, job: step.job }, [[timeMs, valueAt(timeMs)]])], step);
        } else {
          const isAsked = (sample: Written): boolean =>
            sample.tenant === step.tenant && step.selectors.some((text) => SELECTORS[text]?.(sample) === true);
          const expected = plainAnswer(samples.filter(isAsked), instance.nowMs);
          answers.ours.push(await instance.linesOf(step.tenant, step.selectors));
          answers.plain.push(expected);
        }
      }
    } finally {
      await instance.stop();
    }
    expect(answers.ours).toEqual(answers.plain);
  });
  await fc.assert(property, { numRuns: testRuns(40) });
});
