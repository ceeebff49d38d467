import { describe, expect, it } from '@jest/globals';
import { decode, decompress } from '@tandem/remote-write';

import { forwardSection } from '../src/config/index.ts';
import { Rig, scrape, useFakeClock } from './queue/rig.ts';
import type { Received } from './queue/store.ts';

useFakeClock();

/** Sends the same series for two tenants in turns. The values of time tell them apart. */
async function forward(config: object): Promise<Rig> {
  const rig = new Rig(config);
  rig.store.answer = () => ({ outcome: 'delivered', status: 204 });
  for (const time of [1, 2]) {
    rig.appendFor('shop', scrape(1, time));
    rig.appendFor('bank', scrape(1, 10 + time));
  }
  await rig.drain();
  return rig;
}

function timesByTenant({ store }: Rig): unknown[] {
  return store.requests.map(({ tenant, samples }) => [tenant, samples.map(([, time]) => time)]);
}

function labelsIn({ protocol, body }: Received): string[] {
  const inflated = decompress(body, Infinity);
  const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.map(({ labels }) => labels.map(({ name, value }) => `${name}=${value}`).join());
}

describe('tenants with equal series', () => {
  it.each([{ tenant_header: 'X-Scope-OrgID' }, { url: 'http://127.0.0.1/insert/{tenant}/write' }])(
    'get requests of their own with %j',
    async (config) => {
      const rig = await forward(config);
      expect(timesByTenant(rig)).toEqual([
        ['shop', [1, 2]],
        ['bank', [11, 12]],
      ]);
    },
  );

  it('get a label that the relabeling rules see', async () => {
    const rig = await forward({
      tenant_label: 'team',
      tenant_ids: { bank: '$1' },
      write_relabel_configs: [{ source_labels: ['team'], target_label: 'was' }],
    });
    expect(new Set(rig.store.requests.flatMap(labelsIn))).toEqual(
      new Set(['__name__=m0,team=shop,was=shop', '__name__=m0,team=$1,was=$1']),
    );
  });

  it('can be limited to some, and the others are counted', async () => {
    const rig = await forward({ tenants: ['bank'] });
    expect(timesByTenant(rig)).toEqual([[undefined, [11, 12]]]);
    expect(await rig.metrics.render()).toContain('dropped_samples_total{target="vm",reason="other-tenant"} 2\n');
  });

  it('keep their labels', async () => {
    expect(new Set((await forward({})).store.requests.flatMap(labelsIn))).toEqual(new Set(['__name__=m0']));
  });

  it('share one request unless the target is told of them', async () => {
    expect(timesByTenant(await forward({}))).toEqual([[undefined, [1, 11, 2, 12]]]);
  });

  it('do not share what the target has refused', async () => {
    const rig = new Rig({ tenant_header: 'X-Scope-OrgID', queue_config: { batch_send_deadline: '0s' } });
    rig.store.answer = (request) =>
      request.tenant === 'bank' ? { outcome: 'delivered', status: 204 } : rig.store.write(request);
    for (const time of [1, 2]) {
      for (const tenant of ['shop', 'bank']) rig.appendFor(tenant, [...scrape(3, time), ['bad', time]]);
    }
    await rig.drain();
    const ofBank = rig.store.requests.filter(({ tenant }) => tenant === 'bank');
    expect(ofBank.flatMap(({ samples }) => samples)).toHaveLength(8);
    expect(new Set(rig.rejects.map(({ headers }) => headers['tenant']))).toEqual(new Set(['shop']));
  });
});

describe('the results of the tenants t (the default one), shop and bank', () => {
  const header = { tenant_header: 'X-Scope-OrgID' };

  it.each<[object, string[]]>([
    [{}, ['shop', 'bank']],
    [{ headers: { 'X-Scope-OrgID': 'all' } }, ['shop', 'bank']],
    [{ tenants: ['shop', 'bank'] }, ['shop', 'bank']],
    [{ ...header, tenant_from: { label: 'namespace', default: 'rest' } }, ['shop', 'bank']],
    [{ ...header, tenant_ids: { shop: '1', bank: '1' } }, ['shop', 'bank']],
    [{ ...header, tenant_ids: { shop: 'bank' } }, ['bank']],
    [{ ...header, tenant_ids: { shop: 't' } }, ['shop']],
    [{ ...header, tenant_ids: { shop: '1', bank: '2' } }, []],
    [header, []],
    [{ url: 'http://127.0.0.1/insert/{tenant}/write' }, []],
    [{ tenant_label: 'team' }, []],
    [{ tenants: ['shop'] }, []],
    [{ write_relabel_configs: [{ action: 'labeldrop', regex: 'tandem_tenant' }] }, []],
  ])('with %j get the label tandem_tenant for %j', async (config, expected) => {
    const rig = new Rig(config);
    rig.topic = 'rollups';
    for (const tenant of ['t', 'shop', 'bank']) rig.appendFor(tenant, scrape(1, 1));
    await rig.drain();
    const series = rig.store.requests.flatMap(labelsIn);
    expect(series.flatMap((labels) => /,tandem_tenant=(\w+)/u.exec(labels)?.[1] ?? [])).toEqual(expected);
  });
});

it.each<[object, string]>([
  [{ tenant_header: 'X-Scope-OrgID', headers: { 'x-scope-orgid': 'all' } }, 'tenant_header'],
  [{ url: 'http://{tenant}.localhost/write' }, 'url'],
  [{ tenant_ids: { shop: 1 } }, 'tenant_ids'],
  [{ tenant_label: '__name__' }, 'tenant_label'],
])('refuses %j at %s', (config, key) => {
  const parsed = forwardSection.safeParse({ targets: [{ url: 'http://127.0.0.1/', ...config }] });
  expect(parsed.error?.issues.map(({ path }) => path[2])).toEqual([key]);
});
