import { describe, expect, test } from '@jest/globals';
import { HEADER } from '@tandem/records';
import { createMetrics } from '@tandem/runtime/telemetry';

import type { DedupSettings } from '../../src/index.ts';
import {
  bodiesOf,
  clockRecord,
  createInstance,
  recordOf as sentRecordOf,
  runToEnd,
  SETTINGS,
  T0,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';
import { formatOutput, pairLog, recordOf, scrape } from './scraped-targets.ts';

/** Processes the records with one instance after another. */
async function runInstances(
  records: readonly TestRecord[],
  settings: DedupSettings,
  instances: readonly ClientOptions[] = [{}],
): Promise<{ readonly storage: SimulatedStorage; readonly text: string }> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, records);
  let text = '';
  for (const options of instances) {
    const log = new SimulatedLog(storage, options);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings, metrics }), log);
    if (!log.dead && log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
    text = await metrics.render();
  }
  return { storage, text };
}

async function run(records: readonly TestRecord[], settings = SETTINGS): Promise<readonly string[]> {
  return bodiesOf((await runInstances(records, settings)).storage).flatMap(formatOutput);
}

const seriesIn = (out: readonly string[], metric: string): readonly string[] =>
  out.filter((line) => line.startsWith(`${metric}@`)).map((line) => line.slice(metric.length + 1));

/** Returns the output without the partition-wide watermarks and `high-ts`. */
function bytesOf(storage: SimulatedStorage): readonly string[] {
  return bodiesOf(storage).map(({ headers, value }) => {
    const own = Object.entries(headers).filter(
      ([name]) => !['high-ts', 'watermark', 'own-watermark', 'held-ts', 'held-marker-ts', 'behind-ts'].includes(name),
    );
    return `${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`;
  });
}

const NEVER = (): boolean => false;

describe('a target that only the elected replica cannot scrape', () => {
  test('is filled from the standby, without a marker, and handed back', async () => {
    const out = await run(pairLog(8, (n) => n === 3 || n === 4, NEVER));
    expect(seriesIn(out, 'requests')).toEqual(['0 a', '15 a', '30 a', '51 b+', '66 b+', '75 a+', '90 a', '105 a']);
    expect(seriesIn(out, 'up')).toEqual(['0 a', '15 a', '30 a', '45 a', '60 a', '75 a', '90 a', '105 a']);
  });

  test('is filled without a marker after a log outage longer than the seam window', async () => {
    const untilMs = T0 + 50_000 + 2 * 120_000;
    const late = pairLog(24, (n) => n === 4 || n === 5, NEVER).map((record) => {
      const isHeldUp = record.timestampMs > T0 + 50_000 && record.timestampMs < untilMs;
      return isHeldUp ? { ...record, timestampMs: untilMs } : record;
    });
    expect(seriesIn(await run(late), 'requests').slice(0, 8)).toEqual([
      '0 a',
      '15 a',
      '30 a',
      '45 a',
      '66 b+',
      '81 b+',
      '90 a+',
      '105 a+',
    ]);
  });

  test('is filled completely when the elected replica is five minutes late', async () => {
    const late = pairLog(60, (n) => n === 24 || n === 25, NEVER)
      .map((record, i) => {
        const isLate = i % 2 === 0 && record.timestampMs > T0 + 40_000;
        return isLate ? { ...record, timestampMs: record.timestampMs + 300_000 } : record;
      })
      .toSorted((x, y) => x.timestampMs - y.timestampMs);
    const { elections } = SETTINGS;
    const longTimeout = {
      ...elections,
      failoverTimeoutMs: 600_000,
      handover: { ...elections.handover, enabled: false },
    };
    const out = seriesIn(await run(late, { ...SETTINGS, elections: longTimeout }), 'requests');
    expect(out.slice(23, 26)).toEqual(['351 b+', '366 b+', '381 b+']);
    const times = out.map((sample) => Number.parseInt(sample));
    expect(Math.max(...times.map((at, i) => at - (times[i - 1] ?? 0)))).toBeLessThanOrEqual(22.5);
  });

  test('ends a series that the standby lacks, even if its remote write shard lags', async () => {
    const ofOther = (n: number): readonly TestRecord[] => {
      const up = n < 19;
      const samples = [
        ['visits', 't2', n * 15, up ? n : 'stale'],
        ['up', 't2', n * 15, Number(up)],
      ] as const;
      return [
        recordOf(n * 15 + 101, 'a', n > 19 ? samples.slice(1) : samples),
        recordOf(n * 15 + 7, 'b', [['up', 't2', n * 15 + 6, 1]]),
      ];
    };
    const log = [
      ...pairLog(40, (n) => n === 24 || n === 25, NEVER),
      ...Array.from({ length: 40 }, (_, n) => ofOther(n)).flat(),
    ];
    const sorted = log.toSorted((x, y) => x.timestampMs - y.timestampMs);
    const out = seriesIn(await run(sorted, SETTINGS), 'visits');
    expect(out.slice(-2)).toEqual(['270 a', '285! a+']);
  });

  /** Replica b arrives 22 s after a, so it has not filled the gap yet when a recovers. */
  const lateStandby = (): readonly TestRecord[] =>
    pairLog(12, (n) => n === 3 || n === 4, NEVER)
      .map((record, i) => (i % 2 === 0 ? record : { ...record, timestampMs: record.timestampMs + 16_000 }))
      .toSorted((x, y) => x.timestampMs - y.timestampMs);

  test('waits for the standby’s late samples after recovery and loses nothing', async () => {
    const { storage, text } = await runInstances(lateStandby(), SETTINGS);
    const out = bodiesOf(storage).flatMap(formatOutput);
    expect(seriesIn(out, 'requests').slice(2, 8)).toEqual(['30 a', '51 b+', '66 b+', '75 a+', '90 a', '105 a']);
    expect(seriesIn(out, 'up').slice(3, 7)).toEqual(['45 a', '60 a', '75 a', '90 a']);
    expect(text).toContain('tandem_dedup_filled_samples_total 6');
  });

  test('emits waiting samples identically regardless of batching and crashes', async () => {
    const expected = bytesOf((await runInstances(lateStandby(), SETTINGS)).storage);
    for (let atStep = 1; atStep < 30; atStep++) {
      const crashing: ClientOptions = {
        batchRecords: () => 1,
        stepOutcome: (n) => (n === atStep ? 'dies-after' : 'lives'),
      };
      const { storage } = await runInstances(lateStandby(), { ...SETTINGS, commitBytes: 100 }, [crashing, {}]);
      expect(bytesOf(storage)).toEqual(expected);
    }
  });

  const ofOthers = (at: number): TestRecord =>
    sentRecordOf({ at, replica: 'x', cluster: 'd', protocol: '2.0', samples: [['s', at]] });

  /** Both replicas fall silent while a's first sample after the gap is waiting. Another cluster keeps sending. */
  const silentWhileWaiting = (): readonly TestRecord[] => [
    ...lateStandby().filter(({ timestampMs }) => timestampMs <= T0 + 76_500),
    ...[400, 460].map(ofOthers),
  ];
  const idling = { ...SETTINGS, elections: { ...SETTINGS.elections, idleTimeoutMs: 60_000 } };

  test('emits waiting samples when the cluster turns vacant', async () => {
    const out = await run(silentWhileWaiting(), idling);
    expect(seriesIn(out, 'requests').slice(2, 5)).toEqual(['30 a', '51 b+', '75 a+']);
    expect(seriesIn(out, 'temperature').slice(2, 5)).toEqual(['30 a', '51 b+', '75 a+']);
  });

  /** Replica c, which lacks the target, is elected while a's first sample after the gap is waiting. */
  const failoverWhileWaiting = (): readonly TestRecord[] => [
    ...lateStandby().filter(({ timestampMs }) => timestampMs <= T0 + 76_500),
    ...[78, 87, 96, 105].map((at) => recordOf(at, 'c', scrape('t2', at - 1, true))),
    clockRecord(220),
  ];
  const elected = { ...SETTINGS, elections: { ...SETTINGS.elections, failoverTimeoutMs: 20_000 } };

  test('emits waiting samples when a replica without the target is elected', async () => {
    const out = await run(failoverWhileWaiting(), elected);
    expect(out.some((line) => line === 'requests@77 c')).toBe(true);
    expect(
      seriesIn(out, 'requests')
        .filter((line) => !line.includes('c'))
        .slice(2, 5),
    ).toEqual(['30 a', '51 b+', '75 a+']);
  });

  test.each([
    ['the cluster turns vacant', silentWhileWaiting, idling],
    ['another replica is elected', failoverWhileWaiting, elected],
  ])('emits waiting samples identically across crashes when %s', async (_, records, settings) => {
    const { storage: undisturbed } = await runInstances(records(), settings);
    const expected = bytesOf(undisturbed);
    for (const batch of [1, 1000]) {
      for (let atStep = 1; atStep < 25; atStep++) {
        const crashing: ClientOptions = {
          batchRecords: () => batch,
          stepOutcome: (n) => (n === atStep ? 'dies-after' : 'lives'),
        };
        const { storage } = await runInstances(records(), { ...settings, commitBytes: 100 }, [crashing, crashing, {}]);
        expect(bytesOf(storage)).toEqual(expected);
      }
    }
  });

  const passing = { ...SETTINGS, outOfOrder: { rule: 'pass', overrides: [] } } as const;
  /** Replica a sends more samples of the series while its sample at 75 s is waiting. */
  const sentWhileWaiting = (...timestamps: readonly number[]): readonly TestRecord[] =>
    [
      ...lateStandby(),
      ...timestamps.map((seconds, i) => recordOf(77 + i, 'a', [['requests', 't1', seconds, seconds]])),
    ].toSorted((x, y) => x.timestampMs - y.timestampMs);

  test('emits waiting samples in order, whichever way they arrived and whatever the rule for out-of-order ones', async () => {
    for (const settings of [SETTINGS, passing]) {
      const out = seriesIn(await run(sentWhileWaiting(78, 77), settings), 'requests');
      expect(out.slice(2, 8)).toEqual(['30 a', '51 b+', '66 b+', '75 a+', '77 a+', '78 a+']);
    }
  });

  test('counts filled samples and held markers', async () => {
    const { text } = await runInstances(
      pairLog(8, (n) => n === 3 || n === 4, NEVER),
      SETTINGS,
    );
    expect(text).toContain('tandem_dedup_filled_samples_total 6');
    expect(text).toContain('tandem_dedup_fill_stale_markers_total{verdict="held"} 2');
    expect(text).toContain('tandem_dedup_fill_stale_markers_total{verdict="suppressed"} 2');
    expect(text).toContain('tandem_dedup_fill_steps_total{step="open"} 1');
    expect(text).toContain('tandem_dedup_fills_open 0');
    expect(text).toContain('tandem_dedup_target_moves_total{reason="missed"} 1');
  });

  test('is not filled when fills are off', async () => {
    const records = pairLog(8, (n) => n === 3 || n === 4, NEVER);
    const expected = ['0 a', '15 a', '30 a', '45! a', '75 a', '90 a', '105 a'];
    const off = { ...SETTINGS, fill: { enabled: false } } as const;
    expect(seriesIn(await run(records, off), 'requests')).toEqual(expected);
    const override = { ...SETTINGS, fillOverrides: [{ tenant: 't', settings: { enabled: false } }] };
    expect(seriesIn(await run(records, override), 'requests')).toEqual(expected);
  });

  test('is filled identically with a per-tenant replica label', async () => {
    const records = lateStandby();
    const own = records.map((one) => ({ ...one, headers: { ...one.headers, [HEADER.replicaLabel]: '__replica__' } }));
    const { storage } = await runInstances(own, { ...SETTINGS, replicaLabel: 'other' });
    expect(bytesOf(storage)).toEqual(bytesOf((await runInstances(records, SETTINGS)).storage));
  });

  test('uses the standby’s up when up is set to any', async () => {
    const any = { ...SETTINGS, fill: { enabled: true, up: 'any' } } as const;
    const out = await run(
      pairLog(8, (n) => n === 3 || n === 4, NEVER),
      any,
    );
    expect(seriesIn(out, 'up')).toEqual(['0 a', '15 a', '30 a', '51 b+', '66 b+', '75 a+', '90 a', '105 a']);
  });

  test('continues from the last filled sample after a failover', async () => {
    const records = pairLog(14, (n) => n >= 3, NEVER).filter((_, i) => i % 2 === 1 || i < 12);
    const out = await run(records);
    const [first, ...others] = seriesIn(out, 'requests').map((line) => parseFloat(line));
    expect([first, ...others.slice(0, 3)]).toEqual([0, 15, 30, 51]);
    expect(others.slice(2)).toEqual(Array.from({ length: others.length - 2 }, (_, i) => 51 + i * 15));
    expect(others.at(-1)).toBe(201);
    expect(out.some((line) => line.includes('!'))).toBe(false);
  });

  test('emits the same bytes regardless of batching and crashes', async () => {
    const records = pairLog(40, (n) => n % 9 === 3 || (n > 20 && n < 30), NEVER);
    const expected = bytesOf((await runInstances(records, SETTINGS)).storage);
    const small: ClientOptions = { batchRecords: (n) => 1 + (n % 5) };
    const crashing = [4, 3, 11, 7, 16, 9].map((atStep): ClientOptions => {
      return { ...small, stepOutcome: (n) => (n === atStep ? 'dies-after' : 'lives') };
    });
    const { storage } = await runInstances(records, { ...SETTINGS, commitBytes: 500 }, [...crashing, small]);
    expect(bytesOf(storage)).toEqual(expected);
  });

  test('emits the same bytes across crashes when the fill closes before its catch-up finishes', async () => {
    const records = pairLog(40, (n) => n === 3 || n === 4, NEVER);
    const expected = bytesOf((await runInstances(records, SETTINGS)).storage);
    const large: ClientOptions = { batchRecords: () => 1000 };
    for (let atStep = 0; atStep < 6; atStep++) {
      const crashing: ClientOptions = { ...large, stepOutcome: (n) => (n === atStep ? 'dies-after' : 'lives') };
      const { storage } = await runInstances(records, { ...SETTINGS, commitBytes: 500 }, [crashing, crashing, large]);
      expect(bytesOf(storage)).toEqual(expected);
    }
  });

  test('gets one stale marker and no samples if the standby fails too', async () => {
    const out = await run(pairLog(8, (n) => n >= 3));
    expect(seriesIn(out, 'requests')).toEqual(['0 a', '15 a', '30 a', '45! a+']);
  });
});
