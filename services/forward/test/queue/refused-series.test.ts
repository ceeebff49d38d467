import { describe, expect, it } from '@jest/globals';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock, V2 } from './rig.ts';
import { refusal, type Sample } from './store.ts';

useFakeClock();

interface Run {
  readonly delayMs: number;
  readonly seconds: number;
  readonly series?: number;
  /** The target refuses every request with such a sample, without written counts. */
  readonly isBad: (series: number, second: number) => boolean;
  readonly config?: object;
  /** The seconds of samples that wait in the log when forwarding starts. */
  readonly backlog?: number;
}

/** Appends a scrape every second, and lets forwarding finish. */
async function run({ delayMs, seconds, series = 100, isBad, config, backlog = 0 }: Run) {
  const rig = new Rig(config);
  const isRefused = ([name, time]: Sample): boolean => isBad(Number(name.slice(1)), time);
  rig.store.delayMs = () => delayMs;
  rig.store.answer = ({ samples }) => (samples.some(isRefused) ? refusal(400) : undefined);
  const bad: Sample[] = [];
  const lags: number[] = [];
  for (let second = 0; second < seconds; second++) {
    const samples = scrape(series, second);
    bad.push(...samples.filter(isRefused));
    rig.append(samples);
    if (second === backlog) void rig.start();
    await pass(1000);
    lags.push(rig.records.length - rig.position);
  }
  await pass(60_000);
  rig.crash();
  const rejected = rig.rejects.flatMap(samplesOfReject);
  return {
    rig,
    bad,
    rejected,
    /** The store takes no sample after a later one, so disorder shows here too. */
    missing: series * seconds - rig.store.samples.length - rejected.length,
    finalLagSeconds: Math.max(...lags.slice(-20)),
  };
}

describe.each([
  { delayMs: 300, seconds: 60, maxLagSeconds: 2 },
  { delayMs: 3000, seconds: 240, maxLagSeconds: 20 },
])('a target that answers in $delayMs ms', ({ maxLagSeconds, ...timing }) => {
  it.each<[string, Omit<Run, 'delayMs' | 'seconds'>]>([
    ['one series of 1,000', { series: 1000, isBad: (series) => series === 7 }],
    ['one series in 2.0', { config: V2, isBad: (series) => series === 7 }],
    ['one series of a backlog', { backlog: 20, isBad: (series) => series === 7 }],
    ['more series than there are shards', { isBad: (series) => series % 4 === 0 }],
    ['more and more series', { isBad: (series, second) => series < 4 && second >= series * 10 }],
  ])('keeps up while it refuses %s, and gets all other samples', async (_what, scenario) => {
    const { rig, bad, rejected, missing, finalLagSeconds } = await run({ ...timing, ...scenario });
    expect(finalLagSeconds).toBeLessThanOrEqual(maxLagSeconds);
    expect(sorted(rejected)).toEqual(sorted(bad));
    expect(missing).toBe(0);
    expect(rig.store.maxInFlight).toBeLessThanOrEqual(16);
  });
});

it('keeps up with a slow target whose refused series is another one every minute', async () => {
  const isBad = (series: number, second: number): boolean => series === Math.floor(second / 60);
  const { bad, rejected, missing, finalLagSeconds } = await run({ delayMs: 3000, seconds: 480, isBad });
  expect(finalLagSeconds).toBeLessThan(60);
  expect(missing).toBe(0);
  // The round in which a series recovers can take good samples of that series along.
  expect(rejected.filter(([name, time]) => Math.abs(Number(name.slice(1)) * 60 + 45 - time) > 45)).toEqual([]);
  expect(rejected.length).toBeLessThan(bad.length + 7 * 10);
});

it('sends a series with its neighbours once it is accepted again, while another stays apart', async () => {
  const isBad = (series: number, second: number): boolean => series === 1 || (series === 2 && second < 20);
  const { rig, bad, rejected, missing } = await run({ delayMs: 300, seconds: 30, isBad });
  expect([sorted(rejected), missing]).toEqual([sorted(bad), 0]);
  expect(rig.store.requests.slice(-2).map(({ samples }) => samples.length)).toEqual([99, 1]);
});

it('finds the series that is accepted again among many that are not', async () => {
  const isBad = (series: number, second: number): boolean => series < 20 && (series !== 7 || second < 10);
  const { rig, missing } = await run({ delayMs: 1, seconds: 100, series: 60, isBad });
  expect(rig.store.latest.get('m7')).toBe(99);
  expect(missing).toBe(0);
});

it('gives a fast target the good samples of a series that it refuses now and then', async () => {
  const isBad = (series: number, second: number): boolean => series === 7 && second % 3 !== 2;
  const { bad, rejected, missing } = await run({ delayMs: 5, seconds: 40, backlog: 30, isBad });
  expect([sorted(rejected), missing]).toEqual([sorted(bad), 0]);
});

it('does not take repeats after a crash for refused series', async () => {
  const rig = new Rig();
  rig.store.delayMs = () => 3000;
  for (let time = 0; time < 10; time++) rig.append(scrape(4, time));
  for (const [name] of scrape(4, 0)) rig.store.latest.set(name, 5);
  await rig.drain();
  expect(rig.store.samples).toHaveLength(4 * 4);
});

it('forgets a series that has not been refused for ten minutes', async () => {
  const rig = new Rig();
  rig.append(scrape(9, 0));
  void rig.start();
  const firstRequest = async (time: number, afterMs: number): Promise<number | undefined> => {
    await pass(afterMs);
    const sent = rig.store.requests.length;
    rig.append([...scrape(9, time), ['bad', time]]);
    await pass(1000);
    return rig.store.requests[sent]?.samples.length;
  };
  expect([await firstRequest(1, 1000), await firstRequest(2, 590_000), await firstRequest(3, 600_000)]).toEqual([
    10, 9, 10,
  ]);
});
