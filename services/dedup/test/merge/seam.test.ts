import { describe, expect, test } from '@jest/globals';
import { createMetrics } from '@tandem/runtime/telemetry';

import type { TallyRow } from '../../src/output/tally.ts';
import { ledgerOf } from '../support/ledger.ts';
import {
  bodiesOf,
  createInstance,
  emitted,
  emittedByCluster,
  recordOf,
  runToEnd,
  type Sample,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage, type StepOutcome } from '../support/simulated-log.ts';

const SERIES = ['s0', 'up'];
/** These settings commit every few records. */
const SMALL = { ...SETTINGS, commitBytes: 100 };

/** Returns a scrape that arrives one second after it was taken. */
function scrape(replica: string, at: number, more: Partial<TestRequest> = {}): TestRequest {
  const samples = SERIES.map((name): Sample => [name, at]);
  return { at: at + 1, replica, samples, ...more };
}

/** Replica a scrapes every 10 s until it dies, and b scrapes 3 s after a. */
function pair(cluster: string, diedAt: number, until: number): readonly TestRequest[] {
  const sent: TestRequest[] = [];
  for (let at = 0; at < until; at += 10) {
    if (at < diedAt) sent.push(scrape('a', at, { cluster }));
    sent.push(scrape('b', at + 3, { cluster }));
  }
  return sent;
}

async function runDedup(sent: readonly TestRequest[], client: ClientOptions = {}) {
  const storage = new SimulatedStorage();
  const inOrder = sent.toSorted((one, other) => one.at - other.at);
  storage.append(TOPICS.samples, 0, inOrder.map(recordOf));
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const log = new SimulatedLog(storage, client);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), metrics }), log);
  return { storage, text: await metrics.render() };
}

describe('a seam', () => {
  test('no scrape is missing or repeated', async () => {
    const { storage, text } = await runDedup(pair('c', 50, 120));
    const times = [0, 10, 20, 30, 40, 53, 63, 73, 83, 93, 103, 113];
    expect(emitted(storage)).toEqual(times.flatMap((at) => SERIES.map((series) => `${series}@${at}`)));
    expect(text).toContain('tandem_dedup_seams_total 1');
    expect(text).toMatch(/tandem_dedup_filled_samples_total [1-9]/);
  });

  test('a series that only the previous replica had ends with one stale marker', async () => {
    const sent = pair('c', 50, 210).map((each) =>
      each.replica === 'a' ? { ...each, samples: [...each.samples, ['only', each.at - 1] as const] } : each,
    );
    const { storage, text } = await runDedup(sent);
    const only = emitted(storage).filter((sample) => sample.startsWith('only'));
    // The last entry is the stale marker, one interval after a's last sample.
    expect(only).toEqual(['only@0', 'only@10', 'only@20', 'only@30', 'only@40', 'only@50']);
    expect(text).toContain('tandem_dedup_orphan_stale_markers_total 1');
  });

  test('an orphan scraped once a minute is marked even if it is due after the seam closes', async () => {
    const slow = pair('c', 190, 400).map((each): TestRequest => {
      const at = each.at - 1;
      if (each.replica === 'a') return at % 60 > 0 ? each : { ...each, samples: [...each.samples, ['only', at]] };
      // The successor is late, so when the seam closes it is not yet two intervals plus 30 s past the series.
      return { ...each, at: each.at + 9 };
    });
    const { storage } = await runDedup(slow);
    const only = emitted(storage).filter((sample) => sample.startsWith('only'));
    expect(only).toEqual(['only@0', 'only@60', 'only@120', 'only@180', 'only@240']);
  });

  test('a series that only the successor has starts where the previous replica stopped', async () => {
    const sent = pair('c', 50, 120).map((each) =>
      each.replica === 'b' ? { ...each, samples: [...each.samples, ['new', each.at - 1] as const] } : each,
    );
    const { storage } = await runDedup(sent);
    const news = emitted(storage).filter((sample) => sample.startsWith('new'));
    expect(news[0]).toBe('new@43');
    expect(news.at(-1)).toBe('new@113');
  });

  test('simultaneous failovers of many clusters lose nothing', async () => {
    const clusters = Array.from({ length: 25 }, (_, i) => `c${i}`);
    const { storage } = await runDedup(
      clusters.flatMap((cluster) => pair(cluster, 50, 120)),
      { batchRecords: () => 7 },
    );
    const output = emittedByCluster(storage);
    expect(output.size).toBe(25);
    for (const samples of output.values()) expect(samples).toHaveLength(24);
  });

  test('an unreadable body is rejected once and keeps its original drop reason', async () => {
    const sent = pair('c', 50, 120).toSorted((one, other) => one.at - other.at);
    const records = sent.map(recordOf);
    // One corrupt record precedes the failover and is only passed over. The other follows it.
    const broken = [43, 93].map((at) => sent.findIndex((each) => each.replica === 'b' && each.at === at + 1));
    const odd = records.map((record, i) => (broken.includes(i) ? { ...record, value: Uint8Array.of(255) } : record));
    for (let atStep = 0; atStep < 30; atStep++) {
      const storage = new SimulatedStorage();
      storage.append(TOPICS.samples, 0, odd);
      for (const stepOutcome of [
        (n: number): StepOutcome => (n === atStep ? 'dies-after' : 'lives'),
        (): StepOutcome => 'lives',
      ]) {
        const log = new SimulatedLog(storage, { batchRecords: () => 2, stepOutcome });
        await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings: SMALL }), log);
      }
      expect(storage.records(TOPICS.rejects)).toHaveLength(1);
      const rows = await ledgerOf(storage);
      const sum = (of: (row: TallyRow) => number): number => rows.reduce((total, row) => total + of(row), 0);
      expect(sum(({ dropped }) => dropped['reject'] ?? 0)).toBe(2);
      const dropped = sum((row) => Object.values(row.dropped).reduce((total, samples) => total + samples, 0));
      expect(sum((row) => row.emitted - row.caughtUp - row.filled) + dropped).toBe(sum(({ samples }) => samples));
    }
  });

  test('a failover does not wait for the partition’s backlog', async () => {
    const others = Array.from({ length: 2000 }, (_, i): TestRequest => {
      return { at: 130 + i / 100, replica: 'x', cluster: 'd', samples: [['s', 130 + i / 100]] };
    });
    const { storage } = await runDedup([...pair('c', 50, 120), ...others], { batchRecords: () => 10 });
    const clusters = bodiesOf(storage).map(({ headers }) => headers['cluster']);
    expect(clusters.lastIndexOf('c')).toBeLessThan(clusters.length - 1000);
  });
});
