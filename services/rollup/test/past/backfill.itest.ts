import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { ScriptedServer, until } from '@tandem/testing';

import { runBackfill } from '../backfill/run-backfill.ts';
import { MINUTE, START_MS } from '../pipeline.ts';
import { alertsOf, Scraped } from './new-rules.ts';

const store = new ScriptedServer();
const log = new Scraped();

beforeAll(() => store.start());
afterAll(() => Promise.all([store.stop(), log.endAll()]));

/** The store has a sample of `backup_running` in these minutes. */
function answerWith(minutes: readonly number[]): void {
  const values = minutes.map((minute) => [(START_MS + minute * MINUTE) / 1000, '1']);
  store.answer = ({ body }) => {
    const isAsked = body.toString().includes('backup_running') && values.length > 0;
    const result = isAsked ? [{ metric: { __name__: 'backup_running', cluster: 'a' }, values }] : [];
    return { status: 200, body: JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } }) };
  };
}

test('a backfill ends the wait of a new alert, unless the store has nothing or it is for another tenant', async () => {
  await log.startInstance();
  await log.runUntil(130);
  log.forget(50);
  await log.restartWith(alertsOf({ Ran: 'count_over_time(backup_running[3h]) == 2' }));
  await log.runUntil(131);
  await until(() => log.reported('pendingUntil')['Ran'] === 230, { what: 'the fill from the log' });
  answerWith([]);
  await runBackfill(log, store.url);
  answerWith([10]);
  await runBackfill(log, store.url, { tenant: 'other' });
  await log.runUntil(133);
  expect([log.reported('pendingUntil'), log.fired]).toEqual([{ Ran: 230 }, {}]);
  answerWith([10, 20]);
  await runBackfill(log, store.url);
  await log.untilIncomplete();
  await log.runUntil(134);
  expect(log.fired).toEqual({ Ran: 134 });
});
