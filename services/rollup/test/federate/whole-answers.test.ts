import { gunzipSync } from 'node:zlib';

import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { readStreamAggregation } from '@tandem/aggregates/stream';
import { CARRIED_KIND, FEDERATED_KIND, HEADER } from '@tandem/records';
import type { SeriesInput } from '@tandem/remote-write';
import { MemoryBudget } from '@tandem/runtime/memory';
import { until } from '@tandem/testing';

import type { FederationSettings } from '../../src/settings.ts';
import { Federated, seriesOf, textOf } from './federated.ts';

const NOW_MS = 1_700_000_000_000;
const MINUTE = 60_000;

const instances: Federated[] = [];
afterEach(() => Promise.all(instances.splice(0).map((instance) => instance.stop())));

function started(settings?: Partial<FederationSettings>, budget?: MemoryBudget): Promise<Federated> {
  const instance = new Federated(NOW_MS, settings, [], budget);
  instances.push(instance);
  return instance.start();
}

function many(metric: string, count: number, timeMs = NOW_MS): readonly SeriesInput[] {
  return Array.from({ length: count }, (_, id) => seriesOf({ __name__: metric, id: `${id}` }, [[timeMs, 1]]));
}

describe.each([
  ['the limit on series', 500, Infinity],
  ['the memory budget', Infinity, 400_000],
])('at %s', (_name, maxSeries, budgetBytes) => {
  test('a selector that grows fails, the others go on, and it returns when it fits', async () => {
    const budget = new MemoryBudget(budgetBytes);
    const instance = await started({ maxSeries }, budget);
    await instance.write([...many('up', 50), ...many('orders', 50)]);
    await instance.write(many('orders', 50), { tenant: 'quiet' });
    expect(await instance.lines('up', 'orders')).toHaveLength(100);
    expect(await instance.linesOf('quiet', ['orders'])).toHaveLength(50);

    await instance.write(many('orders', 2000));
    await expect(instance.lines('up', 'orders')).rejects.toThrow('503: the series of orders do not fit');
    expect(await instance.lines('up')).toHaveLength(50);
    expect(await instance.linesOf('quiet', ['orders'])).toHaveLength(50);
    expect(budget.usedBytes).toBeLessThan(100_000);
    expect(await instance.metrics.render()).toContain('tandem_rollup_federated_refused_selectors_total 1\n');

    instance.nowMs += 3 * MINUTE;
    await expect(instance.lines('orders')).rejects.toThrow('do not fit');
    instance.nowMs += 3 * MINUTE;
    await instance.write(many('orders', 60, instance.nowMs));
    expect(await instance.lines('orders')).toHaveLength(60);
    await instance.stop();
    expect(budget.usedBytes).toBe(0);
  });

  test('a new selector does not push out a larger one that is established', async () => {
    const instance = await started({ maxSeries }, new MemoryBudget(budgetBytes));
    await instance.write([...many('established', 450), ...many('newer', 440)].map(withOwnLabel));
    expect(await instance.lines('established')).toHaveLength(450);
    await expect(instance.lines('newer')).rejects.toThrow('do not fit');
    expect(await instance.lines('established')).toHaveLength(450);
  });

  test('a tenant that has filled the room gives way to a small one', async () => {
    const instance = await started({ maxSeries }, new MemoryBudget(budgetBytes));
    await instance.write(many('up', 450).map(withOwnLabel), { tenant: 'loud' });
    await instance.write(many('load', 250).map(withOwnLabel));
    expect(await instance.linesOf('loud', ['up'])).toHaveLength(450);
    expect(await instance.lines('load')).toHaveLength(250);
    await expect(instance.linesOf('loud', ['up'])).rejects.toThrow('do not fit');
  });
});

/** Gives a series an id that no other metric has, so that each takes the same memory. */
function withOwnLabel({ labels, samples }: SeriesInput): SeriesInput {
  const value = labels.map((label) => label.value).join('-');
  return { labels: [...labels.slice(0, 1), { name: 'id', value }], samples };
}

test('an answer that is too large for the memory is an error, unless it is compressed', async () => {
  const instance = await started({}, new MemoryBudget(2_000_000));
  const long = 'x'.repeat(250);
  const series = many('up', 3000).map(({ labels, samples }) => ({
    labels: [...labels, { name: 'long', value: long }],
    samples,
  }));
  await instance.write(series);
  await expect(instance.lines('up')).rejects.toThrow('503: the answer does not fit');
  const { headers, body = '' } = await instance.ask('match[]=up', { headers: { 'accept-encoding': 'gzip' } });
  expect(headers).toMatchObject({ 'content-encoding': 'gzip' });
  expect(textOf(gunzipSync(body)).match(/^up\{/gmu)).toHaveLength(3000);
});

test('a log that has removed a part of the lookback fails new selectors until that has passed', async () => {
  const instance = await started();
  await instance.write([...many('up', 1), ...many('slow', 1)]);
  expect(await instance.lines('up')).toHaveLength(1);
  instance.nowMs += MINUTE;
  await instance.write(many('other', 1, instance.nowMs));
  expect(await instance.lines('up')).toHaveLength(1);
  instance.storage.trim('deduped', 0, 1);
  await expect(instance.lines('slow')).rejects.toThrow('could lack series for another 300 s');
  expect(await instance.lines('up')).toHaveLength(1);
  instance.nowMs += 5 * MINUTE;
  expect(await instance.lines('slow')).toEqual([]);
});

test('while the log does not answer, a scrape fails instead of serving old samples', async () => {
  const instance = await started({ warm: ['up'], timeoutMs: 100 });
  await until(() => instance.federation.readiness() === undefined, { what: 'the warm selector' });
  jest.spyOn(instance.log, 'bounds').mockReturnValue(new Promise(() => undefined));
  await expect(instance.lines('up')).rejects.toThrow('503: no answer within 100 ms');
});

test('a warm selector has its series before any scrape, also after a reload', async () => {
  const instance = await started({ warm: ['up'] });
  await instance.write([...many('up', 2), ...many('load', 3)], { tenant: 'team' });
  const holds = (count: number): Promise<unknown> =>
    until(async () => (await instance.metrics.render()).includes(`tandem_rollup_federated_series ${count}\n`), {
      what: `${count} series`,
    });
  await holds(2);
  instance.federation.keepWarm(['up', 'load']);
  await holds(5);
  const offsetAt = jest.spyOn(instance.log, 'offsetAt');
  expect(await instance.linesOf('team', ['up'])).toHaveLength(2);
  expect(offsetAt).not.toHaveBeenCalled();
});

test('nothing is read before the first scrape', async () => {
  const instance = new Federated(NOW_MS);
  instances.push(instance);
  const partitions = jest.spyOn(instance.log, 'partitions');
  await instance.start();
  expect(instance.federation.readiness()).toBeUndefined();
  expect(partitions).not.toHaveBeenCalled();
});

test.each([
  ['samples that were carried to another partition are served', 'deduped', { [HEADER.kind]: CARRIED_KIND }, 1],
  ['results that a sender has too are not', 'rollups', { [HEADER.kind]: FEDERATED_KIND, [HEADER.withheld]: 'true' }, 0],
  ['provisional results are not', 'rollups', { [HEADER.kind]: 'provisional' }, 0],
] as const)('%s', async (_name, topic, headers, served) => {
  const instance = await started();
  await instance.write(many('up', 1), { topic, headers });
  expect(await instance.lines('up')).toHaveLength(served);
});

test('the output of a stream aggregation that keeps its names stands in place of the input', async () => {
  const entry = '- { match: load, interval: 1m, outputs: [max], keep_metric_names: true }';
  const options = { file: 'a.yml', queryOffsetMs: 0, maxWindowMs: 60 * MINUTE, isInputForwarded: false, env: {} };
  const read = readStreamAggregation(entry, options);
  const instance = new Federated(NOW_MS, {}, read.ok ? read.aggregations.flatMap(({ group }) => group ?? []) : []);
  instances.push(instance);
  await instance.write(many('load', 1, NOW_MS - MINUTE), { topic: 'rollups' });
  await instance.write([...many('load', 2), ...many('up', 1)]);
  expect(await instance.lines('load', 'up')).toEqual([
    `load{id="0",instance=""} 1 ${NOW_MS - MINUTE}`,
    `up{id="0",instance=""} 1 ${NOW_MS}`,
  ]);
});
