import { expect, test } from '@jest/globals';

import { BacklogCensus } from '../src/backlog-census.ts';
import { pass, Rig, scrape, SOURCE, useFakeClock } from './queue/rig.ts';
import { FAILED } from './queue/store.ts';

useFakeClock();

const MINUTE_MS = 60_000;
const CONFIG = { queue_config: { max_samples_per_send: 1, max_shards: 1 } };
const iso = (seconds: number): string => new Date(seconds * 1000).toISOString();
const lines = (rig: Rig, start: string) => rig.logged.filter(({ message }) => String(message).startsWith(start));

async function reported(rig: Rig): Promise<unknown> {
  return (await rig.metrics.read(['tandem_forward_retention_loss'])).get('tandem_forward_retention_loss');
}

test('samples that expire during an outage are counted exactly, while it lasts and at the gap', async () => {
  const rig = new Rig({ queue_config: { ...CONFIG.queue_config, min_backoff: '1m', max_backoff: '1m' } });
  rig.store.answer = () => FAILED;
  for (let second = 0; second < 40; second++) rig.append(scrape(1 + (second % 7), second * 1000));
  await rig.forwarder.start();
  void rig.start();
  await pass(31 * MINUTE_MS);
  rig.startOffset = 30;
  await pass(25 * MINUTE_MS);
  const whileDown = await reported(rig);
  expect(lines(rig, 'retention is about to')).toEqual([]);
  rig.store.answer = () => undefined;
  await pass(2 * MINUTE_MS);

  const received = new Set(rig.store.samples.map(([, timeMs]) => timeMs / 1000));
  const missing = Array.from({ length: 40 }, (_, second) => second).filter((second) => !received.has(second));
  const samples = missing.reduce((sum, second) => sum + 1 + (second % 7), 0);
  const loss = { accuracy: 'exact', oldest: iso(missing[0] ?? 0), newest: iso(29) };
  expect(whileDown).toEqual([{ labels: { target: 'vm', ...loss }, value: samples }]);
  expect(await reported(rig)).toEqual(whileDown);
  expect(lines(rig, 'retention has begun')).toMatchObject([{ samples, ...loss }]);
  expect(lines(rig, 'retention or damage removed')).toMatchObject([{ samples, ...loss }]);
  const scraped = await rig.metrics.render();
  expect(scraped).toContain(`lost_to_retention_samples_total{target="vm",accuracy="exact"} ${samples}\n`);
  expect(scraped).toContain(`lost_to_retention_records_total{target="vm"} ${missing.length}\n`);
  expect(scraped).not.toContain('tandem_forward_retention_loss');
  await pass(6 * MINUTE_MS);
  expect(await reported(rig)).toEqual([]);
});

test('samples that expired while forward was not running are estimated from those that are left', async () => {
  const rig = new Rig();
  for (let second = 100; second < 140; second++) rig.append(scrape(5, second * 1000));
  rig.startOffset = 30;
  await rig.drain();
  const loss = { samples: 150, accuracy: 'estimate', oldest: iso(100), newest: iso(129) };
  expect(lines(rig, 'retention or damage removed')).toMatchObject([loss]);
  expect(await rig.metrics.render()).toContain('lost_to_retention_samples_total{target="vm",accuracy="estimate"} 150');
});

/** Returns a census of records with three samples each, at every second offset as after Kafka's transaction markers. */
function censusOf(length: number, isWanted = true): BacklogCensus {
  const { headers } = new Rig().append(scrape(3, 1000));
  const records = Array.from({ length }, (_, at) => ({
    offset: 2 * at,
    headers,
    key: null,
    value: null,
    timestampMs: 0,
  }));
  const census = new BacklogCensus(() => isWanted);
  census.add(0, { ...SOURCE, records, nextOffset: 2 * length, end: 2 * length });
  return census;
}

test('offsets without a record do not make a count inexact', () => {
  expect([censusOf(10).count(1, 8), censusOf(10).count(2, 20)]).toMatchObject([
    { samples: 9, isExact: true },
    { samples: 27, isExact: true },
  ]);
});

test('a long backlog is counted in steps, and a count that ends within one is an estimate', () => {
  const count = censusOf(100_000).count(0, 100_010);
  expect(count?.isExact).toBe(false);
  expect(count?.samples).toBeCloseTo(150_015, -1);
});

test('other tenants do not count, and nothing is estimated without a sample to go by', () => {
  expect(censusOf(10, false).count(0, 20)).toMatchObject({ samples: 0, isExact: true });
  expect(censusOf(10, false).count(0, 30)).toBeUndefined();
});
