import { describe, expect, it } from '@jest/globals';
import type { LogRecord } from '@tandem/log';
import { HEADER, type Reject } from '@tandem/records';
import { compress, encodeFamilies, type Protocol } from '@tandem/remote-write';

import { forwardSection } from '../../src/config/index.ts';
import { rejectedRecord } from '../../src/replay/rejects.ts';
import { THROTTLED } from '../lanes/tenant-rig.ts';
import { pass, Rig, samplesOfReject, SOURCE, useFakeClock, V2 } from '../queue/rig.ts';
import { refusal } from '../queue/store.ts';
import { appendSeries, DROP_NAMESPACE, routed, storeOf } from './routing-rig.ts';

useFakeClock();

async function forward(config: object, series: readonly string[], protocol?: Protocol) {
  const rig = new Rig(config);
  const stored = storeOf(rig);
  appendSeries(rig, series, protocol);
  await rig.drain();
  return { rig, stored: stored.sort() };
}

/** Sends a reject as `tandem rejects retry` does, and returns what the store gets. */
async function retry(reject: Reject | undefined, config: object, source?: LogRecord): Promise<string[]> {
  const log = {
    partitions: () => Promise.resolve(1),
    bounds: () => Promise.resolve({ start: 0, end: 1 }),
    async *read() {
      yield await Promise.resolve({ ...SOURCE, records: source === undefined ? [] : [source], nextOffset: 1, end: 1 });
    },
  };
  const record = reject && (await rejectedRecord(log as unknown as Parameters<typeof rejectedRecord>[0], reject));
  if (record === undefined) throw new Error('there is nothing to retry');
  const rig = new Rig(config);
  const stored = storeOf(rig);
  await Promise.all([rig.forwarder.deliverRecord(record, SOURCE), pass(10_000)]);
  return stored.sort();
}

describe('a series', () => {
  const SERIES = ['a@shop', 'b@bank', 'c@cart', 'd'];

  it.each<[Protocol, object]>([
    ['v1', {}],
    ['v1', V2],
    ['v2', {}],
    ['v2', V2],
  ])('in %s goes to the tenant that its label names, with %j', async (protocol, config) => {
    const { stored } = await forward(routed({}, config), SERIES, protocol);
    expect(stored).toEqual(['bank/b 0', 'cart/c 0', 'shop/a 0', 't/d 0']);
  });

  it.each<[object, string[]]>([
    [{ map: { cart: 'shop' }, default: 'rest' }, ['bank/b 0', 'rest/d 0', 'shop/a 0', 'shop/c 0']],
    [{ map: { cart: '7' }, default: 'rest', only_mapped: true }, ['7/c 0', 'rest/a 0', 'rest/b 0', 'rest/d 0']],
  ])('follows %j', async (tenantFrom, expected) => {
    expect((await forward(routed(tenantFrom), SERIES)).stored).toEqual(expected);
  });

  it('keeps its tenant if the relabeling drops the label', async () => {
    const config = routed({}, { ...DROP_NAMESPACE, tenant_header: undefined, url: 'http://127.0.0.1/{tenant}' });
    expect((await forward(config, ['up@shop', 'up@bank'])).stored).toEqual(['bank/up 0', 'shop/up 0']);
  });

  it('keeps its tenant when the target falls back to 1.0', async () => {
    const rig = new Rig(routed({}, { ...DROP_NAMESPACE, ...V2 }));
    const stored = storeOf(rig, ({ protocol }) => (protocol === 'v2' ? refusal(415) : undefined));
    appendSeries(rig, ['up@shop', 'up@bank'], 'v2');
    await rig.drain();
    expect(stored.sort()).toEqual(['bank/up 0', 'shop/up 0']);
  });

  it('is left out if the target does not get the tenant that wrote it', async () => {
    const { rig, stored } = await forward(routed({}, { tenants: ['shop'] }), SERIES);
    expect(stored).toEqual([]);
    expect(await rig.metrics.render()).toContain('reason="other-tenant"} 4\n');
  });
});

it('sends the metadata of 1.0 to the default tenant alone', async () => {
  const rig = new Rig(routed({ default: 'rest' }));
  appendSeries(rig, ['a@shop']);
  const value = compress(encodeFamilies([{ name: 'a', type: 1, help: 'Help.', unit: '' }]));
  rig.append([], 'v1', { value, headers: { ...rig.records[0]?.headers, [HEADER.samples]: '0' } });
  await rig.drain();
  expect(rig.store.requests.map(({ tenant, samples }) => `${tenant} ${samples.length}`)).toEqual(['shop 1', 'rest 0']);
});

describe('a value that is no tenant', () => {
  it.each(['a|b', '..', 'a/b', 'a\r\nb', 'a b', 'é', 'x'.repeat(151)])('is not sent, but kept: %j', async (value) => {
    const { rig, stored } = await forward(routed(), [`a@${value}`, 'b@shop']);
    expect(stored).toEqual(['shop/b 0']);
    const detail = expect.stringContaining(`the label namespace is ${JSON.stringify(value).replace('é', '\\u00e9')}`);
    expect(rig.rejects).toMatchObject([{ reason: 'invalid-tenant', detail }]);
    expect(await rig.metrics.render()).toContain('reason="invalid-tenant"} 1\n');
    expect(await retry(rig.rejects[0], routed({ map: { [value]: 'bank' } }))).toEqual(['bank/a 0']);
  });

  it('is no trouble if the relabeling drops its series, which take no place either', async () => {
    const write_relabel_configs = [{ action: 'drop', source_labels: ['__name__'], regex: 'junk' }];
    const config = routed({ max_tenants: 1 }, { write_relabel_configs });
    const { rig, stored } = await forward(config, ['junk@a b', 'junk@test', 'up@shop']);
    expect([stored, rig.rejects]).toEqual([['shop/up 0'], []]);
    expect(await rig.metrics.render()).toContain('reason="relabeled"} 2\n');
  });
});

it('keeps a damaged record from all tenants', async () => {
  const rig = new Rig(routed());
  rig.append([['a', 1]], 'v1', { value: compress(Uint8Array.of(0x0a, 0x7f, 1)) });
  await rig.drain();
  expect([rig.store.requests, rig.rejects.map(({ reason }) => reason)]).toEqual([[], ['unreadable']]);
});

describe('max_tenants', () => {
  it.each<Protocol>(['v1', 'v2'])('keeps further tenants in one reject of %s, but no named one', async (protocol) => {
    const config = routed({ max_tenants: 1, map: { cart: 'shop' }, default: 'rest' });
    const { rig, stored } = await forward(config, ['a@one', 'b@two', 'c@three', 'd@cart', 'e'], protocol);
    expect(stored).toEqual(['one/a 0', 'rest/e 0', 'shop/d 0']);
    expect(rig.rejects).toMatchObject([{ reason: 'tenant-limit', detail: expect.stringContaining('"two"') }]);
    rig.forwarder.collect();
    expect(await rig.metrics.render()).toContain('reason="tenant-limit"} 2\n');
    expect(await rig.metrics.render()).toContain('tandem_forward_label_tenants{target="vm"} 1\n');
    expect(await retry(rig.rejects[0], routed())).toEqual(['three/c 0', 'two/b 0']);
  });

  it('gives the place of a silent tenant to a new one, but not that of an active one', async () => {
    const rig = new Rig(routed({ max_tenants: 2 }));
    const stored = storeOf(rig);
    for (const series of [['a@old', 'a@busy'], ['a@busy'], ['a@new', 'a@late', 'a@busy']]) {
      appendSeries(rig, series);
      await rig.drain();
      await pass(90 * 60_000);
    }
    expect(stored.filter((sample) => sample.endsWith(' 2')).sort()).toEqual(['busy/a 2', 'new/a 2']);
  });
});

describe('what one tenant refuses', () => {
  it('is retried to that tenant, although the label is gone', async () => {
    const config = routed({}, DROP_NAMESPACE);
    const rig = new Rig(config);
    storeOf(rig, (request) => (request.tenant === 'shop' ? rig.store.write(request) : undefined));
    appendSeries(rig, ['bad@shop', 'up@shop', 'bad@bank']);
    await rig.drain();
    expect(rig.rejects).toMatchObject([{ reason: 'refused', detail: expect.stringContaining('(tenant shop)') }]);
    expect(rig.rejects.flatMap(samplesOfReject)).toEqual([['bad', 0]]);
    expect(await retry(rig.rejects[0], config)).toEqual(['shop/bad 0']);
  });

  it('is all that a retry takes from the whole record, unless the routing has changed', async () => {
    const rig = new Rig(routed({}, V2));
    storeOf(rig, (request) => (request.tenant === 'shop' ? rig.store.write(request) : undefined));
    appendSeries(rig, ['bad@shop', 'up@shop', 'up@bank']);
    await rig.drain();
    const [reference] = rig.rejects.map((reject) => ({ ...reject, value: null, valueOmitted: true }));
    expect(await retry(reference, routed(), rig.records[0])).toEqual(['shop/bad 0', 'shop/up 0']);
    const renamed = routed({ map: { shop: 'mall' } });
    expect(await retry(reference, renamed, rig.records[0])).toEqual(['bank/up 0', 'mall/bad 0', 'mall/up 0']);
  });
});

describe('a tenant that is throttled', () => {
  const TIMES = Array.from({ length: 10 }, (_, time) => time);
  const all = (tenant: string): string[] => TIMES.map((time) => `${tenant}/up ${time}`);

  async function holdShop(): Promise<{ rig: Rig; stored: string[] }> {
    const rig = new Rig(routed({}, DROP_NAMESPACE));
    const stored = storeOf(rig, ({ tenant }) => (tenant === 'shop' ? THROTTLED : undefined));
    void rig.start();
    for (const _ of TIMES) {
      appendSeries(rig, ['up@shop', 'up@bank']);
      await pass(3000);
    }
    await pass(10_000);
    return { rig, stored };
  }

  async function resume(rig: Rig, config: object): Promise<string[]> {
    const next = rig.restart(config);
    const stored = storeOf(next);
    void next.start();
    await pass(30_000);
    next.crash();
    return stored;
  }

  it('does not hold up those in the same records, and alone gets its samples after a crash', async () => {
    const { rig, stored } = await holdShop();
    expect(stored).toEqual(all('bank'));
    expect(await resume(rig, routed({ max_tenants: 5 }, DROP_NAMESPACE))).toEqual(all('shop'));
  });

  it('loses nothing if the map then gives its series to another', async () => {
    const { rig } = await holdShop();
    const stored = await resume(rig, routed({ map: { shop: 'mall' } }, DROP_NAMESPACE));
    expect(stored.filter((sample) => sample.startsWith('mall'))).toEqual(all('mall'));
  });

  it('loses nothing if tenant_from is then removed', async () => {
    const { rig } = await holdShop();
    expect(await resume(rig, { tenant_header: 'X-Scope-OrgID' })).toHaveLength(2 * TIMES.length);
  });

  it('has only its own samples counted when retention removes records', async () => {
    const { rig } = await holdShop();
    rig.crash();
    const next = rig.restart(routed({}, DROP_NAMESPACE));
    next.startOffset = 4;
    void next.start();
    await pass(10_000);
    next.crash();
    expect(await next.metrics.render()).toContain('retention_samples_total{target="vm",accuracy="estimate"} 4\n');
  });
});

it.each<[object, string]>([
  [{ tenant_from: { label: 'namespace' } }, 'tenant_from'],
  [routed({ map: { shop: 'a|b' } }), 'tenant_from.map.shop'],
  [routed({ default: '..' }), 'tenant_from.default'],
  [routed({}, { aggregate: [{ match: ['up'], without: ['pod', 'namespace'] }] }), 'aggregate.0.without'],
])('refuses %j at %s', (config, key) => {
  const parsed = forwardSection.safeParse({ targets: [{ url: 'http://127.0.0.1/', ...config }] });
  expect(parsed.error?.issues.map(({ path }) => path.slice(2).join('.'))).toEqual([key]);
});
