import { describe, expect, test } from '@jest/globals';
import { electionRecord, rejectRecord } from '@tandem/records';
import { decode, decompress } from '@tandem/remote-write';
import { Excuses, mostLapses, Random, testRuns, testSeed } from '@tandem/testing';

import type { DedupSettings } from '../../src/index.ts';
import {
  bodiesOf,
  clockRecord,
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  type Sample,
  samplesOf,
  SETTINGS,
  T0,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';
import { overtakingSender, randomStory } from './overtaking-sender.ts';

const PASS: DedupSettings = { ...SETTINGS, outOfOrder: { rule: 'pass', overrides: [] } };
/** vmagent's longest wait before it tries a request again. */
const RETRY = 66;
const SEEDS = Array.from({ length: testRuns(12) }, (_, n) => testSeed() + n);
/** In these stories a series begins just before or during the outage, or is left without an end for many minutes. */
const RARE_SEEDS = [75_505_582, 75_505_643, 75_505_648, 31_337_009, 61_702_855, 20_270_232];
/** In this one, a sender's very first request is part of a backlog. */
const LATE_START_SEED = 20_270_118;
/** In these, the first samples of a series are overtaken, or its last ones are retried minutes later. */
const YOUNG_SEEDS = [75_505_731, 61_702_861, 61_702_889, 73_418_225, 73_418_233, 73_418_248];
/** In this story, another instance of dedup takes the partition over while the sender delivers its backlog. */
const TAKEOVER_SEED = 50_001_048;
/** In these a pair loses or misplaces samples, but holds the floor. */
const LAPSING_SEEDS = [75_505_594, 50_001_010, 50_001_011, 50_002_004, 50_002_008, 50_002_134, 4_205_482, 91_808_456];
/** The test accepts lapses in this share of the new stories. With the few stories of CI, that rounds down to none. */
const LAPSE_SHARE = 0.08;
/** A standby's overtaken requests are not put in order, so a pair lapses more often. */
const LAPSE_SHARE_OF_PAIR = 0.1;

interface Verdict {
  /** How the store is worse off than behind a plain tracker. */
  readonly violations: readonly string[];
  /** What is no worse than there, but could have been better. */
  readonly lapses: readonly string[];
}

/** Runs dedup over the requests with some instances in turn, and then lets some seconds pass. */
async function run(requests: readonly TestRequest[], { instances = 1, seconds = 150, settings = PASS } = {}) {
  const sorted = requests.toSorted((a, b) => a.at - b.at);
  const lastAt = sorted.at(-1)?.at ?? 0;
  const ticks = Array.from({ length: seconds / 5 }, (_, at) => clockRecord(lastAt + 5 * (at + 1)));
  const records = [...sorted.map(recordOf), ...ticks];
  const storage = new SimulatedStorage();
  const share = Math.ceil(records.length / instances);
  for (let from = 0; from < records.length; from += share) {
    storage.append(TOPICS.samples, 0, records.slice(from, from + share));
    const log = new SimulatedLog(storage);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings }), log);
    expect(log.errors).toEqual([]);
  }
  return storage;
}

function timesOf(samples: readonly string[], name: string): number[] {
  return samples.filter((sample) => sample.startsWith(`${name}@`)).map((sample) => Number(sample.split('@')[1]));
}

function sentOf(requests: readonly TestRequest[]): string[] {
  return [...new Set(requests.flatMap(({ samples }) => samples.map(([name, time]) => `${name}@${time}`)))];
}

function rejected(storage: SimulatedStorage): string[] {
  return storage.records(TOPICS.rejects, 0).flatMap((record) => {
    const reject = rejectRecord.decode(record);
    const body = decompress((reject.ok ? reject.value.value : null) ?? new Uint8Array(), 1_000_000);
    const decoded = body.ok ? decode('v1', body.data) : body;
    if (!decoded.ok) throw new Error(decoded.problem.message);
    return decoded.series.flatMap(({ labels, samples }) =>
      samples.map(({ timestampMs }) => `${labels[0]?.value ?? ''}@${(timestampMs - T0) / 1000}`),
    );
  });
}

function decisionsOf(storage: SimulatedStorage): unknown[] {
  return bodiesOf(storage).map(({ value, headers }) => [value?.join(), headers['source-offset'], headers['fill']]);
}

function electionsOf(storage: SimulatedStorage): readonly { replica: string; sourceOffset: number }[] {
  return storage.records(TOPICS.elections).flatMap((record) => {
    const decoded = electionRecord.decode(record);
    return decoded.ok ? decoded.value : [];
  });
}

/**
 * Plays a plain tracker that elects the same replicas as dedup did, in front of a store that refuses samples out of
 * order. Returns the timestamps that the store has of one series.
 */
function keptBehindTracker(storage: SimulatedStorage, requests: readonly TestRequest[], name: string): number[] {
  const elections = electionsOf(storage);
  const kept: number[] = [];
  for (const [offset, { replica, samples }] of requests.toSorted((a, b) => a.at - b.at).entries()) {
    if (replica !== elections.findLast(({ sourceOffset }) => sourceOffset <= offset)?.replica) continue;
    for (const [series, time] of samples) if (series === name && time > (kept.at(-1) ?? -Infinity)) kept.push(time);
  }
  return kept;
}

const ascending = (times: readonly number[]): number[] => times.toSorted((a, b) => a - b);

/** Plays the story of a seed with some replicas, and returns what is wrong with the output. */
async function verdictOf(seed: number, replicas: readonly (string | undefined)[]): Promise<Verdict> {
  const violations: string[] = [];
  const lapses: string[] = [];
  const random = new Random(seed);
  const story = randomStory(random, random.pick([RETRY, RETRY, 300]));
  const requests = replicas.flatMap((replica) => overtakingSender(story, replica, random));
  const passes = seed % 2 === 0;
  const settings = passes ? PASS : SETTINGS;
  const storage = await run(requests, { settings });
  const output = emitted(storage);
  const fail = (what: string): number => violations.push(`seed ${seed}: ${what}`);
  const lapse = (what: string): number => lapses.push(`seed ${seed}: ${what}`);
  if (new Set(output).size < output.length) fail('a sample comes twice');
  // A sender whose first ten seconds have only fresh requests looks like one that has restarted.
  const showsBacklog = replicas.every((replica) => {
    const resumed = requests.filter((one) => one.replica === replica && one.at >= story.outage.until);
    const firstAt = Math.min(...resumed.map(({ at }) => at));
    return resumed.some(
      ({ at, samples }) => at < firstAt + 10 && samples.some(([name, time]) => name === 'up' && time < at - 11),
    );
  });
  for (const { name, from } of story.series) {
    const times = timesOf(output, name);
    // A copy is less than an interval from the other replica's sample.
    const within = replicas.length > 1 ? story.every : 0;
    const sent = timesOf(sentOf(requests), name);
    // A target starts with the elected replica's first scrape, unless the other has two before it.
    const promised = sent.filter((time) => within === 0 || time >= Math.min(...sent) + within);
    const kept = [...times, ...(story.retry === RETRY && passes ? [] : timesOf(rejected(storage), name))];
    const lost = promised.filter((one) => !kept.some((time) => Math.abs(time - one) <= within));
    const late = timesOf(
      bodiesOf(storage)
        .filter(({ headers }) => 'out-of-order' in headers)
        .flatMap(samplesOf),
      name,
    );
    if (story.retry === RETRY && times.some((time) => !sent.includes(time) && time < Math.max(...sent)))
      fail(`${name} is ended falsely`);
    const isCrowded = late.some((one) => times.some((time) => time !== one && Math.abs(time - one) < story.every / 2));
    if (isCrowded) fail(`${name} has both copies of a scrape`);
    if (story.retry === RETRY && passes && rejected(storage).length > 0) lapse('there are rejects');
    const passed = keptBehindTracker(storage, requests, name).filter((time) => lost.includes(time));
    if (passed.length > 0) fail(`${name} lacks ${passed.join()}, which a tracker passes on`);
    else if (lost.length > 0) lapse(`${name} lacks ${ascending(lost).join()}`);
    // Only a series that has shown its pace can show a hole. The first samples of another go the plain way.
    const hasPace = from + 3 * story.every <= story.outage.from;
    const misplaced = [
      ...times.filter((time, at) => time < (times[at - 1] ?? time)),
      ...timesOf(rejected(storage), name),
    ];
    if (hasPace && showsBacklog && story.retry === RETRY && misplaced.length > 0)
      lapse(`${name} is out of order at ${misplaced.join()}`);
  }
  const replayed = await run(requests, { instances: 4, settings });
  if (JSON.stringify(decisionsOf(replayed)) !== JSON.stringify(decisionsOf(storage))) lapse('the replay differs');
  return { violations, lapses };
}

async function verdictsOf(seeds: readonly number[], replicas: readonly (string | undefined)[]): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  for (const seed of seeds) verdicts.push(await verdictOf(seed, replicas));
  return verdicts;
}

describe('a sender whose requests overtake each other', () => {
  const senders = Object.entries({
    'without a replica': [undefined],
    'as the only replica': ['a'],
    'in a pair': ['a', 'b'],
  });

  test.each(senders)('loses nothing %s, and every replay gives the same bytes', async (_, replicas) => {
    const verdicts = await verdictsOf([...RARE_SEEDS, LATE_START_SEED, ...YOUNG_SEEDS, TAKEOVER_SEED], replicas);
    expect(verdicts.flatMap(({ violations, lapses }) => [...violations, ...lapses])).toEqual([]);
  });

  test.each(senders)('holds the floor %s in new stories, and loses nothing in nearly all', async (title, replicas) => {
    const verdicts = await verdictsOf(SEEDS, replicas);
    expect(verdicts.flatMap(({ violations }) => violations)).toEqual([]);
    const lapsed = verdicts.flatMap(({ lapses }) => lapses.slice(0, 1));
    const excuses = new Excuses();
    excuses.addEach(lapsed);
    excuses.print(`${SEEDS.length} stories of overtaken requests ${title}`);
    const share = replicas.length > 1 ? LAPSE_SHARE_OF_PAIR : LAPSE_SHARE;
    expect(lapsed.slice(mostLapses(share, SEEDS.length))).toEqual([]);
  });

  test('holds the floor in a pair where it can do no better', async () => {
    const verdicts = await verdictsOf(LAPSING_SEEDS, ['a', 'b']);
    expect(verdicts.flatMap(({ violations }) => violations)).toEqual([]);
  });
});

describe('a target that is too large for one request', () => {
  const OUTAGE_FROM = 600;
  const cases = [['a'], ['a', 'b']].flatMap((replicas) =>
    [15, 60].flatMap((every) =>
      [5, 50].flatMap((minutes) =>
        [10, 200].flatMap((speed) => [0, 3].map((apart) => ({ replicas, every, minutes, speed, apart }))),
      ),
    ),
  );

  test.each(cases)(
    'keeps the backlog of a series whose first request comes a minute late: %j',
    async ({ replicas, every, minutes, speed, apart }) => {
      const until = OUTAGE_FROM + 60 * minutes;
      const scrapes = Array.from({ length: (until + 600) / every }, (_, n) => n * every + 4);
      const arrivalOf = (time: number): number =>
        time < OUTAGE_FROM ? time : Math.max(time, until + Math.round((8 * (time - OUTAGE_FROM)) / speed) / 8);
      const requests = replicas.flatMap((replica, at) =>
        scrapes.flatMap((scrape): TestRequest[] => {
          const time = scrape + 5 * at;
          const isRetried = scrape >= OUTAGE_FROM && scrape < OUTAGE_FROM + every;
          const request = { replica, instance: 'i' };
          return [
            { ...request, at: arrivalOf(time), samples: [['first', time]] },
            { ...request, at: arrivalOf(time) + (isRetried ? 60 : 0), samples: [['second', time - apart]] },
          ];
        }),
      );
      for (const instances of [1, 4]) {
        const storage = await run(requests, { settings: SETTINGS, instances });
        const times = timesOf(emitted(storage), 'second');
        const lacking = scrapes.filter((scrape) => !times.some((time) => Math.abs(time - scrape) < every / 2));
        expect({ lacking, times, rejects: rejected(storage) }).toEqual({
          lacking: [],
          times: ascending(times),
          rejects: [],
        });
        expect(times).toHaveLength(scrapes.length);
      }
    },
  );

  test.each([1, 4])(
    'keeps the first samples of a series that begins in the backlog (%i instances)',
    async (instances) => {
      const scrapes = Array.from({ length: 280 }, (_, n) => 15 * n);
      const begun = scrapes.filter((time) => time > 1500).map((time) => time - 3);
      const push = (name: string, time: number): TestRequest => {
        const at = time < OUTAGE_FROM ? time : Math.max(time, 3600 + Math.round((time - OUTAGE_FROM) / 4) / 8);
        return { at, replica: 'a', instance: 'i', samples: [[name, time]] };
      };
      const requests = [...scrapes.map((time) => push('first', time)), ...begun.map((time) => push('second', time))];
      expect(timesOf(emitted(await run(requests, { settings: SETTINGS, instances })), 'second')).toEqual(begun);
    },
  );
});

test('the backlog of a replica that is in order leaves at the next tick', async () => {
  const push = (at: number, time: number): TestRequest => ({
    at,
    replica: 'a',
    samples: [['x', time]],
  });
  const requests = [0, 15, 30, 45, 60, 75].map((time) => push(time <= 30 ? time : 600, time));
  expect(timesOf(emitted(await run(requests, { seconds: 5 })), 'x')).toEqual([0, 15, 30, 45, 60, 75]);
});

describe('without a replica', () => {
  const push = (at: number, ...samples: Sample[]): TestRequest => ({ at, samples });
  const steady = [0, 15, 30].map((at) => push(at, ['x', at]));

  test('a fresh sample after a pause waits only ten seconds, because its sender may just have restarted', async () => {
    expect(emitted(await run([...steady, push(90, ['x', 90])], { seconds: 10 }))).toContain('x@90');
  });

  test.each([60, 150, 165, 200, 400])(
    'a takeover keeps a fresh sample that waits after a pause of %i s',
    async (pause) => {
      const requests = [...steady, push(30 + pause, ['x', 30 + pause])];
      const storage = await run(requests, { instances: 2, seconds: 20 });
      expect(timesOf(emitted(storage), 'x')).toEqual([0, 15, 30, 30 + pause]);
    },
  );

  test('a late request that follows it shows that more are to come', async () => {
    const scrape = (at: number, time: number): TestRequest => push(at, ['up', time], ['x', time]);
    const requests = [
      ...[0, 15, 30, 90, 105].map((at) => scrape(at, at)),
      scrape(97, 60),
      scrape(120, 45),
      scrape(140, 75),
    ];
    expect(timesOf(emitted(await run(requests)), 'x')).toEqual([0, 15, 30, 45, 60, 75, 90, 105]);
  });

  test('a sender that is in order is not delayed, nor is its backlog', async () => {
    const backlog = [45, 60, 75].map((time) => push(600, ['x', time]));
    const storage = await run([...steady, ...backlog, push(601, ['new', 601])], { seconds: 0 });
    expect(emitted(storage)).toEqual(['x@0', 'x@15', 'x@30', 'x@45', 'x@60', 'x@75', 'new@601']);
  });

  test('only the series with the hole waits, and only until the missing sample comes', async () => {
    const other = { at: 82, samples: [['y', 82]] } as const;
    const storage = await run([...steady, push(80, ['x', 60]), other, push(84, ['x', 45])], { seconds: 0 });
    expect(emitted(storage).slice(3)).toEqual(['y@82', 'x@45', 'x@60']);
  });

  test('a sample of a new series waits with the others of its request', async () => {
    const storage = await run([...steady, push(80, ['x', 60], ['y', 60]), push(84, ['x', 45], ['y', 45])]);
    expect(timesOf(emitted(storage), 'y')).toEqual([45, 60]);
  });

  test('the watermark stays before the hole', async () => {
    const others = [300, 310, 320].map((at) => ({ at, samples: [['y', at]] }) as const);
    const storage = await run([...steady, push(299, ['x', 275]), ...others, push(330, ['x', 45])]);
    const late = bodiesOf(storage).filter(({ headers }) => Number(headers['min-ts']) <= Number(headers['watermark']));
    expect(late.flatMap(samplesOf)).toEqual([]);
  });

  test('what is over an hour too late is emitted out of order', async () => {
    const later = [4000, 4015, 4030, 4045].map((at) => push(at, ['x', at]));
    const storage = await run([...steady, ...later, push(4200, ['x', 45], ['y', 4200])]);
    expect(emitted(storage).at(-1)).toBe('x@45');
    expect(rejected(storage)).toEqual([]);
  });
});
