import { describe, expect, it } from '@jest/globals';
import type { HistogramMessage } from '@tandem/prometheus/histogram';
import { HEADER } from '@tandem/records';
import { compress, decode, decompress, encode, type Protocol, type SeriesInput } from '@tandem/remote-write';
import type { WriteOutcome } from '@tandem/remote-write/client';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock } from './queue/rig.ts';
import { FAILED, type Received, refusal, type Sample } from './queue/store.ts';

useFakeClock();

const TAKEN: WriteOutcome = { outcome: 'delivered', status: 204 };
/** It has two observations up to 1, none up to 2.5, and one above. */
const CUSTOM: HistogramMessage = {
  countFloat: 3,
  sum: 7,
  schema: -53,
  zeroThreshold: 0,
  negativeSpans: [],
  negativeDeltas: [],
  negativeCounts: [],
  positiveSpans: [
    { offset: 0, length: 1 },
    { offset: 1, length: 1 },
  ],
  positiveDeltas: [],
  positiveCounts: [2, 1],
  resetHint: 0,
  customValues: [1, 2.5],
};
const EXPONENTIAL: HistogramMessage = { ...CUSTOM, schema: 0, customValues: [] };
const labels = [{ name: '__name__', value: 'wait' }];

function classicAt(time: number, value?: string): string[] {
  const values = { 'bucket,1.0': 2, 'bucket,2.5': 2, 'bucket,+Inf': 3, sum: 7, count: 3 };
  return Object.entries(values).map(([name, own]) => `wait_${name} ${value ?? own} at ${time}`);
}

function appendSeries(rig: Rig, series: SeriesInput, protocol: Protocol = 'v2'): void {
  rig.append([['wait', 1]], protocol, { value: compress(encode(protocol, [series])) });
}

function appendHistogram(rig: Rig, timestampMs: number, message = CUSTOM, protocol: Protocol = 'v2'): void {
  appendSeries(rig, { labels, samples: [], histograms: [{ message, timestampMs }] }, protocol);
}

function linesOf({ protocol, body }: Received): string[] {
  const inflated = decompress(body, Infinity);
  const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.flatMap((series) => {
    const name = series.labels.map(({ value }) => value).join();
    return [
      ...series.samples.map(({ value, stale, timestampMs }) => `${name} ${stale ? 'stale' : value} at ${timestampMs}`),
      ...series.histogramTimestampsMs.map((time) => `${name} native in ${protocol} at ${time}`),
    ];
  });
}

/** A store that takes 1.0, and also 2.0 unless `toVersion2` gives it another answer. */
interface Receiver {
  readonly stored: string[];
  toVersion2: WriteOutcome | undefined;
}

function receiverOf(rig: Rig, toVersion2?: WriteOutcome): Receiver {
  const receiver: Receiver = { stored: [], toVersion2 };
  rig.store.answer = (request) => {
    if (request.protocol === 'v2' && receiver.toVersion2 !== undefined) return receiver.toVersion2;
    const lines = linesOf(request);
    receiver.stored.push(...lines);
    return { ...TAKEN, written: { samples: lines.length, histograms: 0, exemplars: 0 } };
  };
  return receiver;
}

function failure(status: number): WriteOutcome {
  return { outcome: 'retry', reason: 'server-error', status, message: 'no' };
}

const WITHOUT_VERSION_2: readonly WriteOutcome[] = [
  TAKEN,
  { outcome: 'refused', status: 415, message: 'unknown content type' },
  { outcome: 'refused', status: 400, message: 'cannot decode', text: 'cannot decode' },
  FAILED,
  failure(502),
  failure(503),
];

describe('a store with only a URL', () => {
  it('gets custom buckets in 2.0 if it takes that, and the series of 1.0 senders in one request of 1.0', async () => {
    const rig = new Rig();
    const { stored } = receiverOf(rig);
    for (const time of [1, 2]) {
      rig.append(scrape(1, time));
      appendHistogram(rig, time);
    }
    await rig.drain();
    expect(stored).toEqual(['m0 1 at 1', 'm0 1 at 2', 'wait native in v2 at 1', 'wait native in v2 at 2']);
    expect(rig.store.requests.map(({ protocol }) => protocol)).toEqual(['v1', 'v2', 'v2']);
  });

  it('gets a series in order if it comes in both protocols', async () => {
    const rig = new Rig();
    const { stored } = receiverOf(rig);
    appendHistogram(rig, 1);
    rig.append(scrape(1, 1), 'v1');
    rig.append(scrape(1, 2), 'v2');
    rig.append(scrape(1, 3), 'v1');
    await rig.drain();
    expect(stored.slice(1)).toEqual(['m0 1 at 1', 'm0 1 at 2', 'm0 1 at 3']);
  });

  it('sees no 2.0 request while 1.0 carries everything', async () => {
    const rig = new Rig();
    const { stored } = receiverOf(rig);
    appendHistogram(rig, 1, EXPONENTIAL);
    await rig.drain();
    expect([stored, rig.store.requests.length]).toEqual([['wait native in v1 at 1'], 1]);
  });

  it.each(WITHOUT_VERSION_2)(
    'gets classic series, and no sample in 2.0, if it answers that with $status',
    async (answer) => {
      const rig = new Rig();
      const { stored } = receiverOf(rig, answer);
      appendHistogram(rig, 1);
      appendSeries(rig, { labels, samples: [{ value: NaN, stale: true, timestampMs: 2 }] });
      await rig.drain();
      expect([stored, rig.rejects]).toEqual([[...classicAt(1), ...classicAt(2, 'stale')], []]);
      expect(rig.store.requests.filter(({ protocol }) => protocol === 'v2').flatMap(linesOf)).toEqual([]);
    },
  );

  it.each([...WITHOUT_VERSION_2, { ...TAKEN, written: { samples: 0, histograms: 0, exemplars: 0 } }])(
    'loses nothing if it is swapped for one that answers 2.0 with $status',
    async (answer) => {
      const rig = new Rig();
      const receiver = receiverOf(rig);
      appendHistogram(rig, 1);
      await rig.drain();
      receiver.toVersion2 = answer;
      appendHistogram(rig, 2);
      await rig.drain();
      expect([receiver.stored, rig.rejects]).toEqual([['wait native in v2 at 1', ...classicAt(2)], []]);
    },
  );

  it.each([
    ['a histogram', [], classicAt(1)],
    [
      'a float',
      [{ labels: [{ name: '__name__', value: 'up' }], samples: [{ value: 1, timestampMs: 1 }] }],
      ['up 1 at 1', ...classicAt(1)],
    ],
  ])(
    'gets a request that begins with %s in 1.0 if it fails 2.0 and every empty request',
    async (_what, first, expected) => {
      const rig = new Rig();
      const { stored } = receiverOf(rig, FAILED);
      const { answer } = rig.store;
      rig.store.answer = (request) => (linesOf(request).length === 0 ? FAILED : answer(request));
      const histogram = { labels, samples: [], histograms: [{ message: CUSTOM, timestampMs: 1 }] };
      rig.append([['wait', 1]], 'v2', { value: compress(encode('v2', [...first, histogram])) });
      void rig.start();
      await pass(60_000);
      rig.crash();
      expect([new Set(stored), rig.position, rig.rejects]).toEqual([new Set(expected), 1, []]);
    },
  );

  it.each([500, 503])('is not taken for a store without 2.0 while it answers %d to everything', async (status) => {
    const rig = new Rig();
    const { stored } = receiverOf(rig);
    const { answer } = rig.store;
    const backAtMs = Date.now() + 300_000;
    rig.store.answer = (request) => (Date.now() < backAtMs ? failure(status) : answer(request));
    appendHistogram(rig, 1);
    await rig.drain();
    expect(stored).toEqual(['wait native in v2 at 1']);
  });

  it('gets 2.0 again some time after it has learned it', async () => {
    const rig = new Rig();
    const receiver = receiverOf(rig, TAKEN);
    for (const time of [1, 2, 3]) {
      appendHistogram(rig, time);
      await rig.drain();
      receiver.toVersion2 = undefined;
      await pass(600_000);
    }
    expect(receiver.stored).toEqual([...classicAt(1), ...classicAt(2), 'wait native in v2 at 3']);
  });

  it.each([
    [undefined, ['wait native in v2 at 1']],
    [TAKEN, classicAt(1)],
  ])('gets the custom buckets of a rule in a form that it takes', async (toVersion2, expected) => {
    const rig = new Rig();
    const { stored } = receiverOf(rig, toVersion2);
    rig.topic = 'rollups';
    appendHistogram(rig, 1, CUSTOM, 'v1');
    await rig.drain();
    expect(stored).toEqual(expected);
  });
});

describe('classic series', () => {
  const V1 = { protobuf_message: 'prometheus.WriteRequest' };

  it.each([V1, { kafka: { topic: 'out', format: 'remote_write' } }])(
    'stand for custom buckets with %j',
    async (config) => {
      const rig = new Rig(config);
      const { stored } = receiverOf(rig);
      appendHistogram(rig, 1);
      await rig.drain();
      expect([stored, rig.store.requests.length]).toEqual([classicAt(1), 1]);
    },
  );

  it('end as far as they are known if a stale marker is the first that forward sees of them', async () => {
    const rig = new Rig(V1);
    const { stored } = receiverOf(rig);
    const series = { labels, samples: [], histograms: [{ message: CUSTOM, timestampMs: 1 }] };
    const body = Buffer.from(encode('v2', [series]));
    const sum = Buffer.from(Float64Array.of(CUSTOM.sum).buffer);
    body.writeBigUInt64LE(0x7ff0000000000002n, body.indexOf(sum));
    rig.append([['wait', 1]], 'v2', { value: compress(body) });
    await rig.drain();
    expect(stored).toEqual(classicAt(1, 'stale').slice(2));
  });

  it('end when their bound is gone', async () => {
    const rig = new Rig(V1);
    const { stored } = receiverOf(rig);
    appendHistogram(rig, 1);
    appendHistogram(rig, 2, { ...CUSTOM, customValues: [1, 5] });
    await rig.drain();
    expect(stored.filter((line) => line.includes('stale'))).toEqual(['wait_bucket,2.5 stale at 2']);
  });

  it('are not lost if forward crashes between their requests', async () => {
    const queue_config = { max_samples_per_send: 2 };
    const rig = new Rig({ ...V1, queue_config });
    rig.store.answer = () => (rig.store.requests.length > 1 ? FAILED : TAKEN);
    appendHistogram(rig, 1);
    void rig.start();
    await pass(10_000);
    expect([rig.position, rig.progress]).toEqual([0, undefined]);
    rig.crash();
  });
});

describe('a histogram that its sender also sends as classic series', () => {
  const V1 = { protobuf_message: 'prometheus.WriteRequest' };
  const native = (timestampMs: number): SeriesInput[] => [
    { labels, samples: [], histograms: [{ message: CUSTOM, timestampMs }] },
  ];
  const classic = (timestampMs: number, stale = false): SeriesInput[] =>
    classicAt(timestampMs).map((line) => {
      const [name = '', value] = line.split(' ');
      return {
        labels: name.split(',').map((text, index) => ({ name: index === 0 ? '__name__' : 'le', value: text })),
        samples: [{ value: Number(value), timestampMs, stale }],
      };
    });
  const ended = (timestampMs: number): SeriesInput[] => [
    { labels, samples: [{ value: NaN, stale: true, timestampMs }] },
  ];
  const allAt = (...times: number[]): string[] => times.flatMap((time) => classicAt(time));

  it.each<[string, SeriesInput[][], string[]]>([
    ['in one request', [[...native(1), ...classic(1)]], allAt(1)],
    ['with the classic series first', [classic(1), native(1), classic(2), native(2)], allAt(1, 2)],
    ['with the native one first', [native(1), classic(1), native(2), classic(2)], allAt(1, 2)],
    [
      'with the native one far ahead',
      [native(1), native(2), classic(1), classic(2), classic(3), native(3)],
      allAt(1, 2, 3),
    ],
    ['between the classic series', [classic(1).slice(0, 2), native(1), classic(1).slice(2)], allAt(1)],
    ['without its buckets', [[...native(1), ...classic(1).slice(3)]], allAt(1)],
    ['until the native one ends', [classic(1), native(1), ended(2), classic(2)], allAt(1, 2)],
    [
      'until the classic series end',
      [classic(1), native(1), classic(2, true), native(3)],
      [...allAt(1, 3), ...classicAt(2, 'stale')],
    ],
    ['until the classic series fall silent', [classic(1), native(1), native(90_000)], allAt(1, 90_000)],
  ])('reaches a 1.0 store once %s', async (_how, requests, expected) => {
    const rig = new Rig(V1);
    const { stored } = receiverOf(rig);
    for (const series of requests) rig.append([['wait', 1]], 'v2', { value: compress(encode('v2', series)) });
    await rig.drain();
    expect(stored.toSorted()).toEqual(expected.toSorted());
  });

  it('is known as such to all partitions of a thread, also if they read their records again', async () => {
    const rig = new Rig(V1);
    const { stored } = receiverOf(rig);
    for (const series of [native(1), classic(1), native(2), classic(2)]) {
      rig.append([['wait', 1]], 'v2', { value: compress(encode('v2', series)) });
      await rig.drain();
    }
    expect(stored.splice(0)).toEqual(allAt(1, 2));
    rig.commits.length = 0;
    await rig.drain();
    expect(stored).toEqual(allAt(1, 2));
  });
});

it.each([
  ['v1', EXPONENTIAL],
  ['v2', EXPONENTIAL],
  ['v2', CUSTOM],
] as const)('a topic of single samples gets a native histogram of %s under its own name', async (from, message) => {
  const rig = new Rig({ kafka: { topic: 'out' } });
  const { stored } = receiverOf(rig);
  appendHistogram(rig, 1, message, from);
  await rig.drain();
  expect(stored).toEqual(['wait native in v1 at 1']);
});

describe('late samples that a store refuses', () => {
  it('take no other sample of their series along, and cost few requests', async () => {
    const rig = new Rig();
    const rounds = 20;
    void rig.start();
    for (let time = 100; time < 100 + rounds; time++) {
      rig.append(scrape(50, time));
      const late = rig.append(scrape(50, time - 50));
      rig.records[late.offset] = { ...late, headers: { ...late.headers, [HEADER.outOfOrder]: 'true' } };
      await pass(6000);
    }
    rig.crash();
    expect(rig.store.samples).toHaveLength(50 * rounds);
    const onTime = rig.store.requests.filter(({ samples }) => samples.some(([, time]) => time >= 100));
    expect(onTime).toHaveLength(rounds);
    expect(rig.store.requests.length).toBeLessThan(300 + 10 * rounds);
  });

  it('take none along that its out-of-order window allows, even after many that were too old', async () => {
    const rig = new Rig();
    rig.store.answer = ({ samples }) => {
      if (samples.some(([, time]) => time < 100)) return refusal(400);
      rig.store.samples.push(...samples);
      return TAKEN;
    };
    const appendLate = (samples: readonly Sample[]): readonly Sample[] => {
      const late = rig.append(samples);
      rig.records[late.offset] = { ...late, headers: { ...late.headers, [HEADER.outOfOrder]: 'true' } };
      return samples;
    };
    const old = [1, 2, 3].flatMap((time) => appendLate(scrape(200, time)));
    void rig.start();
    await pass(6000);
    const mixed = [
      ...appendLate(scrape(200, 4)),
      ...appendLate([...scrape(50, 98), ...scrape(50, 99), ...scrape(50, 100)]),
      ...appendLate(scrape(200, 101)),
      ...appendLate(scrape(1, 101, 'other')),
    ];
    await pass(6000);
    rig.crash();
    const isAllowed = ([, time]: Sample): boolean => time >= 100;
    expect(sorted(rig.store.samples)).toEqual(sorted(mixed.filter(isAllowed)));
    expect(sorted(rig.rejects.flatMap(samplesOfReject))).toEqual(
      sorted([...old, ...mixed].filter((each) => !isAllowed(each))),
    );
  });
});
