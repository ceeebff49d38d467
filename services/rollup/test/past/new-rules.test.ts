import { afterEach, describe, expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { decodeCheckpoint, encodeCheckpoint } from '../../src/checkpoint/format.ts';
import { snapshotsIn, summaryOf } from '../alerting/alerting-pipeline.ts';
import { PARTITIONS } from '../pipeline.ts';
import { alertsOf, Scraped } from './new-rules.ts';

/** On all samples, these are false until the backup has left their window. */
const FALSE = {
  NoBackup: 'increase(backups_total[3h]) == 0',
  NoJob: 'absent_over_time(backup_running[3h])',
  NoRecordedBackup: 'increase(kept[3h]) == 0',
  NoBackupInSteps: 'max_over_time(increase(backups_total[5m])[3h:1m]) == 0',
};
const DISK_FULL = { DiskFull: 'max_over_time(disk_ratio[3h]) > 0.9' };

let log: Scraped;
afterEach(() => log.endAll());

async function runFor(minutes: number, ...groups: readonly object[]): Promise<void> {
  log = new Scraped(...groups);
  await log.startInstance();
  // The results of these minutes must be appended on time, because tests cut the log there.
  for (const minute of [49, 50, 69, 70].filter((each) => each < minutes)) await log.runUntil(minute);
  await log.runUntil(minutes);
}

describe('a rule that is added while the log has its whole window', () => {
  const TRUE = {
    Ran: 'count_over_time(backup_running[3h]) == 5',
    RanThen: 'max_over_time(backup_running[1h] offset 90m) == 1',
    NoOther: 'absent_over_time({job=~"other"}[3h])',
    RanOnce: 'changes(kept[3h]) == 1',
    RanInSteps: 'count_over_time((backups_total == 41)[3h:1m]) == 29',
    RanInRecordedSteps: 'count_over_time((kept == 41)[3h:2m]) == 14',
    ManySteps: 'count_over_time(max_over_time(disk_ratio[10m:1m])[40m:5m]) == 8',
  };

  test.each([
    ['by a reload of two instances', 'reloadWith', 'added'],
    ['by a restart, for each cluster', 'restartWith', 'each'],
  ] as const)('sees all of it: %s', async (_, change, name) => {
    const rules = alertsOf({ ...FALSE, ...TRUE }, name);
    await runFor(130);
    await log.startInstance();
    await log[change](rules);
    await log.scrapeUntil(log.minute + 1);
    // No real clock stands still at a tick. A fill that ends after its evaluation must not count for it.
    await log.untilRecorded(log.nowMs++);
    await log.untilIncomplete();
    await log.runUntil(log.minute + 1);
    expect(Object.keys(log.fired).sort()).toEqual(Object.keys(TRUE).sort());
    // The samples that were in memory move into parts, and a new owner finds the same.
    await log.runUntil(200);
    await log.restartWith(rules);
    await log.runUntil(201);
    await log.untilIncomplete();
    await log.runUntil(220);
    expect(log.fired).toMatchObject({ NoBackup: 209, NoJob: 210, NoRecordedBackup: 209, NoBackupInSteps: 213 });
  });

  test('holds up no other group while it is filled, and goes on after a crash', async () => {
    await runFor(130);
    // Only the filler reads the start of the log.
    log.read = (memory, request) =>
      request.topic === 'deduped' && request.from === 0 && (request.until ?? 0) > 20 && request.maxBatchBytes !== 1
        ? memory.read({ ...request, from: 1e9, until: 2e9 })
        : memory.read(request);
    const rules = alertsOf({ NoBackup: FALSE.NoBackup, ...DISK_FULL, Ran: 'count_over_time(backup_running[3h]) == 5' });
    await log.restartWith(rules);
    await log.runUntil(140);
    expect(log.fired).toEqual({ DiskFull: 131 });
    log.read = (memory, request) => memory.read(request);
    await log.restartWith(rules);
    await log.runUntil(141);
    await log.untilIncomplete();
    await log.runUntil(143);
    expect(Object.keys(log.fired).sort()).toEqual(['DiskFull', 'Ran']);
  });

  test('is new to a log that has had samples and no rules', async () => {
    log = new Scraped();
    await log.scrapeUntil(130);
    await log.restartWith(alertsOf({ NoJob: FALSE.NoJob }));
    await log.runUntil(132);
    await log.untilIncomplete();
    await log.runUntil(215);
    expect(log.fired).toEqual({ NoJob: 210 });
  });
});

describe('a rule whose window the log no longer has', () => {
  test('fires only what more samples could not undo, until the time that it reports', async () => {
    await runFor(130);
    log.forget(50);
    const either = { Either: `${FALSE.NoJob} or disk_ratio > 0.9`, Neither: `${FALSE.NoJob} or disk_ratio > 1` };
    const rules = alertsOf({ ...FALSE, ...DISK_FULL, ...either });
    await log.restartWith(rules);
    await log.runUntil(131);
    const held = { NoBackup: 230, NoJob: 230, NoRecordedBackup: 230, NoBackupInSteps: 235, Neither: 230 };
    const untilFilled = (): Promise<unknown> =>
      until(() => log.reported('pendingUntil')['NoBackupInSteps'] === 235, { what: 'the fill' });
    await untilFilled();
    expect(log.reported('pendingUntil')).toEqual({ ...held, Either: 230 });
    expect(log.reported('incompleteUntil')).toEqual({ ...held, Either: 230, DiskFull: 230 });
    await log.runUntil(200);
    log.forget(70);
    await log.restartWith(rules);
    await log.runUntil(201);
    await untilFilled();
    await log.runUntil(240);
    expect(log.fired).toMatchObject(held);
    expect([log.fired['DiskFull'], log.fired['Either']]).toEqual([131, 131]);
  });

  test('waits for a short window too, and counts "for" from then on', async () => {
    await runFor(50);
    log.forget(40);
    const rule = { alert: 'NoJob', expr: 'absent_over_time(backup_running[30m])', for: '2m' };
    await log.restartWith({ name: 'added', rules: [rule] });
    await log.runUntil(55);
    expect(log.reported('pendingUntil')).toEqual({ NoJob: 72 });
    await log.runUntil(75);
    expect(log.fired).toEqual({ NoJob: 72 });
  });

  test('does not wait if a running rule has kept its series', async () => {
    const wide = { name: 'wide', rules: [{ record: 'wide', expr: 'count_over_time(backup_running[4h])' }] };
    await runFor(130, wide);
    log.forget(50);
    await log.restartWith(alertsOf({ Ran: 'count_over_time(backup_running{cluster="a"}[3h]) == 5' }));
    await log.runUntil(131);
    await log.untilIncomplete();
    await log.runUntil(132);
    expect(Object.keys(log.fired)).toEqual(['Ran']);
  });
});

test('an alert on a new recorded series waits for its own window and for those of the rule', async () => {
  await runFor(130);
  log.forget(50);
  const rules = [
    { record: 'disk', expr: 'disk_ratio' },
    { record: 'backups', expr: 'increase(backups_total[3h])' },
    { alert: 'AlwaysFull', expr: 'min_over_time(disk[20m]) > 0.9' },
    { alert: 'OnceFull', expr: 'max_over_time(disk[20m]) > 0.9' },
    { alert: 'NoBackup', expr: 'backups == 0' },
  ];
  await log.restartWith({ name: 'added', rules });
  await log.runUntil(131);
  await until(() => log.reported('pendingUntil')['NoBackup'] === 230, { what: 'the fill' });
  await log.runUntil(235);
  expect(log.fired).toEqual({ OnceFull: 131, AlwaysFull: 151, NoBackup: 230 });
});

test('rules that were removed for a while get their past back', async () => {
  const rules = [
    { record: 'backups', expr: 'backups_total' },
    { alert: 'NoBackup', expr: 'increase(backups[4h]) == 0 and on () kept == 42' },
  ];
  await runFor(130, { name: 'again', rules });
  await log.restartWith();
  await log.runUntil(135);
  await log.restartWith({ name: 'again', rules });
  await log.runUntil(136);
  await log.runUntil(200);
  await log.untilIncomplete();
  await log.runUntil(270);
  expect(log.fired).toEqual({ NoBackup: 269 });
});

test('an alert goes on firing when another rule comes to record its metric', async () => {
  const alert = { alert: 'Ran', expr: 'min_over_time(kept[10m]) == 42' };
  await runFor(35, { name: 'alerts', rules: [alert] });
  const more = { record: 'kept', expr: 'disk_ratio', labels: { of: 'disk' } };
  await log.restartWith({ name: 'alerts', rules: [more, alert] });
  await log.runUntil(36);
  await log.runUntil(50);
  expect(log.fired).toEqual({ Ran: 39 });
});

describe('an edit of the rule that an alert reads does not hold the alert back', () => {
  const rulesOf = (record: string, range: string, ofRecord: object, ofAlert: object): object => ({
    name: 'slo',
    rules: [
      { record, expr: 'backups_total', labels: ofRecord },
      { alert: 'Ran', expr: `avg_over_time(${record}[${range}]) > 41`, labels: ofAlert },
    ],
  });

  describe.each(['30m', '3h'])('over %s', (range) => {
    test.each([
      ['its labels', 'backups', { team: 'b' }, { team: 'a' }],
      ['the labels of both', 'backups', { team: 'b' }, { team: 'b' }],
      ['its name', 'renamed', { team: 'a' }, { team: 'a' }],
    ])('%s', async (_, record, ofRecord, ofAlert) => {
      await runFor(25, rulesOf('backups', range, { team: 'a' }, { team: 'a' }));
      await log.restartWith(rulesOf(record, range, ofRecord, ofAlert));
      await log.runUntil(26);
      await log.runUntil(32);
      expect(log.fired).toEqual({ Ran: 30 });
    });
  });
});

test('a rule whose window is widened beyond the log pages only for what more samples could not undo', async () => {
  const over = (range: string, samples: number): object =>
    alertsOf({
      Few: `count_over_time(up[${range}]) < ${samples}`,
      Many: `count_over_time(up[${range}]) > 100`,
    });
  await runFor(130, over('5m', 1));
  log.forget(20);
  await log.restartWith(over('6h', 200));
  await log.runUntil(131);
  const isFilled = (): boolean => log.reported('incompleteUntil')['Few'] === 380;
  await until(isFilled, { what: 'the fill' });
  expect(log.reported('pendingUntil')).toEqual({ Few: 380 });
  await log.runUntil(132);
  expect(Object.keys(log.fired)).toEqual(['Many']);
});

test('an edited rule resolves nothing for an hour while a store is asked for its past', async () => {
  await runFor(130, alertsOf({ Few: 'count_over_time(up[5m]) < 0', Ran: 'disk_ratio' }));
  log.forget(50);
  log.storeFill = () => Promise.resolve(false);
  await log.restartWith(alertsOf({ Few: 'count_over_time(up[6h]) < 400', Ran: 'max_over_time(backup_running[6h])' }));
  await log.runUntil(131);
  await until(() => log.reported('incompleteUntil')['Few'] === 410, { what: 'the fill from the log' });
  await log.runUntil(132);
  expect(Object.keys(log.fired)).toEqual(['Ran']);
  await log.runUntil(195);
  const alerts = snapshotsIn(log).flatMap(({ rules }) => rules.flatMap((rule) => rule.alerts.map(summaryOf)));
  expect(new Set(alerts.filter((alert) => alert.includes('resolved')))).toEqual(new Set(['Ran a resolved 2 2 191']));
});

test('an alert does not wait for a chain of rules that have all been renamed', async () => {
  const chain = (prefix: string): object => ({
    name: 'slo',
    rules: [
      { record: `${prefix}:now`, expr: 'backups_total' },
      { record: `${prefix}:mean`, expr: `avg_over_time(${prefix}:now[30m])` },
      { alert: 'Ran', expr: `${prefix}:mean > 41` },
    ],
  });
  await runFor(25, chain('old'));
  await log.restartWith(chain('new'));
  await log.runUntil(26);
  await log.runUntil(32);
  expect(log.fired).toEqual({ Ran: 30 });
});

test('an alert does not wait if its group comes to run for each cluster', async () => {
  const rules = [
    { record: 'backups', expr: 'backups_total' },
    { alert: 'Ran', expr: 'avg_over_time(backups[30m]) > 41' },
  ];
  await runFor(25, { name: 'all', rules });
  await log.restartWith({ name: 'each', rules });
  await log.runUntil(26);
  await log.runUntil(32);
  expect(log.fired).toEqual({ Ran: 30 });
});

test('an alert whose subquery is edited goes on while its steps are computed, and ends on time', async () => {
  await runFor(35, alertsOf({ Ran: 'max_over_time((backup_running > 0)[20m:1m])' }));
  await log.restartWith(alertsOf({ Ran: 'max_over_time((backup_running >= 1)[20m:1m])' }));
  await log.runUntil(36);
  await log.untilIncomplete();
  await log.runUntil(55);
  const alerts = snapshotsIn(log).flatMap(({ rules }) => rules.flatMap((rule) => rule.alerts.map(summaryOf)));
  expect([...new Set(alerts)]).toEqual(['Ran a firing 26 26 -', 'Ran a resolved 26 26 54']);
});

test('the rules of a new log fire as in a Prometheus that has just started', async () => {
  await runFor(3, alertsOf(FALSE));
  expect(Object.keys(log.fired).sort()).toEqual(Object.keys(FALSE).sort());
  expect(log.reported('incompleteUntil')).toEqual({});
});

test('the rules of a checkpoint without beginnings go on firing', async () => {
  const running = alertsOf({ NoJob: 'absent_over_time(backup_running[100m]) and on () kept == 42' }, 'running');
  await runFor(125, running);
  await log.endInstance('stopped');
  log.forget(50);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const last = log.storage.partition('rollups', partition).records.at(-1);
    Object.assign(last ?? {}, encodeCheckpoint({ ...decodeCheckpoint(last), begunMs: undefined }));
  }
  const { records } = log.storage.partition('window-index', 0);
  records.splice(
    0,
    Infinity,
    ...records.filter(({ key }) => !new TextDecoder().decode(key ?? undefined).startsWith('coverage')),
  );
  await log.restartWith(running, alertsOf({ Added: 'absent_over_time(disk_ratio{cluster="b"}[3h])' }));
  await log.runUntil(135);
  expect(log.fired).toEqual({ NoJob: 130 });
});
