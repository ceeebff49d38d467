import { setMaxListeners } from 'node:events';

import { describe, expect, test } from '@jest/globals';
import { HEADER } from '@tandem/records';
import { createMetrics } from '@tandem/runtime/telemetry';

import { type DedupSettings } from '../src/index.ts';
import { bodiesOf, instanceOf, recordOf as sentRecordOf, runToEnd, SETTINGS, T0, TOPICS } from './pipeline.ts';
import { outOf, pairLog, recordOf, scrape } from './scraped-targets.ts';
import { ScriptedLeases } from './scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type Appended, type ClientOptions } from './simulated-log.ts';

/** Has instances process records, one after the other has died, until one comes to the end. */
async function consumed(
  records: readonly Appended[],
  settings: DedupSettings,
  lives: readonly ClientOptions[] = [{}],
): Promise<{ readonly storage: SimulatedStorage; readonly text: string }> {
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, records);
  let text = '';
  for (const options of lives) {
    const log = new SimulatedLog(storage, options);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    await runToEnd(storage, instanceOf({ log, leases: new ScriptedLeases(), settings, metrics }), log);
    if (!log.dead && log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
    text = await metrics.render();
  }
  return { storage, text };
}

async function run(records: readonly Appended[], settings = SETTINGS): Promise<readonly string[]> {
  return bodiesOf((await consumed(records, settings)).storage).flatMap(outOf);
}

const of = (out: readonly string[], metric: string): readonly string[] =>
  out.filter((line) => line.startsWith(`${metric}@`)).map((line) => line.slice(metric.length + 1));

/** What came out, but for watermarks and `high-ts`, which are of the whole partition. */
function bytesOf(storage: SimulatedStorage): readonly string[] {
  return bodiesOf(storage).map(({ headers, value }) => {
    const own = Object.entries(headers).filter(([name]) => name !== 'high-ts' && name !== 'watermark');
    return `${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`;
  });
}

// The simulated log listens for the end of a claim anew at each wait.
setMaxListeners(0);

const NEVER = (): boolean => false;

describe('a target that only the elected replica cannot scrape', () => {
  test('row x5: is filled from the standby, without a marker, and handed back', async () => {
    const out = await run(pairLog(8, (n) => n === 3 || n === 4, NEVER));
    expect(of(out, 'requests')).toEqual(['0 a', '15 a', '30 a', '51 b+', '66 b+', '75 a', '90 a', '105 a']);
    expect(of(out, 'up')).toEqual(['0 a', '15 a', '30 a', '45 a', '60 a', '75 a', '90 a', '105 a']);
  });

  test('D3: is filled without a marker where nothing could be written for longer than a seam window', async () => {
    const untilMs = T0 + 50_000 + 2 * SETTINGS.seamWindowMs;
    const late = pairLog(24, (n) => n === 4 || n === 5, NEVER).map((record) => {
      const isHeldUp = record.timestampMs > T0 + 50_000 && record.timestampMs < untilMs;
      return isHeldUp ? { ...record, timestampMs: untilMs } : record;
    });
    expect(of(await run(late), 'requests').slice(0, 8)).toEqual([
      '0 a',
      '15 a',
      '30 a',
      '45 a',
      '66 b+',
      '81 b+',
      '90 a',
      '105 a',
    ]);
  });

  test('D2: is filled with all the standby has where the elected replica alone is five minutes late', async () => {
    const late = pairLog(60, (n) => n === 24 || n === 25, NEVER)
      .map((record, i) => {
        const isLate = i % 2 === 0 && record.timestampMs > T0 + 40_000;
        return isLate ? { ...record, timestampMs: record.timestampMs + 300_000 } : record;
      })
      .toSorted((x, y) => x.timestampMs - y.timestampMs);
    const { elections } = SETTINGS;
    const patient = { ...elections, failoverTimeoutMs: 600_000, handover: { ...elections.handover, enabled: false } };
    const out = of(await run(late, { ...SETTINGS, elections: patient }), 'requests');
    expect(out.slice(23, 26)).toEqual(['345 a', '366 b+', '381 b+']);
    const times = out.map((sample) => Number.parseInt(sample));
    expect(Math.max(...times.map((at, i) => at - (times[i - 1] ?? 0)))).toBeLessThanOrEqual(22.5);
  });

  test('D5: a series that the standby does not have ends, though another shard of the elected replica is far behind with it', async () => {
    const ofOther = (n: number): readonly Appended[] => {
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
    const out = of(await run(sorted, { ...SETTINGS, seamWindowMs: 30_000 }), 'visits');
    expect(out.slice(-2)).toEqual(['270 a', '285! a+']);
  });

  /** b is 22 s late, so that it has nothing to fill with yet when a has the target again. */
  const lateStandby = (): readonly Appended[] =>
    pairLog(12, (n) => n === 3 || n === 4, NEVER)
      .map((record, i) => (i % 2 === 0 ? record : { ...record, timestampMs: record.timestampMs + 16_000 }))
      .toSorted((x, y) => x.timestampMs - y.timestampMs);

  test('D2, D10: what it scrapes again waits for the standby’s samples that are late, and nothing is missing', async () => {
    const { storage, text } = await consumed(lateStandby(), SETTINGS);
    const out = bodiesOf(storage).flatMap(outOf);
    expect(of(out, 'requests').slice(2, 8)).toEqual(['30 a', '51 b+', '66 b+', '75 a+', '90 a', '105 a']);
    expect(of(out, 'up').slice(3, 7)).toEqual(['45 a', '60 a', '75 a', '90 a']);
    expect(text).toContain('tandem_dedup_filled_samples_total 6');
  });

  test('D6: what waited comes out the same, whatever the batches, and wherever instances die', async () => {
    const expected = bytesOf((await consumed(lateStandby(), SETTINGS)).storage);
    for (let atStep = 1; atStep < 30; atStep++) {
      const dying: ClientOptions = { batchRecords: () => 1, fate: (n) => (n === atStep ? 'dies-after' : 'lives') };
      const { storage } = await consumed(lateStandby(), { ...SETTINGS, commitBytes: 100 }, [dying, {}]);
      expect(bytesOf(storage)).toEqual(expected);
    }
  });

  const ofOthers = (at: number): Appended =>
    sentRecordOf({ at, replica: 'x', cluster: 'd', protocol: '2.0', samples: [['s', at]] });

  /** a's first sample behind the gap waits when both fall silent; another cluster goes on. */
  const silencedAmidWait = (): readonly Appended[] => [
    ...lateStandby().filter(({ timestampMs }) => timestampMs <= T0 + 76_500),
    ...[400, 460].map(ofOthers),
  ];
  const idling = { ...SETTINGS, elections: { ...SETTINGS.elections, idleTimeoutMs: 60_000 } };

  test('D10: what waits when the cluster turns vacant goes on', async () => {
    const out = await run(silencedAmidWait(), idling);
    expect(of(out, 'requests').slice(2, 5)).toEqual(['30 a', '51 b+', '75 a+']);
    expect(of(out, 'temperature').slice(2, 5)).toEqual(['30 a', '51 b+', '75 a+']);
  });

  /** …, and then another replica, c, is elected, which does not have the target. */
  const succeededAmidWait = (): readonly Appended[] => [
    ...lateStandby().filter(({ timestampMs }) => timestampMs <= T0 + 76_500),
    ...[78, 87, 96, 105].map((at) => recordOf(at, 'c', scrape('t2', at - 1, true))),
  ];
  const elected = { ...SETTINGS, elections: { ...SETTINGS.elections, failoverTimeoutMs: 20_000 } };

  test('D10: what waits when a replica is elected that does not have the target goes on', async () => {
    const out = await run(succeededAmidWait(), elected);
    expect(out.some((line) => line === 'requests@77 c')).toBe(true);
    expect(of(out, 'requests').slice(2, 5)).toEqual(['30 a', '51 b+', '75 a+']);
  });

  test.each([
    ['the cluster turns vacant', silencedAmidWait, idling],
    ['another replica is elected', succeededAmidWait, elected],
  ])('D6: what waits when %s comes out the same, wherever instances die', async (_, records, settings) => {
    const { storage: undisturbed } = await consumed(records(), settings);
    const expected = bytesOf(undisturbed);
    for (const batch of [1, 1000]) {
      for (let atStep = 1; atStep < 25; atStep++) {
        const dying: ClientOptions = {
          batchRecords: () => batch,
          fate: (n) => (n === atStep ? 'dies-after' : 'lives'),
        };
        const { storage } = await consumed(records(), { ...settings, commitBytes: 100 }, [dying, dying, {}]);
        expect(bytesOf(storage)).toEqual(expected);
      }
    }
  });

  const passing = { ...SETTINGS, outOfOrder: { rule: 'pass', overrides: [] } } as const;
  /** While a's sample of 75 s waits, it sends some more of the same series. */
  const amidWait = (...stamps: readonly number[]): readonly Appended[] =>
    [
      ...lateStandby(),
      ...stamps.map((seconds, i) => recordOf(77 + i, 'a', [['requests', 't1', seconds, seconds]])),
    ].toSorted((x, y) => x.timestampMs - y.timestampMs);

  test('D10: what waits out of order goes on as the tenant wants it', async () => {
    const passed = of(await run(amidWait(78, 77), passing), 'requests');
    expect(passed.slice(2, 9)).toEqual(['30 a', '51 b+', '66 b+', '75 a+', '78 a+', '77 a+', '90 a']);
    const dropped = of(await run(amidWait(78, 77)), 'requests');
    expect(dropped.slice(2, 8)).toEqual(['30 a', '51 b+', '66 b+', '75 a+', '78 a+', '90 a']);
  });

  test('D10: what is older than the first that waits is judged at once, and does not come out of order', async () => {
    for (const settings of [SETTINGS, passing]) {
      const out = of(await run(amidWait(60), settings), 'requests');
      expect(out.slice(2, 7)).toEqual(['30 a', '51 b+', '60 a', '75 a+', '90 a']);
    }
  });

  test('D10: what waited and did not go on is not judged again while the rest of its record waits', async () => {
    const records = lateStandby().filter(({ timestampMs }) => timestampMs <= T0 + 76_000);
    const late = [
      // Too near to 75 s; and so ends the wait of this series alone.
      recordOf(79, 'b', [['requests', 't1', 70, 70]]),
      recordOf(80, 'a', [['requests', 't1', 90, 90]]),
      recordOf(81, 'b', [['temperature', 't1', 66, 66]]),
    ];
    const out = await run([...records, ...late], passing);
    expect(of(out, 'requests').slice(2)).toEqual(['30 a', '51 b+', '70 b+', '90 a']);
    expect(of(out, 'temperature').slice(2)).toEqual(['30 a', '51 b+', '66 b+', '75 a+']);
  });

  test('what was filled and held is counted, and told of the cluster', async () => {
    const { text } = await consumed(
      pairLog(8, (n) => n === 3 || n === 4, NEVER),
      SETTINGS,
    );
    expect(text).toContain('tandem_dedup_filled_samples_total 4');
    expect(text).toContain('tandem_dedup_fill_stale_markers_total{verdict="held"} 2');
    expect(text).toContain('tandem_dedup_fill_stale_markers_total{verdict="suppressed"} 2');
    expect(text).toContain('tandem_dedup_fill_steps_total{step="open"} 1');
    expect(text).toContain('tandem_dedup_fills_open 0');
  });

  test('is not filled where fills are off', async () => {
    const records = pairLog(8, (n) => n === 3 || n === 4, NEVER);
    const expected = ['0 a', '15 a', '30 a', '45! a', '75 a', '90 a', '105 a'];
    const off = { ...SETTINGS, fill: { enabled: false, up: 'leader' } } as const;
    expect(of(await run(records, off), 'requests')).toEqual(expected);
    const override = { ...SETTINGS, fillOverrides: [{ tenant: 't', settings: { enabled: false } }] };
    expect(of(await run(records, override), 'requests')).toEqual(expected);
  });

  test('is filled by the same series where the tenant has a replica label of its own, and they wait as long', async () => {
    const records = lateStandby();
    const own = records.map((one) => ({ ...one, headers: { ...one.headers, [HEADER.replicaLabel]: '__replica__' } }));
    const { storage } = await consumed(own, { ...SETTINGS, replicaLabel: 'other' });
    expect(bytesOf(storage)).toEqual(bytesOf((await consumed(records, SETTINGS)).storage));
  });

  test('with any, its up is the standby’s', async () => {
    const any = { ...SETTINGS, fill: { enabled: true, up: 'any' } } as const;
    const out = await run(
      pairLog(8, (n) => n === 3 || n === 4, NEVER),
      any,
    );
    expect(of(out, 'up')).toEqual(['0 a', '15 a', '30 a', '45 a', '66 b+', '75 a', '90 a', '105 a']);
  });

  test('a failover ends the fill, and the seam goes on where it ended', async () => {
    const records = pairLog(14, (n) => n >= 3, NEVER).filter((_, i) => i % 2 === 1 || i < 12);
    const out = await run(records);
    const [first, ...others] = of(out, 'requests').map((line) => parseFloat(line));
    expect([first, ...others.slice(0, 3)]).toEqual([0, 15, 30, 51]);
    expect(others.slice(2)).toEqual(Array.from({ length: others.length - 2 }, (_, i) => 51 + i * 15));
    expect(others.at(-1)).toBe(201);
    expect(out.some((line) => line.includes('!'))).toBe(false);
  });

  test('D6: the same bytes, whatever the batches, and wherever instances die', async () => {
    const records = pairLog(40, (n) => n % 9 === 3 || (n > 20 && n < 30), NEVER);
    const expected = bytesOf((await consumed(records, SETTINGS)).storage);
    const small: ClientOptions = { batchRecords: (n) => 1 + (n % 5) };
    const dying = [4, 3, 11, 7, 16, 9].map((atStep): ClientOptions => {
      return { ...small, fate: (n) => (n === atStep ? 'dies-after' : 'lives') };
    });
    const { storage } = await consumed(records, { ...SETTINGS, commitBytes: 500 }, [...dying, small]);
    expect(bytesOf(storage)).toEqual(expected);
  });

  test('D6: the same bytes, where instances die in a backlog in which the fill has closed before its lane has joined', async () => {
    const records = pairLog(40, (n) => n === 3 || n === 4, NEVER);
    const expected = bytesOf((await consumed(records, SETTINGS)).storage);
    const large: ClientOptions = { batchRecords: () => 1000 };
    for (let atStep = 0; atStep < 6; atStep++) {
      const dying: ClientOptions = { ...large, fate: (n) => (n === atStep ? 'dies-after' : 'lives') };
      const { storage } = await consumed(records, { ...SETTINGS, commitBytes: 500 }, [dying, dying, large]);
      expect(bytesOf(storage)).toEqual(expected);
    }
  });

  /**
   * While a cannot reach the target b fills, and ends one of its series. a had that for longer; the shard of its queue that
   * sends it is late, and brings a's own end with the record that closes the fill, or behind it.
   */
  const lateEnd = (closedAt: number, ...more: readonly Appended[]): readonly Appended[] => {
    const others = (at: number, replica: string, seconds: number): Appended =>
      recordOf(
        at,
        replica,
        scrape('t1', seconds, true).filter(([metric]) => metric !== 'requests'),
      );
    const records = [
      ...pairLog(6, (n) => n === 3 || n === 4, NEVER).slice(0, 10),
      recordOf(82, 'b', [['requests', 't1', 81, 'stale'], ...scrape('t1', 81, true).slice(1)]),
      ...[75, 90, 120, 135, 150].map((seconds) => others(seconds + 1, 'a', seconds)),
      ...[96, 111, 126, 141].map((seconds) => others(seconds + 1, 'b', seconds)),
      recordOf(closedAt, 'a', [
        ['requests', 't1', 75, 75],
        ['requests', 't1', 90, 'stale'],
        ['temperature', 't1', 105, 105],
      ]),
      ...more,
    ];
    return records.toSorted((x, y) => x.timestampMs - y.timestampMs);
  };
  const ended = ['0 a', '15 a', '30 a', '51 b+', '66 b+', '81! b+'];

  test.each([106, 140])(
    'D5: what the standby has ended has no second end, where the other comes at %i s',
    async (at) => {
      expect(of(await run(lateEnd(at)), 'requests')).toEqual(ended);
    },
  );

  test('D5: a series that begins again behind the fill ends again', async () => {
    const again = [
      recordOf(143, 'a', [['requests', 't1', 142, 1]]),
      recordOf(158, 'a', [['requests', 't1', 157, 'stale']]),
    ];
    expect(of(await run(lateEnd(140, ...again)), 'requests')).toEqual([...ended, '142 a', '157! a']);
  });

  /** Before that end comes, another target is filled from a time on. */
  const lateEndAmid = (at: number): readonly Appended[] =>
    lateEnd(
      140,
      recordOf(at, 'b', scrape('t2', at - 1, true).slice(1)),
      recordOf(at + 0.1, 'a', [['up', 't2', at - 1, 0]]),
    );

  test.each([
    ['at once', 107],
    ['later', 130],
  ])('D5: nor where another target is filled %s', async (_, at) => {
    const { storage, text } = await consumed(lateEndAmid(at), SETTINGS);
    expect(text).toContain('tandem_dedup_fill_steps_total{step="open"} 2');
    expect(of(bodiesOf(storage).flatMap(outOf), 'requests')).toEqual(ended);
  });

  test.each([
    ['behind the fill', lateEnd(140)],
    ['in the next one', lateEndAmid(130)],
  ])('D6: an end that comes %s is held back, wherever instances die', async (_, records) => {
    const expected = bytesOf((await consumed(records, SETTINGS)).storage);
    for (let atStep = 1; atStep < 40; atStep++) {
      const dying: ClientOptions = { batchRecords: () => 1, fate: (n) => (n === atStep ? 'dies-after' : 'lives') };
      const { storage } = await consumed(records, { ...SETTINGS, commitBytes: 100 }, [dying, {}]);
      expect(bytesOf(storage)).toEqual(expected);
    }
  });

  test('both cannot: the end comes out once, and nothing is filled', async () => {
    const out = await run(pairLog(8, (n) => n >= 3));
    expect(of(out, 'requests')).toEqual(['0 a', '15 a', '30 a', '51! b+']);
  });
});
