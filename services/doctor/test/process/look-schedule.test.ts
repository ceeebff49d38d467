import { expect, it } from '@jest/globals';

import { LookSchedule } from '../../src/process/look-schedule.ts';

it('looks rarely while counters only grow, and at every turn after one has begun to count', () => {
  const schedule = new LookSchedule();
  const counter = (name: string, value: number) => {
    return { name, omitted: 0, series: [{ labels: {}, value, perSecond: 0, grewAtMs: value }] };
  };
  const looks = Array.from({ length: 18 }, (_, turn) => 5 * turn).filter((seconds) => {
    const metrics = [counter('samples_total', 1 + seconds), counter('refused_total', seconds < 70 ? 0 : 1)];
    return schedule.isDue({ metrics, notReady: [] }, seconds * 1000);
  });
  expect(looks).toEqual([0, 5, 10, 15, 20, 25, 30, 45, 60, 70, 75, 80, 85]);
});

it('looks rarely while the same senders send, and at every turn after a new one has come', () => {
  const schedule = new LookSchedule();
  const looks = Array.from({ length: 18 }, (_, turn) => 5 * turn).filter((seconds) => {
    const series = [{ labels: { sender: `{"timesMs":[${seconds}]}` }, value: 1, perSecond: 0, grewAtMs: 0 }];
    const metrics = [{ name: 'tandem_ingest_sampled_senders', omitted: seconds < 70 ? 0 : 1, series }];
    return schedule.isDue({ metrics, notReady: [] }, seconds * 1000);
  });
  expect(looks).toEqual([0, 5, 10, 15, 20, 25, 30, 45, 60, 70, 75, 80, 85]);
});
