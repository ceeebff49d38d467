import { describe, expect, test } from '@jest/globals';
import type { Relabeling } from '@tandem/prometheus/relabel';
import { encodeDedupedHeaders, HEADER } from '@tandem/records';
import { compress, decode, encode, inflate } from '@tandem/remote-write';

import type { Body, Prepared } from '../../src/prepare/preparer.ts';
import { createPreparer } from './create-preparer.ts';

const PROTOCOLS = ['v1', 'v2'] as const;
const SERIES = ['a', 'b', 'c'].map((value) => ({
  labels: [{ name: '__name__', value }],
  samples: [{ value: 1, timestampMs: 1 }],
}));

function namesIn({ body, protocol }: Body): unknown {
  const decoded = inflate(body, 1024, (data) => decode(protocol, data));
  return decoded.ok && decoded.value.ok && decoded.value.series.map(({ labels }) => labels[0]?.value);
}

describe.each(PROTOCOLS)('relabeling a %s record', (from) => {
  const value = compress(encode(from, SERIES));
  const headers = encodeDedupedHeaders({
    tenant: 't',
    protocol: from === 'v1' ? '1.0' : '2.0',
    samples: 3,
    span: { minTimestampMs: 1, maxTimestampMs: 1 },
    receivedAtMs: 1,
    sourcePartition: 0,
    sourceOffset: 0,
  });

  function prepare(relabeling: Relabeling, to = from, more = {}): Prepared {
    const prepared = createPreparer({ relabelingOf: () => relabeling }).prepare(
      { value, headers: { ...headers, ...more }, timestampMs: 1 },
      to,
    );
    if (!prepared.ok) throw new Error(prepared.detail);
    return prepared;
  }

  test.each(PROTOCOLS)('sends the remaining series as %s and counts the others', (to) => {
    const prepared = prepare((labels) => (labels[0]?.value === 'b' ? undefined : labels), to);
    expect(prepared).toMatchObject({ bodies: [{ protocol: to, samples: 2 }], dropped: { relabeled: 1 } });
    expect(prepared.bodies.map(namesIn)).toEqual([['a', 'c']]);
  });

  test.each(PROTOCOLS)('sends no %s request if every series is dropped', (to) => {
    expect(prepare(() => undefined, to)).toMatchObject({ bodies: [], dropped: { relabeled: 3 } });
  });

  test('passes on the same bytes if nothing changes', () => {
    expect(prepare((labels) => labels).bodies[0]?.body).toBe(value);
  });

  test('does not relabel a rejected remainder a second time', () => {
    expect(prepare(() => undefined, from, { [HEADER.relabeled]: 'true' }).bodies[0]?.body).toBe(value);
  });
});
