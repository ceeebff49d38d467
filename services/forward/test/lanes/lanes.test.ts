import { describe, expect, it, jest } from '@jest/globals';
import type { WriteOutcome } from '@tandem/remote-write/client';

import { decodeLanes } from '../../src/queue/lane-note.ts';
import { pass, samplesOfReject, scrape, useFakeClock } from '../queue/rig.ts';
import { FAILED, refusal } from '../queue/store.ts';
import { TenantRig, THROTTLED } from './tenant-rig.ts';

useFakeClock();

/** Returns a rig in which `a` has been throttled and `b` has flowed for five seconds. */
async function withParkedTenant(): Promise<{ rig: TenantRig; running: Promise<void> }> {
  const rig = new TenantRig();
  rig.failing.set('a', THROTTLED);
  const running = rig.start();
  await rig.flow(['a', 'b'], 5000);
  return { rig, running };
}

describe('a tenant that the target refuses', () => {
  it.each<[string, WriteOutcome]>([
    ['a 429', THROTTLED],
    ['a 401', { ...THROTTLED, reason: 'not-accepted', status: 401 }],
    ['a 500', FAILED],
    ['a 400 to everything', { ...refusal(400), text: 'no route' }],
  ])('with %s does not delay another, and gets everything later', async (_name, outcome) => {
    const rig = new TenantRig();
    rig.failing.set('a', outcome);
    void rig.start();
    await rig.flow(['a', 'b'], 2000);
    expect(rig.missing('b')).toEqual([]);
    await rig.flow(['a', 'b'], 20_000);
    expect([rig.missing('b'), rig.position]).toEqual([[], 0]);
    expect(rig.tenantsLogged('tenant is held')).toEqual(['a']);
    const named = { target: 'vm', kind: 'tenants', tenant: 'a', metric: '', detail: expect.stringMatching(/no|slow/u) };
    expect(await rig.series('tandem_forward_set_aside')).toEqual([{ labels: named, value: 1 }]);
    rig.failing.clear();
    await pass(10_000);
    expect([rig.missing(), rig.repeats, rig.rejects, rig.position]).toEqual([[], [], [], rig.records.length]);
  });

  it.each<[string, WriteOutcome]>([
    ['a timeout', { outcome: 'retry', reason: 'timeout', message: 'no answer' }],
    ['a late 500', FAILED],
  ])('with %s delays another only for that one answer', async (_name, outcome) => {
    const rig = new TenantRig();
    void rig.start();
    await rig.flow(['a', 'b'], 1000);
    rig.failing.set('a', outcome);
    rig.store.delayMs = ({ tenant }) => (rig.failing.has(tenant ?? '') ? 15_000 : 0);
    await rig.flow(['a', 'b'], 17_000);
    expect([rig.missing('b'), rig.tenantsLogged('tenant is held')]).toEqual([[], ['a']]);
    rig.failing.clear();
    await pass(40_000);
    expect([rig.missing(), rig.rejects]).toEqual([[], []]);
  });

  it('is parked if a rate limit lets only some of its requests through', async () => {
    const rig = new TenantRig({ queue_config: { max_samples_per_send: 4, max_shards: 1 } });
    let allowedAtMs = 0;
    rig.store.answer = ({ tenant, atMs }) => {
      if (tenant === 'a' && atMs < allowedAtMs) return THROTTLED;
      if (tenant === 'a') allowedAtMs = atMs + 400;
      return undefined;
    };
    void rig.start();
    await rig.flow(['a', 'a', 'a', 'a', 'b'], 10_000);
    expect(rig.missing('a')).not.toEqual([]);
    expect(rig.missing('b')).toEqual([]);
  });

  it.each([
    ['a short 429', THROTTLED, 500],
    ['an outage of the target', FAILED, 20_000],
  ])('is not parked for %s', async (_name, outcome, durationMs) => {
    const rig = new TenantRig();
    void rig.start();
    await rig.flow(['a', 'b'], 1000);
    rig.failing.set('a', outcome).set('b', outcome);
    await rig.flow(['a', 'b'], durationMs);
    rig.failing.clear();
    await rig.flow(['a', 'b'], 8000);
    expect([rig.tenantsLogged('tenant'), rig.missing(), rig.progress]).toEqual([[], [], undefined]);
  });

  it('is not parked if the target is down from the start, and is once another gets through', async () => {
    const rig = new TenantRig();
    rig.failing.set('a', FAILED).set('b', FAILED);
    void rig.start();
    await rig.flow(['a'], 500);
    await rig.flow(['a', 'b'], 20_000);
    expect(rig.tenantsLogged('tenant is held')).toEqual([]);
    rig.failing.delete('b');
    await pass(6000);
    expect([rig.tenantsLogged('tenant is held'), rig.missing('b')]).toEqual([['a'], []]);
  });

  it('is not asked again before its Retry-After', async () => {
    const rig = new TenantRig();
    rig.failing.set('a', { ...THROTTLED, retryAfterMs: 20_000 });
    void rig.start();
    await rig.flow(['a', 'b'], 19_000);
    expect(rig.missing('b')).toEqual([]);
    expect(rig.store.requests.filter(({ tenant }) => tenant === 'a')).toHaveLength(1);
    expect(await rig.gauge('tandem_forward_failure')).toBe(1);
    rig.failing.clear();
    await pass(3000);
    expect([rig.missing(), await rig.gauge('tandem_forward_failure')]).toEqual([[], undefined]);
  });

  it('waits no longer than its Retry-After if the clock is set back', async () => {
    const rig = new TenantRig();
    rig.failing.set('a', { ...THROTTLED, retryAfterMs: 20_000 });
    void rig.start();
    await rig.flow(['a', 'b'], 500);
    jest.setSystemTime(Date.now() - 86_400_000);
    await rig.flow(['a', 'b'], 18_500);
    expect([rig.missing('b'), rig.tenantsLogged('tenant is held')]).toEqual([[], ['a']]);
    rig.failing.clear();
    await pass(3000);
    expect(rig.missing()).toEqual([]);
  });

  it('does not cut short the Retry-After of the whole target', async () => {
    const rig = new TenantRig();
    rig.failing
      .set('a', THROTTLED)
      .set('b', { ...THROTTLED, reason: 'server-error', status: 503, retryAfterMs: 20_000 });
    void rig.start();
    await rig.flow(['a', 'b'], 19_000);
    expect(rig.tenantsLogged('tenant is held')).toEqual(['a']);
    expect(rig.store.requests.filter(({ tenant }) => tenant === 'b')).toHaveLength(1);
  });

  it('sets the lag of its partition, and keeps the outage open', async () => {
    const { rig } = await withParkedTenant();
    expect(await rig.gauge('tandem_forward_lag_seconds')).toBe(5);
    expect(await rig.gauge('tandem_forward_lag_records')).toBeGreaterThanOrEqual(rig.records.length - 2);
    expect(rig.tenantsLogged('store is not accepting').at(-1)).toBe('a');
    expect(rig.tenantsLogged('store is accepting')).toEqual([]);
    rig.failing.clear();
    await pass(6000);
    expect(await rig.gauge('tandem_forward_lag_seconds')).toBe(0);
    expect(rig.tenantsLogged('store is accepting')).toHaveLength(1);
  });

  it('loses only its own samples to retention', async () => {
    const { rig, running } = await withParkedTenant();
    rig.crash();
    await running;
    rig.startOffset = 10;
    rig.failing.clear();
    void rig.start();
    await pass(1000);
    const losses = rig.logged.filter(({ message }) => String(message).startsWith('retention or damage removed'));
    expect(losses).toMatchObject([{ tenant: 'a', from: 0, to: 10, samples: rig.missing().length }]);
  });

  it('does not delay another however many there are, and they lose nothing over a crash', async () => {
    const rig = new TenantRig();
    // Their names are too long for one commit.
    const tenants = Array.from({ length: 40 }, (_, index) => `t${index}`.padEnd(150, 'x'));
    for (const tenant of tenants) rig.failing.set(tenant, THROTTLED);
    const running = rig.start();
    await rig.flow([...tenants, 'b'], 4000, 2000);
    expect([rig.missing('b'), decodeLanes(rig).isUnnamed]).toEqual([[], expect.any(Function)]);
    rig.crash();
    await running;
    void rig.start();
    // Any one of them gets its turn while the others are still refused.
    rig.failing.delete(String(tenants[30]));
    await rig.flow(['b'], 16_000, 2000);
    expect([rig.missing('b'), rig.missing('t30x')]).toEqual([[], []]);
    rig.failing.clear();
    await rig.flow(['b'], 20_000, 2000);
    expect([rig.missing(), rig.repeats, rig.rejects, rig.progress]).toEqual([[], [], [], undefined]);
  });
});

it.each(['0s', '10m'])('lets others pass the backlog of a tenant (max_lead: %s)', async (max_lead) => {
  const rig = new TenantRig({ max_lead, queue_config: { max_samples_per_send: 2, max_shards: 1 } });
  rig.store.delayMs = () => 200;
  void rig.start();
  await rig.flow(['b'], 500);
  await rig.flow(
    Array.from({ length: 50 }, () => 'a'),
    1,
    1,
  );
  await rig.flow(['b'], 3000, 3000);
  expect(rig.missing('b')).toEqual([]);
  await rig.flow(['a', 'b'], 20_000, 5000);
  expect([rig.missing(), rig.repeats, rig.progress]).toEqual([[], [], undefined]);
});

describe('the lanes of a partition', () => {
  it('resume after a crash without repeating anything', async () => {
    const { rig, running } = await withParkedTenant();
    rig.crash();
    await running;
    void rig.start();
    await rig.flow(['a', 'b'], 500);
    expect([rig.missing('b'), rig.tenantsLogged('tenant is still held')]).toEqual([[], ['a']]);
    rig.failing.clear();
    await pass(6000);
    expect([rig.missing(), rig.repeats]).toEqual([[], []]);
  });

  it('end with a stop', async () => {
    const { rig, running } = await withParkedTenant();
    await rig.forwarder.stop();
    await running;
    expect(await rig.gauge('tandem_forward_lag_seconds')).toBeUndefined();
  });

  it('all end if a commit fails', async () => {
    const { rig, running } = await withParkedTenant();
    rig.beforeCommit = () => Promise.reject(new Error('the log is full'));
    await Promise.all([expect(running).rejects.toThrow('the log is full'), rig.flow(['b'], 1000)]);
  });

  it('commit the rejects of one while another is held', async () => {
    const { rig } = await withParkedTenant();
    rig.appendFor('b', scrape(1, 1, 'bad'));
    await pass(1000);
    expect([rig.rejects.flatMap(samplesOfReject), rig.position]).toEqual([scrape(1, 1, 'bad'), 0]);
  });

  it('only repeat if their note is read by a forwarder without lanes', async () => {
    const { rig } = await withParkedTenant();
    const next = rig.restart();
    await next.drain();
    expect(next.store.samples).toEqual(rig.written);
  });

  it.each([
    ['pauses between its writes', 0, 500],
    ['writes faster than the target answers', 300, 50],
  ])('become one again when a tenant that %s has recovered', async (_name, delayMs, everyMs) => {
    const { rig } = await withParkedTenant();
    rig.store.delayMs = () => delayMs;
    rig.failing.clear();
    await rig.flow(['a', 'b'], 7000, everyMs);
    expect(rig.tenantsLogged('tenant has caught up')).toEqual([]);
    await rig.flow(['a', 'b'], 8000, everyMs);
    expect(rig.tenantsLogged('tenant has caught up')).toEqual(['a']);
    await pass(2000);
    expect([rig.missing(), rig.repeats, rig.position, rig.progress]).toEqual([[], [], rig.records.length, undefined]);
  });

  it('stay apart after a crash until the backlog of a tenant that has fallen silent is delivered', async () => {
    const rig = new TenantRig({ queue_config: { max_samples_per_send: 2, max_shards: 1 } });
    rig.failing.set('a', THROTTLED);
    const running = rig.start();
    await rig.flow(['a', 'b'], 20_000);
    await rig.flow(['b'], 2000);
    rig.crash();
    await running;
    rig.failing.clear();
    rig.store.delayMs = () => 500;
    void rig.start();
    await pass(25_000);
    expect([rig.missing(), rig.tenantsLogged('tenant has caught up')]).toEqual([[], ['a']]);
  });

  it('remember over a crash that a tenant rejoined ahead of the main lane', async () => {
    const { rig, running } = await withParkedTenant();
    rig.failing.clear();
    rig.failing.set('b', { outcome: 'retry', reason: 'network', message: 'reset' });
    await rig.flow(['a', 'b'], 20_000);
    expect(rig.tenantsLogged('tenant has caught up')).toEqual(['a']);
    rig.crash();
    await running;
    rig.failing.clear();
    void rig.start();
    await pass(3000);
    expect([rig.missing(), rig.repeats, rig.progress]).toEqual([[], [], undefined]);
  });
});
