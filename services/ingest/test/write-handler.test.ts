import { describe, expect, it } from '@jest/globals';
import { LogError, type OutgoingRecord, type Position, type RecordAppender } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { compress, decompress, encodeFamilies, listedCounters, METRIC_TYPE } from '@tandem/remote-write';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { compressZstd } from '@tandem/runtime/zstd';
import { VirtualClock } from '@tandem/testing';

import { createIngest, type Ingest } from '../src/ingest.ts';
import { body, LABELS, SETTINGS, T0 } from './requests.ts';

const PAIR = [{ cluster: 'c1', replica: 'a' }];
const V2 = 'application/x-protobuf;proto=io.prometheus.write.v2.Request';

/** A fake log that stores records or fails. */
class RecordingLog implements RecordAppender {
  readonly records: OutgoingRecord[] = [];
  failure: Error | undefined;
  /** Selects individual appends to fail. */
  fails: (records: readonly OutgoingRecord[]) => boolean = () => false;

  partitions(): Promise<number> {
    return this.failure === undefined ? Promise.resolve(SETTINGS.partitions) : Promise.reject(this.failure);
  }

  append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    if (this.fails(records)) return Promise.reject(new LogError('unavailable', 'cannot reach the partition'));
    this.records.push(...records);
    return Promise.resolve(records.map(({ topic, partition }, offset) => ({ topic, partition, offset })));
  }
}

function request(bytes: Uint8Array, headers: HttpRequest['headers'] = {}, query = ''): HttpRequest {
  return {
    method: 'POST',
    path: '/api/v1/write',
    params: {},
    query: new URLSearchParams(query),
    headers: { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy', ...headers },
    remoteAddress: '127.0.0.1',
    signal: new AbortController().signal,
    readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.from(bytes) }),
  };
}

interface Setup extends Pick<Ingest, 'reload'> {
  readonly pass: (ms: number) => void;
  readonly log: RecordingLog;
  readonly metrics: Metrics;
  readonly write: (bytes: Uint8Array, headers?: HttpRequest['headers'], query?: string) => Promise<HttpResponse>;
}

function setup(settings = SETTINGS): Setup {
  const log = new RecordingLog();
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const clock = new VirtualClock(T0);
  let nowMs = T0;
  const pass = (ms: number): void => void (nowMs += ms);
  const ingest = createIngest({
    reader: new MemoryLog(new MemoryLogStorage()),
    log,
    settings,
    metrics,
    logger: NO_LOGGER,
    clock,
    now: () => nowMs,
  });
  const handler = ingest.routes[0]?.handler;
  if (handler === undefined) throw new Error('there is no route');
  return {
    log,
    metrics,
    pass,
    reload: (changed) => ingest.reload(changed),
    write: async (bytes, headers, query) => handler(request(bytes, headers, query)),
  };
}

describe('without max_future', () => {
  const settings = { ...SETTINGS, maxFutureMs: undefined };
  const sender = { cluster: 'c1', replica: 'a' };
  const ahead = { ...sender, timestampMs: T0 + 3_600_000 };
  const reported = async (metrics: Metrics): Promise<boolean> =>
    [...(await metrics.read(['tandem_ingest_senders_ahead'])).values()].flat().length > 0;

  it('future samples are acknowledged and counted as written', async () => {
    const { write } = setup(settings);
    const response = await write(body([sender, { ...ahead, name: 'forecast' }], 'v2'), { 'content-type': V2 });
    expect(response).toMatchObject({ status: 204, headers: { 'x-prometheus-remote-write-samples-written': '2' } });
  });

  it.each([
    ['a forecast beside other samples', [sender, { ...ahead, name: 'forecast' }], false],
    ['a cluster with nothing but future samples', [ahead], true],
    [
      'an up for the future',
      [
        { ...sender, replica: 'b' },
        { ...ahead, name: 'up' },
      ],
      true,
    ],
  ])('%s is reported only if rules may lack a sender', async (_, specs, isReported) => {
    const { write, metrics, pass } = setup(settings);
    await write(body(specs));
    expect(await reported(metrics)).toBe(isReported);
    pass(301_000);
    expect(await reported(metrics)).toBe(false);
  });
});

it('the metadata of 1.0 makes the later records of its tenant list their counters', async () => {
  const { write, log } = setup();
  const samples = body(['commits', 'backends', 'commits'].map((name) => ({ name, cluster: 'c1', replica: 'a' })));
  await write(samples);
  await write(compress(encodeFamilies([{ name: 'commits', type: METRIC_TYPE.counter, help: '', unit: '' }])));
  await write(samples, { 'x-scope-orgid': 'other' });
  await write(samples);
  const headers = log.records.map((record) => record.headers?.['counters']);
  expect(headers).toEqual([undefined, undefined, undefined, expect.any(String)]);
  const plain = decompress(samples, Infinity);
  expect(plain.ok && listedCounters(plain.data, headers[3] ?? '')).toEqual([true, false, true]);
});

describe('a request of vmagent', () => {
  const plain = decompress(body(PAIR), Infinity);
  const frame = compressZstd(plain.ok ? plain.data : new Uint8Array());

  it.each([
    ['zstd', 'zstd', frame],
    ['zstd', 'snappy', frame],
    ['snappy', 'zstd', body(PAIR)],
  ])('in %s that is declared as %s is stored as snappy', async (_, declared, bytes) => {
    const { write, log } = setup();
    expect(await write(bytes, { 'content-encoding': declared })).toMatchObject({ status: 204 });
    expect(log.records.map(({ value }) => Buffer.from(value ?? []))).toEqual([Buffer.from(body(PAIR))]);
  });

  it.each([
    ['is cut short', frame.subarray(0, -3), /cannot decode zstd: unexpected end/],
    ['inflates beyond the limit', compressZstd(new Uint8Array(SETTINGS.maxDecodedBytes + 1)), /it holds more than/],
  ])('is refused if its frame %s', async (_, bytes, says) => {
    const { write, log } = setup();
    const response = await write(bytes, { 'content-encoding': 'zstd' });
    expect(response).toMatchObject({ status: 400, body: expect.stringMatching(says) });
    expect(log.records).toEqual([]);
  });
});

describe('a sender that lacks a label', () => {
  const LACKING = [{ cluster: 'c1' }];
  const isNote = ({ headers }: OutgoingRecord): boolean => headers?.['kind'] === 'sender';

  it('is counted', async () => {
    const { write, metrics } = setup();
    for (const series of [LACKING, PAIR]) await write(body(series));
    expect(await metrics.render()).toContain('tandem_ingest_lacking_label_requests_total{lacks="replica"} 1');
  });

  it('gets a note in the log after its request', async () => {
    const { write, log } = setup();
    expect(await write(body(LACKING))).toMatchObject({ status: 204 });
    expect(log.records.map(isNote)).toEqual([false, true]);
  });

  it('gets no note if the URL supplies the label', async () => {
    const { write, log } = setup();
    expect(await write(body(LACKING), {}, 'replica=a')).toMatchObject({ status: 204 });
    expect(log.records).toEqual([expect.objectContaining({ headers: expect.objectContaining({ replica: 'a' }) })]);
  });

  it('gets a normal response even if the note fails', async () => {
    const { write, log } = setup();
    log.fails = (records) => records.some(isNote);
    expect(await write(body(LACKING))).toMatchObject({ status: 204 });
    expect(log.records.map(isNote)).toEqual([false]);
  });
});

describe('a decompression bomb', () => {
  const repeated = (bytes: readonly number[], times: number): Buffer =>
    Buffer.alloc(bytes.length * times, Buffer.from(bytes));
  const tooMany = 'the request has 2000000 series, more than 100000';

  it.each([
    ['is longer than allowed', undefined, Buffer.alloc(SETTINGS.maxDecodedBytes + 1), 'the limit is 4194304'],
    ['consists of empty series in 1.0', undefined, repeated([0x0a, 0], 2_000_000), tooMany],
    ['consists of empty series in 2.0', V2, repeated([0x2a, 0], 2_000_000), tooMany],
  ])('is refused entirely if it %s', async (_what, type, inflated, problem) => {
    const { write, log } = setup();
    const bomb = compress(inflated);
    expect(bomb.length).toBeLessThan(inflated.length / 20);
    const answer = await write(bomb, type === undefined ? {} : { 'content-type': type });
    expect(answer).toMatchObject({ status: 400, body: expect.stringContaining(problem) });
    expect(log.records).toEqual([]);
  });
});

describe('answering a write request', () => {
  it('answers 204 without a body once the log has the records', async () => {
    const { write, log } = setup();
    expect(await write(body(PAIR))).toEqual({ status: 204, headers: {} });
    expect(log.records).toHaveLength(1);
  });

  it('reports written counts only to 2.0 senders', async () => {
    const { write } = setup();
    const answer = await write(body(PAIR, 'v2'), { 'content-type': V2 });
    expect(answer.headers).toEqual({
      'x-prometheus-remote-write-samples-written': '1',
      'x-prometheus-remote-write-histograms-written': '0',
      'x-prometheus-remote-write-exemplars-written': '0',
    });
  });

  it('exports the newest sample per cluster, even from mixed requests, until an hour of silence', async () => {
    const { write, metrics, pass } = setup();
    const C2 = { cluster: 'c2', replica: 'a' };
    await write(body([{ cluster: 'old', replica: 'a' }]));
    pass(3_600_001);
    await write(body([...PAIR, { ...C2, timestampMs: T0 + 2000 }]));
    await write(body([{ ...C2, timestampMs: T0 + 1000 }]));
    const shown = (await metrics.render()).split('\n').filter((line) => line.startsWith('tandem_ingest_newest_sample'));
    expect(shown.toSorted()).toEqual([
      `tandem_ingest_newest_sample_timestamp_seconds{user="anonymous",cluster="c1"} ${T0 / 1000}`,
      `tandem_ingest_newest_sample_timestamp_seconds{user="anonymous",cluster="c2"} ${T0 / 1000 + 2}`,
    ]);
  });

  it('uses the HA labels of each tenant and applies reloads', async () => {
    const { write, log, reload } = setup();
    const own = body([{ labels: { zone: 'c1', prometheus: 'a' } }]);
    const pairs = (): readonly unknown[] =>
      log.records.map(({ headers }) => [headers?.['cluster'], headers?.['replica']]);
    await write(own, { 'x-scope-orgid': 'team1' });
    const ofTeam1 = { clusterLabel: 'zone', replicaLabel: 'prometheus' };
    reload({ ...SETTINGS, labelsOf: (tenant) => (tenant === 'team1' ? ofTeam1 : LABELS) });
    await write(own, { 'x-scope-orgid': 'team1' });
    await write(own, { 'x-scope-orgid': 'team2' });
    await write(body(PAIR), { 'x-scope-orgid': 'team2' });
    expect(pairs()).toEqual([
      [undefined, undefined],
      ['c1', 'a'],
      [undefined, undefined],
      ['c1', 'a'],
    ]);
  });

  it('answers 429 with Retry-After and appends nothing above the rate limit', async () => {
    const general = { ...SETTINGS.limits.general, samplesPerSecond: 1 };
    const { write, log, reload } = setup();
    reload({ ...SETTINGS, limits: { general, tenants: new Map() } });
    for (let sent = 0; sent < 20; sent++) expect(await write(body(PAIR))).toMatchObject({ status: 204 });
    expect(await write(body(PAIR))).toMatchObject({ status: 429, headers: { 'retry-after': '1' } });
    expect(log.records).toHaveLength(20);
  });

  it('answers 400 with written counts after a partial write', async () => {
    const { write, log } = setup();
    const bytes = body([...PAIR, { cluster: 'c1', replica: 'a', name: 'late', timestampMs: T0 + 700_000 }], 'v2');
    const answer = await write(bytes, { 'content-type': V2 });
    expect(answer).toMatchObject({ status: 400, headers: { 'x-prometheus-remote-write-samples-written': '1' } });
    expect(log.records).toHaveLength(1);
  });

  it.each([
    ['text/plain', 'snappy', 415],
    ['application/x-protobuf;proto=other.Message', 'snappy', 415],
    ['application/x-protobuf', 'gzip', 415],
  ])('answers content type %s with encoding %s: %i', async (type, encoding, status) => {
    const { write, log } = setup();
    const answer = await write(body(PAIR), { 'content-type': type, 'content-encoding': encoding });
    expect(answer.status).toBe(status);
    expect(log.records).toEqual([]);
  });

  it('checks the content type before the body', async () => {
    const { write } = setup();
    expect((await write(Buffer.from('rubbish'), { 'content-type': 'text/plain' })).status).toBe(415);
  });

  it('answers 503 while the partition count is unavailable, then recovers', async () => {
    const { write, log } = setup();
    log.failure = new LogError('unavailable', 'no broker');
    expect((await write(body(PAIR))).status).toBe(503);
    log.failure = undefined;
    expect((await write(body(PAIR))).status).toBe(204);
  });

  it.each(['unavailable', 'full', 'unknown-topic', 'closed'] as const)(
    'answers 503 with Retry-After when the log is %s',
    async (reason) => {
      const { write, log } = setup();
      await write(body(PAIR));
      log.failure = new LogError(reason, 'no');
      const answer = await write(body(PAIR, 'v2'), { 'content-type': V2 });
      expect(answer).toMatchObject({
        status: 503,
        headers: { 'retry-after': '5', 'x-prometheus-remote-write-samples-written': '0' },
      });
    },
  );

  it('marks the records of the first 15 s after a start or a failed append as resumed', async () => {
    const { write, log, pass } = setup();
    const writeAfter = async (...pausesMs: readonly number[]): Promise<void> => {
      for (const ms of pausesMs) {
        pass(ms);
        await write(body(PAIR));
      }
    };
    await writeAfter(60_000, 14_999, 1);
    log.failure = new LogError('unavailable', 'no broker');
    await writeAfter(1000);
    log.failure = undefined;
    await writeAfter(60_000, 15_000);
    expect(log.records.map(({ headers }) => headers?.['resumed'])).toEqual([
      'true',
      'true',
      undefined,
      'true',
      undefined,
    ]);
  });

  it('does not reveal internal errors', async () => {
    const { write, log } = setup();
    log.failure = new Error('password=hunter2');
    const answer = await write(body(PAIR));
    expect(answer.status).toBe(500);
    expect(answer.body).toBe('internal error\n');
  });

  it('takes the tenant from its header', async () => {
    const { write, log } = setup();
    await write(body(PAIR), { 'x-scope-orgid': 'team1' });
    await write(body(PAIR));
    expect(log.records.map(({ headers }) => headers?.['tenant'])).toEqual(['team1', 'anonymous']);
  });

  it('refuses a tenant with invalid characters', async () => {
    const { write } = setup();
    expect((await write(body(PAIR), { 'x-scope-orgid': 'a/b' })).status).toBe(400);
  });

  it('counts appended data, and refusals by reason', async () => {
    const { write, metrics } = setup();
    await write(body(PAIR));
    await write(Buffer.from('rubbish that is not snappy'));
    const text = await metrics.render();
    expect(text).toContain('tandem_ingest_samples_total{protocol="v1"} 1');
    expect(text).toContain('tandem_ingest_records_total{form="untouched"} 1');
    expect(text).toContain('tandem_ingest_refused_requests_total{reason="corrupt-snappy"} 1');
  });
});

describe('the number of tenants', () => {
  it('is limited, excluding configured and expired tenants', async () => {
    const { write, reload, pass } = setup();
    reload({ ...SETTINGS, limits: { ...SETTINGS.limits, maxTenants: 2, namedTenants: new Set(['named']) } });
    const statuses = async (...tenants: string[]): Promise<number[]> => {
      const found = [];
      for (const tenant of tenants) found.push((await write(body(PAIR), { 'x-scope-orgid': tenant })).status);
      return found;
    };
    expect(await statuses('a', 'b', 'c', 'named')).toEqual([204, 204, 503, 204]);
    pass(3_000_000);
    expect(await statuses('a', 'c')).toEqual([204, 503]);
    pass(600_000);
    expect(await statuses('c', 'b', 'a')).toEqual([204, 503, 204]);
  });
});

describe('after a full log has refused a request of replica b', () => {
  const REFUSED = { cluster: 'c1', replica: 'b', timestampMs: T0 - 60_000 };
  const NEWER = { cluster: 'c1', replica: 'a', timestampMs: T0 };

  async function refused(reason: LogError['reason'] = 'full'): Promise<Setup> {
    const door = setup();
    await door.write(body(PAIR));
    door.log.failure = new LogError(reason, 'no');
    for (const spec of [REFUSED, NEWER]) await door.write(body([spec]));
    door.log.failure = undefined;
    return door;
  }

  it.each([
    ['its peer’s newer samples wait', NEWER, 14_999, 503],
    ['they go on if b has stopped retrying', NEWER, 15_000, 204],
    ['samples of the same time do not wait', { ...REFUSED, replica: 'a' }, 0, 204],
    ['its own other queues do not wait', { ...NEWER, replica: 'b' }, 0, 204],
    ['another cluster does not wait', { ...NEWER, cluster: 'c2' }, 0, 204],
  ])('%s', async (_, spec, pauseMs, status) => {
    const { write, pass } = await refused();
    pass(pauseMs);
    expect((await write(body([spec]))).status).toBe(status);
  });

  it('the room goes to b however often its peer asks, and then to the peer', async () => {
    const { write } = await refused();
    const statuses: number[] = [];
    for (const spec of [NEWER, NEWER, REFUSED, NEWER]) statuses.push((await write(body([spec]))).status);
    expect(statuses).toEqual([503, 503, 204, 204]);
  });

  it('another tenant does not wait', async () => {
    const { write } = await refused();
    expect((await write(body([NEWER]), { 'x-scope-orgid': 'other' })).status).toBe(204);
  });

  it('nobody would wait if the log had only been away', async () => {
    const { write } = await refused('unavailable');
    expect((await write(body([NEWER]))).status).toBe(204);
  });
});
