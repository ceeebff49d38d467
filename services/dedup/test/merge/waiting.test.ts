import { describe, expect, test } from '@jest/globals';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { clockRecord, createInstance, isSettled, SETTINGS, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';
import { outputOf, recordOf, type Request, scrapes, without } from './pair.ts';

/** The elected replica lacks 100 to 120 s, and its samples of 130 and 140 s wait for a standby that is behind. */
const HOLE: readonly Request[] = [
  ...without(scrapes('a', 'x', { every: 10, from: 0, until: 150 }), 100, 130),
  ...scrapes('a', 'up', { every: 10, from: 1, until: 150 }),
  ...scrapes('b', 'x', { every: 10, from: 4, until: 100 }),
  ...scrapes('b', 'up', { every: 10, from: 5, until: 150 }),
];

async function started(requests: readonly Request[]) {
  const storage = new SimulatedStorage();
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const warnings: object[] = [];
  const logger = { ...NO_LOGGER, warn: (fields: object) => void warnings.push(fields) };
  const service = createInstance({
    log: new SimulatedLog(storage),
    leases: new ScriptedLeases(),
    metrics,
    logger,
    settings: SETTINGS,
  });
  const settle = (): Promise<void> => waitFor(() => isSettled(storage, service), 'everything to be committed');
  const send = (more: readonly Request[]): Promise<void> => {
    storage.append(TOPICS.samples, 0, more.toSorted((a, b) => a.at - b.at).map(recordOf));
    return settle();
  };
  await service.start(new AbortController().signal);
  await send(requests);
  const timesOf = (series: string): number[] => (outputOf(storage).get(series) ?? []).map(({ at }) => at);
  const text = (): Promise<string> => metrics.render();
  return { storage, service, warnings, settle, send, timesOf, text };
}

describe('samples that wait at a hole', () => {
  test('are shown until they leave', async () => {
    const { storage, service, warnings, settle, timesOf, text } = await started(HOLE);
    expect(timesOf('x').at(-1)).toBe(90);
    expect(await text()).toContain('tandem_dedup_waiting_samples 2');
    storage.append(TOPICS.samples, 0, [clockRecord(400)]);
    await settle();
    expect(timesOf('x').slice(-2)).toEqual([130, 140]);
    expect(await text()).toContain('tandem_dedup_waiting_samples 0');
    await service.stop();
    expect(warnings).toEqual([]);
  });

  test('are counted in a warning at a stop', async () => {
    const { service, warnings } = await started(HOLE);
    await service.stop();
    expect(warnings).toEqual([{ samples: 2 }]);
  });

  test('leave at once if the clock steps back, and the stream is plain for two minutes', async () => {
    const { service, send, timesOf, text } = await started(HOLE);
    await send(['a', 'b'].flatMap((replica) => scrapes(replica, 'up', { every: 10, from: -3600, until: -3500 })));
    expect(timesOf('x').slice(-2)).toEqual([130, 140]);
    expect(await text()).toContain('tandem_dedup_plain_streams_total{reason="clock-set-back"} 1');
    expect(service.status().degraded).toEqual([expect.stringContaining('a clock of Tandem is wrong')]);
    await send(['a', 'b'].flatMap((replica) => scrapes(replica, 'up', { every: 10, from: -3500, until: -3460 })));
    expect(service.status().degraded).toEqual([]);
    await service.stop();
  });

  test('leave at once if the clock of the log stands still', async () => {
    const { service, send, timesOf, text } = await started(HOLE);
    await send([{ at: 150.2, off: -20, replica: 'a', points: [['x', 150, 150]] }]);
    expect(timesOf('x').slice(-3)).toEqual([130, 140, 150]);
    expect(await text()).toContain('tandem_dedup_plain_streams_total{reason="clock-stalled"} 1');
    await service.stop();
  });

  test.each([
    { ingestAhead: 29, isPlain: false },
    { ingestAhead: 31, isPlain: true },
  ])("leave at once if ingest's clock is far ahead of the log's: %j", async ({ ingestAhead, isPlain }) => {
    const { service, send, timesOf, text } = await started(HOLE);
    await send([{ at: 149, ingestAhead, replica: 'b', points: [['y', 149, 1]] }]);
    expect((await text()).includes('tandem_dedup_plain_streams_total{reason="clocks-apart"} 1')).toBe(isPlain);
    expect(timesOf('x').includes(140)).toBe(isPlain);
    await service.stop();
  });

  test.each(['a', 'b'])('leave at once if the clock of replica %s leaps ahead', async (replica) => {
    const { service, warnings, send, timesOf, text } = await started(HOLE);
    await send([{ at: 151, replica, points: [['up', 176, 1]] }]);
    expect(timesOf('x').slice(-2)).toEqual([130, 140]);
    expect(await text()).toContain('tandem_dedup_plain_streams_total{reason="sender-clock-ahead"} 1');
    expect(service.status().degraded).toEqual([expect.stringContaining("a replica's has leapt ahead")]);
    expect(warnings).toEqual([{ tenant: 't', cluster: 'c', replica, seconds: 25 }]);
    await service.stop();
  });

  test('leave at once if the `up` of such a scrape comes after its other series', async () => {
    const { service, send, timesOf } = await started(HOLE);
    await send([
      { at: 151, replica: 'b', points: [['y', 176, 1]] },
      { at: 153, replica: 'b', points: [['up', 176, 1]] },
    ]);
    expect(timesOf('x').slice(-2)).toEqual([130, 140]);
    await service.stop();
  });

  test.each([
    [
      'an exporter stamps the future',
      [
        {
          at: 151,
          replica: 'a',
          points: [
            ['y', 176, 1],
            ['up', 151, 1],
          ],
        },
      ],
    ],
    ['a replica is always ahead', scrapes('c', 'up', { every: 10, from: 7, until: 160, delay: -25 })],
  ] satisfies [string, readonly Request[]][])('go on waiting if %s', async (_, more) => {
    const { service, timesOf } = await started([...HOLE, ...more]);
    expect(timesOf('x').at(-1)).toBe(90);
    expect(service.status().degraded).toEqual([]);
    await service.stop();
  });

  test.each([150, 240])('leave at once if the window becomes 0, after scrapes until %i s', async (until) => {
    const later = [
      ...['x', 'up'].flatMap((series) => scrapes('a', series, { every: 10, from: 150, until })),
      ...scrapes('b', 'up', { every: 10, from: 155, until }),
    ];
    const { storage, service, settle, timesOf, text } = await started([...HOLE, ...later]);
    expect(timesOf('x').at(-1)).toBe(90);
    const before = storage.records(TOPICS.samples, 0).length;
    service.reload({ ...SETTINGS, seamWindowMs: 0 });
    await waitFor(() => storage.records(TOPICS.samples, 0).length > before, 'the new settings');
    await settle();
    expect(timesOf('x').filter((at) => at > 90)).toEqual(
      Array.from({ length: (until - 130) / 10 }, (_, scrape) => 130 + 10 * scrape),
    );
    expect(await text()).toContain('tandem_dedup_waiting_samples 0');
    await service.stop();
  });
});

describe('a pair whose samples arrive five minutes late', () => {
  const ups = (replica: string, phase: number, delay: (time: number) => number): readonly Request[] =>
    Array.from({ length: 60 }, (_, round): Request => {
      const time = phase + 10 * round;
      return { at: time + delay(time), replica, points: [['up', time, 1]] };
    });
  const lateFrom100 = (time: number): number => (time < 100 ? 0 : 300);
  const heldUntil400 = (time: number): number => (time < 100 ? 0 : Math.max(0, 400 + time / 1000 - time));

  const heldTwice = (time: number): number =>
    time < 100 ? 0 : Math.max(0, (time < 110 ? 400 : 520) + time / 1000 - time);

  test.each([
    ["goes plain if it stays so, as when Tandem's clock is ahead", lateFrom100, lateFrom100, true],
    ['is merged if that is a backlog', heldUntil400, heldUntil400, false],
    ['is merged if another outage interrupts that backlog', heldTwice, heldTwice, false],
    ['is merged if one replica is on time', () => 0, lateFrom100, false],
  ])('%s', async (_, ofA, ofB, isPlain) => {
    const { service, text } = await started([...ups('a', 1, ofA), ...ups('b', 5, ofB)].filter(({ at }) => at < 590));
    expect((await text()).includes('tandem_dedup_plain_streams_total{reason="senders-behind"} 1')).toBe(isPlain);
    expect(service.status().degraded.join().includes('stay over a minute behind')).toBe(isPlain);
    await service.stop();
  });
});
