import { expect, test } from '@jest/globals';

import { bodiesOf, createInstance, runToEnd, SETTINGS, T0, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';
import { type Emitted, merge, recordOf, type Request, scrapes } from './pair.ts';

function target(replica: string, name: string, from: number, until: number): Request[] {
  return scrapes(replica, `up@${name}`, { every: 15, from, until });
}

test('the watermark keeps up after the elected replica has renamed a target without ending it', async () => {
  const requests = [
    ...target('a', 'old', 7, 218),
    ...target('a', 'new', 244, 500),
    ...target('b', 'old', 10, 296),
    ...target('b', 'new', 302, 500),
  ];
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, requests.toSorted((a, b) => a.at - b.at).map(recordOf));
  const log = new SimulatedLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings: SETTINGS }), log);
  const lagsMs = bodiesOf(storage)
    .filter(({ headers }) => Number(headers['max-ts']) > T0 + 330_000)
    .map(({ headers }) => Number(headers['max-ts']) - Number(headers['watermark']));
  expect(lagsMs.length).toBeGreaterThan(5);
  // It trails the previous scrape by its delay.
  expect(Math.max(...lagsMs)).toBeLessThanOrEqual(SETTINGS.watermark.delayMs + 15_000);
});

/** Checks whether an instant query at a given second would return the series with these samples. */
function isFound(samples: readonly Emitted[] | undefined, second: number): boolean {
  const last = samples?.findLast(({ at }) => at <= second);
  return last !== undefined && last.value !== 'stale' && second - last.at < 300;
}

test.each([255, 275, 320])(
  'a renamed target is missing only during the restart if the elected replica dies at %i s',
  async (death) => {
    const output = await merge([
      ...target('a', 'other', 3, death),
      ...target('a', 'old', 7, 218),
      ...target('a', 'new', 250, death),
      ...target('b', 'other', 5, 500),
      ...target('b', 'old', 10, 161),
      ...target('b', 'new', 171, 500),
    ]);
    const namesAt = (second: number): string[] =>
      ['old', 'new'].filter((name) => isFound(output.get(`up@${name}`), second));
    const seconds = Array.from({ length: 400 }, (_, index) => 10 + index);
    expect(seconds.filter((second) => namesAt(second).length === 0 && (second < 232 || second >= 250))).toEqual([]);
    expect(namesAt(death)).toEqual(['new']);
  },
);
