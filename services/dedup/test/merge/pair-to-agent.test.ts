import { expect, test } from '@jest/globals';
import { singleKey } from '@tandem/records';

import { clockRecord, createInstance, emitted, recordOf, runToEnd, T0, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

function every(step: number, from: number, until: number): readonly number[] {
  return Array.from({ length: Math.floor((until - from) / step) + 1 }, (_, at) => from + at * step);
}

function scrape(at: number, replica: string, series = 'x'): TestRecord {
  return recordOf({ at, replica, samples: [[series, at]] });
}

function agentScrape(at: number, series: string): TestRecord {
  return { ...recordOf({ at, cluster: 'c', isAgent: true, samples: [[series, at]] }), key: singleKey('t', 'c') };
}

/** Returns the seconds of `x` in the order of the output. Dedup restarts at 350 s. */
async function timesOf(records: readonly TestRecord[]): Promise<readonly number[]> {
  const all = [...records, ...every(5, 204, 700).map(clockRecord)].sort((a, b) => a.timestampMs - b.timestampMs);
  const restart = all.findIndex(({ timestampMs }) => timestampMs > T0 + 350_000);
  const storage = new SimulatedStorage();
  for (const part of [all.slice(0, restart), all.slice(restart)]) {
    storage.append(TOPICS.samples, 0, part);
    const log = new SimulatedLog(storage);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases() }), log);
  }
  return emitted(storage).flatMap((sample) => (sample.startsWith('x@') ? Number(sample.slice(2)) : []));
}

test('no fill follows the newer samples of a standby that has dropped its replica label', async () => {
  const pair = [...every(5, 0, 200).map((at) => scrape(at, 'b')), ...every(5, 1, 206).map((at) => scrape(at, 'a'))];
  const times = await timesOf([...pair, ...every(5, 211, 250).map((at) => agentScrape(at, 'x'))]);
  expect(times).toEqual([...every(5, 0, 200), ...every(5, 211, 250)]);
});
