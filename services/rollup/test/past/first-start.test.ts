import { afterEach, expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { alertsOf, Scraped } from './new-rules.ts';

const GROUPS = [
  alertsOf({ NoBackup: 'increase(backups_total[26h]) == 0', Full: 'avg_over_time(disk_ratio[30m]) > 0.9' }),
  { name: 'days', rules: [{ record: 'daily', expr: 'count_over_time(up[1d])' }] },
];

let log: Scraped;
let asked: string[];
afterEach(() => log.endAll());

async function startWith(answer: () => Promise<boolean>): Promise<void> {
  log = new Scraped(...GROUPS);
  asked = [];
  log.storeFill = (tenant) => {
    asked.push(tenant);
    return answer();
  };
  await log.startInstance();
  for (const minute of [2, 3, 4]) await log.runUntil(minute);
  await until(() => asked.length > 0, { what: 'a question to the store', intervalMs: 5 });
}

function minutesOfDaily(): readonly number[] {
  return [...log.recorded().keys()].filter((key) => key.includes(' daily ')).map((key) => Number.parseFloat(key));
}

function answers(): number {
  const keys = log.storage.partition('window-index', 0).records.map(({ key }) => Buffer.from(key ?? []).toString());
  return keys.filter((key) => /^coverage.*\/(\d+)\/\1$/u.test(key)).length;
}

test('long windows wait for the answer of the store, also across a restart, and short ones do not', async () => {
  const neverAnswers = (): Promise<boolean> => Promise.reject(new Error('the store is away'));
  await startWith(neverAnswers);
  await log.restartWith(...GROUPS);
  await log.runUntil(6);
  expect([log.fired, minutesOfDaily()]).toEqual([{ Full: 2 }, []]);
  log.storeFill = () => Promise.resolve(false);
  await log.restartWith(...GROUPS);
  await until(() => answers() === 4, { what: 'the notes for the tenant and for all', intervalMs: 5 });
  await log.runUntil(7);
  expect([log.fired, minutesOfDaily()]).toEqual([{ Full: 2, NoBackup: 7 }, [7]]);
});

test('they go on after an hour if the store does not answer', async () => {
  await startWith(() => Promise.reject(new Error('the store is away')));
  await log.runUntil(59);
  expect(minutesOfDaily()).toEqual([]);
  await log.runUntil(63);
  expect(minutesOfDaily()).toContain(63);
});

test('without a store nothing waits', async () => {
  log = new Scraped(...GROUPS);
  await log.startInstance();
  await log.runUntil(2);
  expect([log.fired, minutesOfDaily()]).toEqual([{ Full: 2, NoBackup: 2 }, [2]]);
});
