import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { partitionOf } from '@tandem/log';
import { clusterKey } from '@tandem/records';
import { ScriptedServer, until } from '@tandem/testing';

import { recentFrom, runBackfill } from '../backfill/run-backfill.ts';
import { MINUTE, PARTITIONS, START_MS } from '../pipeline.ts';
import { alertsOf, Scraped } from './new-rules.ts';

const store = new ScriptedServer();
const PAIR = 'team1';
let log: Scraped;

beforeAll(() => store.start());
afterEach(() => log.endAll());
afterAll(() => store.stop());

type Stored = readonly [labels: Record<string, string>, valueAt: (minute: number) => number | undefined];

/** As in a store that gets Tandem's samples, the series go on after the start. */
const STORED: readonly Stored[] = [
  [{ __name__: 'up', cluster: 'a' }, () => 1],
  [{ __name__: 'backups_total', cluster: 'a', replica: 'one' }, (minute) => (minute < -20 ? 40 : 41)],
  [{ __name__: 'backups_total', cluster: 'a', replica: 'two' }, (minute) => (minute < -20 ? 40 : 41)],
  [{ __name__: 'up', cluster: 'a', pod: 'gone' }, (minute) => (minute <= -4 ? 0 : undefined)],
  // This cluster has not moved to Tandem.
  [{ __name__: 'backups_total', cluster: 'b' }, () => 7],
  [{ __name__: 'backups_total', cluster: 'b', pod: 'gone' }, (minute) => (minute <= -20 ? 7 : undefined)],
  [{ __name__: 'slow_bytes' }, (minute) => (minute <= -5 && minute % 5 === 0 ? 100 : undefined)],
];

function answerWith(all: readonly Stored[]): void {
  store.answer = ({ body }) => {
    const form = new URLSearchParams(body.toString());
    const query = form.get('query') ?? '';
    const minutes = Array.from({ length: 200 }, (_, at) => log.minute - 199 + at);
    const selected = all
      .filter(([{ __name__: name }]) => query.startsWith(`{__name__="${name}"}`))
      .map(([metric, valueAt]) => ({
        metric,
        values: minutes
          .filter((minute) => valueAt(minute) !== undefined)
          .map((minute) => [(START_MS + minute * MINUTE) / 1000 - 1, String(valueAt(minute))]),
      }));
    const [start = 0, end = 0] = ['start', 'end'].map((name) => Number(form.get(name)));
    const steps = Array.from({ length: (end - start) / 60 + 1 }, (_, at) => [start + at * 60, '10']);
    const result = query.includes('count_over_time')
      ? ['a', 'b'].map((cluster) => ({ metric: { cluster }, values: steps }))
      : selected;
    return { status: 200, body: JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } }) };
  };
}

async function start(answers: number, ...groups: readonly object[]): Promise<void> {
  log = new Scraped(...groups);
  log.storeFill = () => Promise.resolve(false);
  log.openRecent = recentFrom(log, store.url);
  answerWith(STORED);
  await log.startInstance();
  await log.runUntil(2);
  await log.untilAnswers(answers);
}

function recordsOf(expressions: Record<string, string>, name = 'counts'): object {
  return { name, rules: Object.entries(expressions).map(([record, expr]) => ({ record, expr })) };
}

/** Returns the values of a metric without other labels, by minute. */
function valuesOf(metric: string): Record<number, unknown> {
  const own = [...log.recorded()].filter(([key]) => key.endsWith(` __name__ ${metric} `));
  return Object.fromEntries(own.map(([key, [value]]) => [Number.parseFloat(key), value]));
}

test('ranges and offsets have each sample of the store once, also after restarts', async () => {
  const groups = [
    alertsOf({ Idle: 'increase(backups_total[1h]) == 0', Down: 'up == 0' }),
    recordsOf({
      ups: 'sum(count_over_time(up[10m]))',
      backups: 'sum(count_over_time(backups_total[1h]))',
      earlier: 'sum(backups_total offset 25m)',
    }),
  ];
  await start(3, ...groups);
  await log.runUntil(4);
  await log.restartWith(...groups);
  await log.runUntil(12);
  await log.restartWith(...groups);
  await log.runUntil(13);
  expect(valuesOf('ups')).toMatchObject({ 3: 13, 4: 12, 5: 11, 6: 10, 13: 10 });
  expect(new Set(Object.values(valuesOf('backups')))).toEqual(new Set([60]));
  expect(valuesOf('earlier')).toMatchObject({ 3: 40, 4: 40, 5: 41, 13: 41 });
  expect(log.fired).toEqual({});
});

test.each([
  ['1h', 1],
  ['3h', 2],
])('over %s, what goes on only in the store counts once it arrives, and only there', async (range, answers) => {
  const group = recordsOf({
    backups: `count(count_over_time(backups_total[${range}]))`,
    bytes: `sum(max_over_time(slow_bytes[${range}]))`,
    scrapes: `sum(count_over_time(slow_bytes[${range}]))`,
  });
  log = new Scraped(group);
  log.storeFill = async () => (await runBackfill(log, store.url)).samples > 0;
  log.openRecent = recentFrom(log, store.url);
  answerWith(STORED);
  // The URL of this pair names it, so the labels of its series do not tell their partition.
  const send = (name: string): Promise<void> => {
    const series = { labels: [{ name: '__name__', value: name }], samples: [{ timestampMs: log.nowMs, value: 100 }] };
    return log.write(partitionOf(clusterKey('anonymous', PAIR), PARTITIONS), [series], 'anonymous', PAIR);
  };
  await log.startInstance();
  await send('other');
  await log.runUntil(2);
  await log.untilAnswers(2 * answers);
  await log.runUntil(4);
  expect([valuesOf('backups')[4], valuesOf('bytes')]).toEqual([1, {}]);
  await send('slow_bytes');
  await log.runUntil(5);
  await log.restartWith(group);
  await log.runUntil(6);
  expect([valuesOf('backups')[6], valuesOf('bytes')]).toEqual([1, { 5: 100, 6: 100 }]);
  expect(valuesOf('scrapes')[6]).toBe(range === '1h' ? 11 : 35);
});

test('subqueries and ranges of recorded series keep no result from before the fill', async () => {
  const group = recordsOf({
    ten: 'count_over_time(up[10m])',
    lowest: 'sum(min_over_time(ten{cluster="a",pod=""}[30m]))',
    steps: 'sum(sum_over_time(count_over_time(up[10m])[20m:1m]) > 100)',
  });
  await start(3, group);
  await log.runUntil(5);
  await log.restartWith(group);
  await log.runUntil(6);
  expect([valuesOf('lowest'), valuesOf('steps')]).toMatchObject([
    { 4: 10, 5: 10, 6: 10 },
    { 4: 200, 5: 200, 6: 200 },
  ]);
});

test('a rule that is added in the first hour is filled too, and the parts go once no window reaches them', async () => {
  await start(1, recordsOf({ ups: 'sum(count_over_time(up[10m]))' }));
  await log.runUntil(20);
  await log.reloadWith(recordsOf({ backups: 'sum(count_over_time(backups_total[1h]))' }, 'later'));
  await log.untilAnswers(2);
  await log.runUntil(log.minute + 2);
  expect(new Set(Object.values(valuesOf('backups')))).toEqual(new Set([60]));
  const kept = (): number => {
    const { records } = log.storage.partition('window-index', 0);
    const last = new Map(records.map(({ key, value }) => [Buffer.from(key ?? []).toString(), value]));
    return [...last].filter(([key, value]) => !key.startsWith('saved/') && value !== null).length;
  };
  expect(kept()).toBeGreaterThan(0);
  await log.runUntil(340);
  await until(() => kept() === 0, { what: 'the end of the parts and their records' });
});
