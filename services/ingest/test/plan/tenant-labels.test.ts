import { describe, expect, it } from '@jest/globals';
import { HEADER } from '@tandem/records';
import type { Protocol, TenantLabels } from '@tandem/remote-write';

import { planRequest } from '../../src/plan/plan.ts';
import type { Plan, PlanSettings } from '../../src/plan/records.ts';
import { body, headersIn, LABELS, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const OWN: TenantLabels = { clusterLabel: 'k8s_cluster', replicaLabel: 'prometheus_replica', defaults: LABELS };
const SPREAD: PlanSettings = {
  ...SETTINGS,
  spread: [{ tenant: 't', cluster: 'big', shards: 4 }],
};

interface Request {
  readonly specs: readonly SeriesSpec[];
  readonly protocol: Protocol;
  readonly labels?: TenantLabels;
  readonly settings?: PlanSettings;
}

function planned({ specs, protocol, labels = OWN, settings = SETTINGS }: Request): Plan {
  const request = { protocol, ...SENDER, labels, body: body(specs, protocol), receivedAtMs: T0 };
  const plan = planRequest(request, settings);
  if (!plan.ok) throw new Error(plan.message);
  return plan;
}

const own = (cluster: string, replica: string, name = 'm'): SeriesSpec => {
  return { name, labels: { k8s_cluster: cluster, prometheus_replica: replica } };
};

describe.each(['v1', 'v2'] as const)('a %s request from a tenant with custom HA labels', (protocol) => {
  it('is identified by those labels and appended unchanged', () => {
    const plan = planned({ specs: [own('prod', 'a'), own('prod', 'a', 'n')], protocol });
    expect(headersIn(plan)).toEqual([expect.objectContaining({ pair: { cluster: 'prod', replica: 'a' }, samples: 2 })]);
    expect(plan.untouched).toBe(true);
  });

  it('names the replica label in every paired record, even if split or spread', () => {
    const specs = [own('prod', 'a'), own('big', 'a'), own('big', 'a', 'n'), { name: 'of-none' }];
    const headers = headersIn(planned({ specs, protocol, settings: SPREAD }));
    expect(headers.length).toBeGreaterThan(2);
    for (const { pair, replicaLabel } of headers) {
      expect(replicaLabel).toBe(pair === undefined ? undefined : 'prometheus_replica');
    }
  });

  it('omits that header if the tenant uses the default labels', () => {
    const { records } = planned({ specs: [{ cluster: 'prod', replica: 'a' }], protocol, labels: LABELS });
    expect(records.map(({ headers }) => headers?.[HEADER.replicaLabel])).toEqual([undefined]);
  });

  it('is split by those labels and leaves series with other labels unpaired', () => {
    const specs = [own('prod', 'a'), own('prod', 'b'), { cluster: 'prod', replica: 'a' }];
    const pairs = headersIn(planned({ specs, protocol })).map(({ pair }) => pair);
    expect(pairs).toEqual([{ cluster: 'prod', replica: 'a' }, { cluster: 'prod', replica: 'b' }, undefined]);
  });

  it('is sharded identically for every replica', () => {
    const shardsOf = (replica: string): readonly unknown[] => {
      const specs = Array.from({ length: 40 }, (_, i) => own('big', replica, `m${i}`));
      return headersIn(planned({ specs, protocol, settings: SPREAD })).map(({ shard, samples }) => [shard, samples]);
    };
    expect(shardsOf('a')).toHaveLength(4);
    expect(shardsOf('b')).toEqual(shardsOf('a'));
  });

  it('is unpaired under the default labels', () => {
    const headers = headersIn(planned({ specs: [own('prod', 'a')], protocol, labels: LABELS }));
    expect(headers.map(({ pair }) => pair)).toEqual([undefined]);
  });
});
