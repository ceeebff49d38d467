import { describe, expect, it } from '@jest/globals';
import { outcomeOf, type WriteOutcome } from '@tandem/remote-write/client';
import { testSeed } from '@tandem/testing';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock } from './rig.ts';
import { FAILED, type Received, type Sample } from './store.ts';

useFakeClock();

const isBad = ([name]: Sample): boolean => name.startsWith('bad');
const answer = (status: number, text = 'cannot take it'): WriteOutcome =>
  outcomeOf({ status, text, retryAfter: undefined }, 0);

/** Returns a scrape in which one series in `every` is bad. */
function mixed(count: number, every: number, time: number): Sample[] {
  return scrape(count, time).map(([name], index) => [index % every === 1 ? `bad_${name}` : name, time]);
}

/** Returns a running rig whose store gives a status to every request with a bad series, unless `fails` comes first. */
function refusing(status: number, fails: (request: Received) => boolean = () => false): Rig {
  const rig = new Rig();
  rig.store.answer = (request) => (fails(request) || request.samples.some(isBad) ? answer(status) : undefined);
  void rig.start();
  return rig;
}

async function write(rig: Rig, scrapes: readonly Sample[][], everyMs = 15_000): Promise<Sample[]> {
  for (const samples of scrapes) {
    rig.append(samples);
    await pass(everyMs);
  }
  return scrapes.flat();
}

function expectSorted(rig: Rig, written: readonly Sample[]): void {
  expect(sorted(rig.store.samples)).toEqual(sorted(written.filter((sample) => !isBad(sample))));
  expect(sorted(rig.rejects.flatMap(samplesOfReject))).toEqual(sorted(written.filter(isBad)));
  rig.crash();
}

const times = (count: number, from = 0): number[] => Array.from({ length: count }, (_, index) => from + index);

it.each([
  [502, 'Bad Gateway'],
  [503, 'cannot take it'],
  [504, 'Gateway Timeout'],
  [500, 'send data to ingesters: at least 2 live replicas required, could only find 1'],
  [500, 'rpc error: code = Unavailable desc = transport is closing'],
  [500, 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'],
])('series wait for the part of a store that is down and answers %d %s', async (status, text) => {
  const rig = new Rig();
  rig.store.answer = ({ samples }) => (samples.some(([name]) => name.endsWith('3')) ? answer(status, text) : undefined);
  void rig.start();
  const written = await write(
    rig,
    times(10).map((time) => scrape(20, time)),
  );
  rig.store.answer = () => undefined;
  await pass(60_000);
  expectSorted(rig, written);
});

describe('series that a store will not take', () => {
  it.each([400, 403, 413, 422, 429, 500])('cost no others if it answers %d', async (status) => {
    const rig = refusing(status);
    const written = await write(
      rig,
      times(6).map((time) => mixed(100, 20, time)),
    );
    expectSorted(rig, written);
  });

  it.each([
    [4000, 20],
    [600, 2],
  ])('cost no others among %d, if one in %d is bad', async (count, every) => {
    const rig = refusing(400);
    expectSorted(rig, await write(rig, [mixed(count, every, 1), mixed(count, every, 2)]));
  });

  it.each([400, 500])('take less than three times the requests with %d', async (status) => {
    const rig = refusing(status);
    await write(
      rig,
      times(300).map((time) => mixed(60, 20, time)),
    );
    expect(rig.store.requests.length).toBeLessThan(3 * 300);
    expect(rig.store.samples).toHaveLength(300 * 57);
    rig.crash();
  });

  it('are found if they are all that a new process has sent', async () => {
    const rig = refusing(500);
    expectSorted(rig, await write(rig, [scrape(3, 1, 'bad'), scrape(20, 1), scrape(20, 2), scrape(20, 3)]));
  });

  it('are found if they fill all that forward reads ahead', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 10, max_shards: 1 } });
    rig.store.answer = ({ samples }) => (samples.some(isBad) ? answer(500) : undefined);
    void rig.start();
    const first = await write(rig, [scrape(5, 0)]);
    const run = await write(rig, [...times(20).map((time) => scrape(10, time, 'bad')), scrape(5, 1)], 0);
    await pass(60_000);
    expectSorted(rig, [...first, ...run]);
  });

  it('are named with the answer, until they are accepted again', async () => {
    const rig = refusing(500);
    const named = async (): Promise<unknown> => {
      rig.forwarder.collect();
      return (await rig.metrics.read(['tandem_forward_set_aside'])).get('tandem_forward_set_aside');
    };
    await write(rig, [mixed(9, 9, 1), mixed(9, 9, 2)]);
    const detail = expect.stringContaining('500: cannot take it');
    expect(await named()).toEqual([
      { labels: { target: 'vm', kind: 'series', tenant: '', metric: 'bad_m1', detail }, value: 1 },
    ]);
    rig.store.answer = (request) => answer(request.samples.length > 0 ? 204 : 500);
    await write(rig, [mixed(9, 9, 3)]);
    expect(await named()).toEqual([]);
    rig.crash();
  });
});

describe('a store that gives the same answer to bad series and in an outage', () => {
  let state = testSeed();
  const coin = (): boolean => (state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0) >= 2 ** 31;
  let turn = 0;

  it.each<[string, (request: Received, rig: Rig) => boolean]>([
    ['is down', () => true],
    ['takes only empty requests', ({ samples }) => samples.length > 0],
    ['takes only repeats', ({ samples }, { store }) => samples.some(([name, at]) => store.latest.get(name) !== at)],
    ['has one dead backend in two', () => turn++ % 2 === 0],
    ['fails at random', coin],
  ])('loses nothing while it %s', async (_what, fails) => {
    let isDown = false;
    const rig: Rig = refusing(500, (request) => isDown && fails(request, rig));
    const scrapes = (from: number): Sample[][] => times(10, from).map((time) => mixed(20, 20, time));
    const before = await write(rig, scrapes(0));
    isDown = true;
    const during = await write(rig, scrapes(10));
    isDown = false;
    expectSorted(rig, [...before, ...during, ...(await write(rig, scrapes(20)))]);
  });
});

it('does not take an outage at the start for bad data', async () => {
  const rig = new Rig();
  rig.store.answer = () => FAILED;
  void rig.start();
  const written = await write(rig, [scrape(1, 1), scrape(200, 2)], 300_000);
  rig.store.answer = () => undefined;
  await pass(10_000);
  expectSorted(rig, written);
});
