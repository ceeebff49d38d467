import { expect, test } from '@jest/globals';
import type { ReadRequest, RecordBatch } from '@tandem/log';

import { createInstance, emitted, recordOf, runToEnd, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

class CountingLog extends SimulatedLog {
  reads = 0;

  override read(request: ReadRequest): AsyncIterable<RecordBatch> {
    if (request.topic === TOPICS.samples) this.reads++;
    return super.read(request);
  }
}

/** An exporter has one series under each name. The elected replica misses some scrapes, as at a reload. */
async function readsOf(names: number, interval: number, missed: readonly number[]): Promise<number> {
  const storage = new SimulatedStorage();
  for (let scrape = 0; scrape < 30; scrape++) {
    for (const replica of missed.includes(scrape) ? ['b'] : ['a', 'b']) {
      const at = scrape * interval + Number(replica === 'b');
      const clusters = Array.from({ length: names }, (_, n) => `db-${n}`);
      storage.append(
        TOPICS.samples,
        0,
        clusters.map((cluster) => recordOf({ at, replica, cluster, isGuest: true, samples: [['x', at]] })),
      );
    }
  }
  const log = new CountingLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases() }), log);
  expect(emitted(storage)).toHaveLength(30 * names);
  return log.reads;
}

test.each([5, 15])('a hole under many names costs no read of the log, at an interval of %d s', async (interval) => {
  expect(await readsOf(40, interval, [20, 21])).toBe(await readsOf(40, interval, []));
});
