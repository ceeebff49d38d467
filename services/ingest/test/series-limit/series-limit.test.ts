import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { LogError, readToBarrier, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { decodeSamplesHeaders } from '@tandem/records';
import { decode, decompress, type Protocol } from '@tandem/remote-write';
import type { HttpResponse } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { until, VirtualClock } from '@tandem/testing';

import { ingestSection, limitSettings } from '../../src/config.ts';
import { createIngest } from '../../src/ingest.ts';
import { body, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const MINUTE_MS = 60_000;
const CONTENT_TYPES = {
  v1: 'application/x-protobuf',
  v2: 'application/x-protobuf;proto=io.prometheus.write.v2.Request',
};

interface Instance {
  readonly metrics: Metrics;
  readonly reload: (config: object) => void;
  /** Sends one series for each letter, or for each entry of a list. */
  readonly send: (
    names: string | readonly SeriesSpec[],
    from?: SeriesSpec & { readonly tenant?: string },
  ) => Promise<HttpResponse>;
}

const stops: (() => unknown)[] = [];
afterEach(() => Promise.all(stops.splice(0).map((stop) => stop())));

/** Instances of ingest on one log. */
class Site {
  nowMs = T0;
  readonly clock = new VirtualClock(T0);
  readonly log = new MemoryLog(new MemoryLogStorage(() => this.nowMs));
  readonly #protocol: Protocol;
  readonly #positions = new Map<number, number>();

  constructor(protocol: Protocol = 'v1') {
    this.#protocol = protocol;
  }

  async start(config: object): Promise<Instance> {
    const { log, clock } = this;
    await log.createTopics(topicSettings({ prefix: 'tandem.', partitions: SETTINGS.partitions }));
    const settingsOf = (own: object): typeof SETTINGS => ({
      ...SETTINGS,
      limits: limitSettings(ingestSection.parse(own)),
    });
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const settings = settingsOf(config);
    const ingest = createIngest({
      log,
      reader: log,
      settings,
      metrics,
      logger: NO_LOGGER,
      clock,
      now: () => this.nowMs,
    });
    for (const component of ingest.components) {
      await component.start(new AbortController().signal);
      stops.push(() => component.stop());
    }
    const send: Instance['send'] = async (names, { tenant = 't', ...from } = {}) => {
      const specs = Array.from<string | SeriesSpec, SeriesSpec>(names, (one) => ({
        ...(typeof one === 'string' ? { name: one } : one),
        cluster: 'c',
        replica: 'a',
        timestampMs: this.nowMs,
        ...from,
      }));
      const response = await ingest.routes[0]?.handler({
        method: 'POST',
        path: '/api/v1/write',
        params: {},
        query: new URLSearchParams(),
        headers: { 'content-type': CONTENT_TYPES[this.#protocol], 'x-scope-orgid': tenant },
        remoteAddress: '127.0.0.1',
        signal: new AbortController().signal,
        readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.from(body(specs, this.#protocol)) }),
      });
      return response ?? { status: 404 };
    };
    return { metrics, send, reload: (changed) => ingest.reload(settingsOf(changed)) };
  }

  /** Returns the names that have reached the log since the last call, and a dash for each sample that is counted as dropped. */
  async stored(): Promise<string> {
    let names = '';
    for (let partition = 0; partition < SETTINGS.partitions; partition++) {
      const source = { topic: SETTINGS.topic, partition, signal: new AbortController().signal };
      const next = await readToBarrier(this.log, source, this.#positions.get(partition) ?? 0, ({ headers, value }) => {
        const described = decodeSamplesHeaders(headers);
        const data = decompress(value ?? new Uint8Array(), Infinity);
        const decoded = data.ok ? decode(this.#protocol, data.data) : data;
        if (!described.ok || !decoded.ok) return;
        if (described.headers.samples !== decoded.series.length) throw new Error('the header miscounts the samples');
        names +=
          decoded.series.map(({ labels }) => labels[0]?.value).join('') + '-'.repeat(described.headers.overLimit ?? 0);
      });
      this.#positions.set(partition, next);
    }
    return names;
  }
}

describe.each<Protocol>(['v1', 'v2'])('a cluster at its limit, in %s', (protocol) => {
  test('loses only its new series, and its sender is told why', async () => {
    const site = new Site(protocol);
    const { send, metrics } = await site.start({ max_series_per_cluster: 3 });
    expect(await send('ab')).toMatchObject({ status: 204 });
    expect(await send('xyzab')).toMatchObject({
      status: 400,
      body:
        '2 samples of new series were dropped: the cluster "c" has reached ingest.max_series_per_cluster (3); ' +
        'the first: {__name__="y", __replica__="a", cluster="c"}\n',
    });
    await send('yz');
    expect(await site.stored()).toBe('abxab----');
    await send('xyz', { cluster: 'quiet' });
    expect(await site.stored()).toBe('xyz');
    const rendered = await metrics.render();
    expect(rendered).toContain('tandem_ingest_dropped_samples_total{reason="series-limit"} 4');
    expect(rendered).toMatch(/tandem_ingest_series_limit_used_ratio\{user="t",cluster="\w+"\} 1/u);
  });

  const HISTOGRAM = [
    { name: 'h_bucket', labels: { le: '1' } },
    { name: 'h_bucket', labels: { le: '+Inf' } },
    { name: 'h_sum' },
    { name: 'h_count' },
  ];
  const SUMMARY = [
    { name: 's', labels: { quantile: '0.5' } },
    { name: 's', labels: { quantile: '0.9' } },
    { name: 's_sum' },
    { name: 's_count' },
  ];

  describe.each([
    ['histogram', HISTOGRAM],
    ['summary', SUMMARY],
  ])('takes a %s whole or not at all', (_, parts) => {
    const withId = (id: string): SeriesSpec[] => parts.map((part) => ({ ...part, labels: { ...part.labels, id } }));

    test.each([0, 2, 3])(
      'if its series %i comes first, and the others from another replica to another instance',
      async (first) => {
        const site = new Site(protocol);
        const [one, two] = [withId('1'), withId('2')];
        const { send } = await site.start({ max_series_per_cluster: 2 });
        await send('a');
        await send([one, two].flatMap((all) => all.slice(first, first + 1)));
        const other = await site.start({ max_series_per_cluster: 2 });
        await site.stored();
        expect(await other.send(one, { replica: 'b' })).toMatchObject({ status: 204 });
        await site.stored();
        await other.send(two, { replica: 'b' });
        expect(await site.stored()).toBe('----');
      },
    );
  });

  test('takes only so many buckets of a histogram whose bounds explode', async () => {
    const { send } = await new Site(protocol).start({ max_series_per_cluster: 2 });
    const buckets = Array.from({ length: 1010 }, (_, le) => ({ name: 'h_bucket', labels: { le: String(le) } }));
    expect(await send(buckets)).toMatchObject({ body: expect.stringMatching(/^9 samples/u) });
  });

  test('counts the series of both replicas once', async () => {
    const site = new Site(protocol);
    const { send } = await site.start({ max_series_per_cluster: 3 });
    await send('abc');
    await send('xcba', { replica: 'b' });
    expect(await site.stored()).toBe('abccba-');
  });
});

test("a tenant's limit covers all its clusters, and no other tenant", async () => {
  const site = new Site();
  const { send } = await site.start({ overrides: [{ tenant: 't', max_series_per_tenant: 3 }] });
  await send('ab');
  await site.stored();
  expect(await send('ab', { cluster: 'second' })).toMatchObject({ body: expect.stringContaining('per_tenant (3)') });
  expect(await site.stored()).toBe('a-');
  await send('abcd', { tenant: 'free' });
  expect(await site.stored()).toBe('abcd');
});

test.each([
  ['while it runs', 0],
  ['after an outage of two hours', 120 * MINUTE_MS],
])('an instance that starts %s knows the series that were admitted', async (_, outageMs) => {
  const site = new Site();
  await (await site.start({ max_series_per_cluster: 2 })).send('ab');
  site.nowMs += outageMs;
  await (await site.start({ max_series_per_cluster: 2 })).send('xyab');
  expect(await site.stored()).toBe('abab--');
});

test('a new instance knows a series that has been silent for twelve minutes', async () => {
  const site = new Site();
  const { send } = await site.start({ max_series_per_cluster: 2 });
  await send('ab');
  site.nowMs += 12 * MINUTE_MS;
  await send('a');
  await (await site.start({ max_series_per_cluster: 2 })).send('xb');
  expect(await site.stored()).toBe('abab-');
});

test('a second instance knows the series from before an outage, although some samples have come since', async () => {
  const site = new Site();
  await (await site.start({ max_series_per_cluster: 2 })).send('ab');
  site.nowMs += 300 * MINUTE_MS;
  const first = await site.start({ max_series_per_cluster: 2 });
  await until(async () => (await first.metrics.render()).includes('cluster="c"} 1\n'), { what: 'a full cluster' });
  await first.send('a');
  await (await site.start({ max_series_per_cluster: 2 })).send('xb');
  expect(await site.stored()).toBe('abab-');
});

test.each([
  ['long ago in a partition of its own', 'gone', 30, 0],
  ['shortly before it', 'c', 12, 6],
])('a start does not revive a series that ended %s', async (_, cluster, minutesBefore, minutesAfter) => {
  const site = new Site();
  const scrape = async ({ send }: Instance, minutes: number): Promise<void> => {
    for (let minute = 0; minute < minutes; minute++) {
      site.nowMs += MINUTE_MS;
      await send('a');
    }
  };
  const first = await site.start({});
  await first.send('b', { cluster });
  await scrape(first, minutesBefore);
  const second = await site.start({ max_series_per_tenant: 2 });
  await second.send('a');
  await scrape(second, minutesAfter);
  expect(await second.send('x')).toMatchObject({ status: 204 });
});

test('an instance learns what another admits', async () => {
  const site = new Site();
  const first = await site.start({ max_series_per_cluster: 2 });
  const second = await site.start({ max_series_per_cluster: 2 });
  await second.send('a');
  await first.send('b');
  await until(async () => (await second.metrics.render()).includes('cluster="c"} 1\n'), { what: 'a full cluster' });
  await second.send('xab');
  expect(await site.stored()).toBe('abab-');
});

test('a series that has ended makes room, but a pause of the whole tenant does not', async () => {
  const site = new Site();
  const { send } = await site.start({ max_series_per_cluster: 2 });
  const scrape = async (names: string, minutes: number): Promise<string> => {
    site.nowMs += minutes * MINUTE_MS;
    await send(names);
    return site.stored();
  };
  expect([await scrape('ab', 0), await scrape('xab', 120)]).toEqual(['ab', 'ab-']);
  const later: string[] = [];
  for (let minute = 1; minute <= 20; minute++) later.push(await scrape('xa', 1));
  expect([...new Set(later.slice(0, 12)), ...new Set(later.slice(17))]).toEqual(['a-', 'xa']);
});

test('the backlogs of both replicas count as if they had come on time, and a flood in one is refused', async () => {
  const site = new Site();
  const { send } = await site.start({ max_series_per_cluster: 6 });
  const scrape = async (replica: string, minute: number): Promise<number> => {
    const pods = ['x', 'y'].map((name) => ({ name, labels: { pod: String(Math.floor(minute / 30)) } }));
    return (await send(pods, { replica, timestampMs: T0 + minute * MINUTE_MS })).status;
  };
  await scrape('a', 0);
  site.nowMs += 180 * MINUTE_MS;
  const statuses = new Set<number>();
  for (let minute = 1; minute <= 180; minute++) statuses.add(await scrape('a', minute));
  for (let minute = 1; minute <= 120; minute++) statuses.add(await scrape('b', minute));
  expect([...statuses]).toEqual([204]);
  expect(await send('abcdefg', { timestampMs: T0 + 120 * MINUTE_MS })).toMatchObject({ status: 400 });
  expect(await send('h')).toMatchObject({ status: 204 });
  expect(await send('ijklmno')).toMatchObject({ status: 400 });
});

test('a limit that a reload sets keeps the series that flow, and one that it lifts is gone', async () => {
  const site = new Site();
  const { send, reload } = await site.start({});
  await send('abc');
  reload({ max_series_per_cluster: 2 });
  await send('xabc');
  reload({});
  await send('x');
  expect(await site.stored()).toBe('abcabc-x');
});

test('a reload that limits no further tenant holds up no request', async () => {
  const site = new Site();
  const { send, reload } = await site.start({ max_series_per_cluster: 2 });
  await send('ab');
  const partitions = jest.spyOn(site.log, 'partitions');
  reload({
    max_series_per_cluster: 2,
    overrides: [
      { tenant: 'large', max_series_per_cluster: 3 },
      { tenant: 'free', max_series_per_cluster: 0 },
    ],
  });
  await send('xab');
  expect(partitions).not.toHaveBeenCalled();
  expect(await site.stored()).toBe('abab-');
});

test('a tenant that is limited again keeps the series that it has added meanwhile', async () => {
  const site = new Site();
  const { send, reload } = await site.start({ max_series_per_cluster: 2 });
  await send('a');
  reload({ max_series_per_cluster: 2, overrides: [{ tenant: 't', max_series_per_cluster: 0 }] });
  await send('bc');
  await site.stored();
  reload({ max_series_per_cluster: 2 });
  await send('xabc');
  expect(await site.stored()).toBe('abc-');
});

test('a sender is asked to try again while the log cannot be read', async () => {
  const site = new Site();
  site.log.bounds = (): Promise<never> => Promise.reject(new LogError('unavailable', 'cannot reach the broker'));
  const { send } = await site.start({ max_series_per_cluster: 2 });
  let response: HttpResponse | undefined;
  void send('a').then((answer) => (response = answer));
  const isAnswered = (): boolean => {
    site.clock.advance(10_000);
    return response !== undefined;
  };
  await until(isAnswered, { what: 'an answer' });
  expect(response).toMatchObject({ status: 503, headers: { 'retry-after': '5' } });
});
