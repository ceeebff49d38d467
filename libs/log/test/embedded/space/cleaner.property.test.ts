import { setTimeout as delay } from 'node:timers/promises';

import { expect, test } from '@jest/globals';
import { tempDir, testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { type EmbeddedLog, openEmbeddedLog } from '../../../src/embedded/index.ts';
import { readBack, sample, SAMPLES, state, STATE } from '../support.ts';

const HOUR_MS = 3_600_000;
const RETENTION_MS = 30 * HOUR_MS;

const size = fc.constantFrom(0, 500, 5000, 40_000);
const key = fc.constantFrom('a', 'b', 'c', 'd');
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ does: fc.constant('append' as const), size }) },
  { weight: 4, arbitrary: fc.record({ does: fc.constant('put' as const), key, size }) },
  { weight: 2, arbitrary: fc.record({ does: fc.constant('delete' as const), key }) },
  { weight: 2, arbitrary: fc.record({ does: fc.constant('wait' as const), hours: fc.constantFrom(1, 25, 200) }) },
  { weight: 1, arbitrary: fc.record({ does: fc.constant('reopen' as const) }) },
);

test('cleaning and reopening never change what a reader gets, apart from expired records', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), async (steps) => {
      const directory = tempDir('log-cleaner');
      let nowMs = 1_700_000_000_000;
      const open = (): Promise<EmbeddedLog> =>
        openEmbeddedLog({ path: directory.path, now: () => nowMs, segmentBytes: 3000, housekeepingMs: 1 });
      const samples: { readonly text: string; readonly atMs: number }[] = [];
      const values = new Map<string, string>();
      let log = await open();
      const check = async (): Promise<void> => {
        const { texts } = await readBack(log, SAMPLES.name, 0);
        const isRight = ({ text, atMs }: (typeof samples)[number], offset: number): boolean =>
          texts.has(offset) ? texts.get(offset) === text : atMs < nowMs - RETENTION_MS;
        expect(samples.filter((one, offset) => !isRight(one, offset))).toEqual([]);
        const kept = [...(await readBack(log, STATE.name)).texts.values()].filter((text) => text !== null);
        expect(new Set(kept)).toEqual(new Set(values.values()));
      };
      try {
        await log.createTopics([{ ...SAMPLES, retentionMs: RETENTION_MS }, STATE]);
        for (const [i, one] of [...steps, { does: 'reopen' } as const].entries()) {
          const text = String(i);
          if (one.does === 'append') {
            await log.append([sample(text, one.size)]);
            samples.push({ text, atMs: nowMs });
          } else if (one.does === 'put') {
            await log.append([state(one.key, text, one.size)]);
            values.set(one.key, text);
          } else if (one.does === 'delete') {
            await log.append([state(one.key, null)]);
            values.delete(one.key);
          } else if (one.does === 'wait') {
            nowMs += one.hours * HOUR_MS;
            // The cleaner gets a chance, but nothing depends on how far it comes.
            await delay(5);
            await check();
          } else {
            await log.close();
            log = await open();
            await check();
          }
        }
        expect((await log.verify()).damage).toEqual([]);
      } finally {
        await log.close();
        await directory.remove();
      }
    }),
    { numRuns: testRuns(6) },
  );
});
