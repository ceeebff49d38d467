import { describe, expect, test } from '@jest/globals';
import { HEADER } from '@tandem/records';
import { createMetrics } from '@tandem/runtime/telemetry';

import type { DedupSettings } from '../../src/index.ts';
import { bodiesOf, createInstance, runToEnd, SETTINGS, T0, TOPICS } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { type ClientOptions, SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';
import { formatOutput, pairLog } from './scraped-targets.ts';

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
      ([name]) => !['high-ts', 'watermark', 'own-watermark', 'held-ts', 'behind-ts'].includes(name),
    );
    return `${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`;
  });
}

const NEVER = (): boolean => false;

describe('a target that only the elected replica cannot scrape', () => {
  test('is filled from the standby after its marker, and handed back', async () => {
    const out = await run(pairLog(8, (n) => n === 3 || n === 4, NEVER));
    expect(seriesIn(out, 'requests')).toEqual([
      '0 a',
      '15 a',
      '30 a',
      '45! a',
      '51 b+',
      '66 b+',
      '75 a',
      '90 a',
      '105 a',
    ]);
    expect(seriesIn(out, 'up')).toEqual(['0 a', '15 a', '30 a', '45 a', '60 a', '75 a', '90 a', '105 a']);
  });

  test('is filled in the backlog of an outage', async () => {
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
      '60! a',
      '66 b+',
      '81 b+',
      '90 a',
    ]);
  });

  /** Replica b arrives 22 s after a, so it has not filled the gap yet when a recovers. */
  const lateStandby = (): readonly TestRecord[] =>
    pairLog(12, (n) => n === 3 || n === 4, NEVER)
      .map((record, i) => (i % 2 === 0 ? record : { ...record, timestampMs: record.timestampMs + 16_000 }))
      .toSorted((x, y) => x.timestampMs - y.timestampMs);

  test('does not wait for a standby that is late', async () => {
    const { storage, text } = await runInstances(lateStandby(), SETTINGS);
    const out = bodiesOf(storage).flatMap(formatOutput);
    expect(seriesIn(out, 'requests').slice(2, 8)).toEqual(['30 a', '45! a', '51 b+', '75 a', '90 a', '105 a']);
    expect(seriesIn(out, 'up').slice(3, 7)).toEqual(['45 a', '60 a', '75 a', '90 a']);
    expect(text).toContain('tandem_dedup_filled_samples_total 2');
  });

  test('is filled identically from a late standby whenever dedup crashes', async () => {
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

  test('counts filled samples', async () => {
    const { text } = await runInstances(
      pairLog(8, (n) => n === 3 || n === 4, NEVER),
      SETTINGS,
    );
    expect(text).toContain('tandem_dedup_filled_samples_total 4');
    expect(text).toContain('tandem_dedup_fills_open 0');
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

  test('continues from the last filled sample after a failover', async () => {
    const records = pairLog(14, (n) => n >= 3, NEVER).filter((_, i) => i % 2 === 1 || i < 12);
    const out = await run(records);
    const times = seriesIn(out, 'requests').map((line) => line.split(' ')[0]);
    expect(times).toEqual(['0', '15', '30', '45!', ...Array.from({ length: 11 }, (_, i) => String(51 + i * 15))]);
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

  test('gets one stale marker and no samples if the standby fails too', async () => {
    const out = await run(pairLog(8, (n) => n >= 3));
    expect(seriesIn(out, 'requests')).toEqual(['0 a', '15 a', '30 a', '45! a']);
  });
});
