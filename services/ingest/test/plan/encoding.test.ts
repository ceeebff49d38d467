import { describe, expect, it } from '@jest/globals';
import {
  compressAs,
  decompress,
  type Encoding,
  encodingOf,
  inflate,
  type Protocol,
  rewrite,
  rewriteBlock,
} from '@tandem/remote-write';

import { planRequest } from '../../src/plan/plan.ts';
import { body, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const scrape = (more: (index: number) => SeriesSpec): SeriesSpec[] =>
  Array.from({ length: 400 }, (_, i) => ({ name: `m${i}`, value: i, cluster: 'c', replica: 'a', ...more(i) }));

function bytesIn(value: Uint8Array | null): Buffer {
  const decoded = decompress(value ?? new Uint8Array(), Infinity);
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return Buffer.from(decoded.data);
}

function withoutReplica(data: Uint8Array): Buffer {
  const rewritten = rewrite('v1', data, { replicaLabel: '__replica__' });
  if (!rewritten.ok) throw new Error(rewritten.problem.message);
  return Buffer.from(rewritten.body);
}

function plan(bytes: Uint8Array, encoding: Encoding, protocol: Protocol = 'v1'): ReturnType<typeof planRequest> {
  return planRequest({ ...SENDER, protocol, body: bytes, receivedAtMs: T0, encoding }, SETTINGS);
}

describe.each(['v1', 'v2'] as const)('compact records of %s', (protocol) => {
  it.each<[string, (index: number) => SeriesSpec]>([
    ['one replica', () => ({})],
    ['two replicas', (i) => ({ replica: `r${i % 2}` })],
    ['samples from the future', (i) => ({ timestampMs: i % 9 === 0 ? T0 + 1e9 : T0 })],
    ['invalid series', (i) => (i % 9 === 0 ? { name: '' } : {})],
  ])('hold the same series as snappy ones, and say so, for a request with %s', (_, more) => {
    const [snappy = [], compact = []] = (['snappy', 'compact'] as const).map((encoding) => {
      const planned = plan(body(scrape(more), protocol), encoding, protocol);
      return planned.ok ? planned.records : [];
    });
    expect(new Set(compact.map(({ value }) => value && encodingOf(value)))).toEqual(new Set(['compact']));
    expect(compact.map((record) => ({ ...record, value: bytesIn(record.value) }))).toEqual(
      snappy.map(({ value, headers = {}, ...place }) => ({
        ...place,
        value: protocol === 'v1' ? withoutReplica(bytesIn(value)) : bytesIn(value),
        headers: { ...headers, protocol: `${headers['protocol']}+compact` },
      })),
    );
  });
});

describe('with the compact encoding', () => {
  it('a request that is smaller as it came keeps its bytes', () => {
    const small = body([{ cluster: 'c', replica: 'a' }]);
    expect(plan(small, 'compact')).toMatchObject({ records: [{ value: small, headers: { protocol: '1.0' } }] });
  });

  it('dedup can pass a request on without compressing it again', () => {
    const planned = plan(body(scrape(() => ({}))), 'compact');
    const value = (planned.ok ? planned.records[0]?.value : undefined) ?? new Uint8Array();
    const passed = inflate(value, Infinity, (data) => rewriteBlock('v1', value, data, { replicaLabel: '__replica__' }));
    expect(passed.ok && passed.value.ok && passed.value.block).toBe(value);
  });

  it('a sender still has to use snappy', () => {
    const compact = compressAs('compact', bytesIn(body(scrape(() => ({})))));
    expect(plan(compact, 'compact')).toMatchObject({ status: 400, reason: 'corrupt-snappy' });
  });
});
