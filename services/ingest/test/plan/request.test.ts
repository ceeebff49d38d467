import { describe, expect, it } from '@jest/globals';
import { decode, decompress, type NamedPair, type Protocol } from '@tandem/remote-write';

import { planRequest } from '../../src/plan/plan.ts';
import type { Plan, PlanSettings } from '../../src/plan/records.ts';
import { parseNamedPair } from '../../src/plan/request.ts';
import { body, headersIn, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const SPREAD: PlanSettings = {
  ...SETTINGS,
  spread: [{ tenant: 't', cluster: 'big', shards: 4 }],
};
/** These series use the `cluster` label for another purpose. */
const FOREIGN: readonly SeriesSpec[] = Array.from({ length: 40 }, (_, i) => ({
  name: `m${i}`,
  ...(i % 3 === 0 ? {} : { cluster: `redis-${i}` }),
}));

function planned(specs: readonly SeriesSpec[], named: NamedPair, settings = SETTINGS, protocol: Protocol = 'v1'): Plan {
  const plan = planRequest({ protocol, ...SENDER, named, body: body(specs, protocol), receivedAtMs: T0 }, settings);
  if (!plan.ok) throw new Error(plan.message);
  return plan;
}

/** `shard: series` of each record. */
function shardsIn(plan: Plan, protocol: Protocol): readonly string[] {
  const headers = headersIn(plan);
  return plan.records
    .flatMap(({ value }, i) => {
      const inflated = decompress(value ?? new Uint8Array(), 1 << 24);
      const request = inflated.ok ? decode(protocol, inflated.data) : inflated;
      if (!request.ok) throw new Error('unreadable');
      return request.series.map(
        ({ labels }) => `${headers[i]?.shard}: ${labels.find((l) => l.name === '__name__')?.value}`,
      );
    })
    .toSorted();
}

describe('the query string', () => {
  it.each([
    ['', {}],
    ['cluster=&replica=', {}],
    ['cluster=prod%20eu', { cluster: 'prod eu' }],
    ['replica=a&cluster=prod', { cluster: 'prod', replica: 'a' }],
  ])('"%s" names %j', (query, named) => {
    expect(parseNamedPair(new URLSearchParams(query))).toEqual(named);
  });
});

describe.each(['v1', 'v2'] as const)('a %s request with its sender in the URL', (protocol) => {
  it('belongs to that pair regardless of its labels and is appended unchanged', () => {
    const plan = planned(FOREIGN, { cluster: 'prod', replica: 'a' }, SETTINGS, protocol);
    expect(headersIn(plan)).toEqual([
      expect.objectContaining({ pair: { cluster: 'prod', replica: 'a' }, samples: 40 }),
    ]);
    expect(plan.untouched).toBe(true);
    expect(Buffer.from(plan.records[0]?.key ?? []).toString()).toBe('t/prod');
  });

  it('falls back to labels if only one name is given', () => {
    const labelled = FOREIGN.map((spec) => ({ ...spec, replica: 'b' }));
    const byCluster = headersIn(planned(labelled, { cluster: 'prod' }, SETTINGS, protocol));
    expect(byCluster.map(({ pair }) => pair)).toEqual([{ cluster: 'prod', replica: 'b' }]);
    const byReplica = headersIn(planned([{ cluster: 'c' }, { cluster: 'd' }], { replica: 'a' }, SETTINGS, protocol));
    expect(byReplica.map(({ pair }) => pair)).toEqual([
      { cluster: 'c', replica: 'a' },
      { cluster: 'd', replica: 'a' },
    ]);
  });

  it('is split by replica if only the cluster is given', () => {
    const specs = ['a', 'b', 'a'].map((replica, i) => ({ replica, cluster: `redis-${i}` }));
    const headers = headersIn(planned([...specs, { name: 'free' }], { cluster: 'prod' }, SETTINGS, protocol));
    expect(headers.map(({ pair, samples }) => [pair?.cluster, pair?.replica, samples])).toEqual([
      ['prod', 'a', 2],
      ['prod', 'b', 1],
      [undefined, undefined, 1],
    ]);
  });

  it('is sharded the same whether the replica comes from the URL or a label', () => {
    const named = planned(FOREIGN, { cluster: 'big', replica: 'a' }, SPREAD, protocol);
    const labelled = FOREIGN.map((spec) => ({ ...spec, replica: 'b' }));
    const places = shardsIn(named, protocol);
    expect(new Set(headersIn(named).map(({ shard }) => shard))).toEqual(new Set([0, 1, 2, 3]));
    expect(shardsIn(planned(labelled, { cluster: 'big' }, SPREAD, protocol), protocol)).toEqual(places);
    expect(shardsIn(planned(labelled, { cluster: 'big', replica: 'b' }, SPREAD, protocol), protocol)).toEqual(places);
  });
});
