import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { prometheus3, victoriaMetrics, vmagent150 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { INTERVAL_MS, type Move, moveOverAndBack, type Phase } from './moving-scenario.ts';

const describeWith = await requires(prometheus3, victoriaMetrics, vmagent150);

describeWith('a pair that tries Tandem, moves over and goes back', () => {
  const running: { stop(): Promise<unknown> }[] = [];
  let move: Move;

  const during = ({ fromMs, toMs }: Phase, server: keyof Move['times']): readonly number[] =>
    move.times[server].filter((ms) => ms >= fromMs && ms <= toMs).toSorted((a, b) => a - b);
  /** Whether replica `a` skipped a scrape there, as it does on a busy machine. Tandem then sends that of `b`. */
  const isFill = (ms: number): boolean => {
    const beforeMs = move.times.a.findLast((own) => own <= ms) ?? ms;
    const afterMs = move.times.a.find((own) => own >= ms) ?? ms;
    return afterMs - beforeMs > 1.5 * INTERVAL_MS;
  };
  const expectOneCopy = (phase: Phase, store: keyof Move['times']): void => {
    expect(during(phase, store).filter((ms) => !isFill(ms))).toEqual(during(phase, 'a'));
  };

  beforeAll(async () => {
    move = await moveOverAndBack(running);
  }, 600_000);
  afterAll(async () => {
    for (const server of running.toReversed()) await server.stop();
  });

  test('the trial store gets one copy', () => {
    expectOneCopy(move.trial, 'shadow');
  });

  test('the store behind an HA tracker has each scrape of one replica once, from start to end', () => {
    expectOneCopy(move.whole, 'tracker');
  });

  test('a VictoriaMetrics that deduplicates has one sample in each interval, from start to end', () => {
    const intervalOf = (ms: number): number => Math.ceil(ms / INTERVAL_MS);
    const stored = move.times.victoria.map(intervalOf);
    expect(stored).toEqual([...new Set(stored)]);
    expect(stored).toEqual(expect.arrayContaining(during(move.whole, 'a').map(intervalOf)));
  });

  // vmagent chooses by the time of arrival, so which samples it keeps depends on the machine's load.
  test('the store behind vmagent gets no second stream, and an exact copy once vmagent is left out', () => {
    const intervals = (move.whole.toMs - move.whole.fromMs) / INTERVAL_MS;
    expect(during(move.whole, 'vmagent').length).toBeLessThan(intervals + 4);
    expectOneCopy(move.moved, 'vmagent');
  });
});
