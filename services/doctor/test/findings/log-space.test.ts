import { expect, test } from '@jest/globals';
import { instanceOf, NOW_MS } from '@tandem/admin/test/reports';
import type { LogUsage } from '@tandem/log/embedded';

import { spaceFacts, spaceFindings } from '../../src/findings/log-space.ts';
import { configFromText } from '../config.ts';

function topicOf(name: string, reachesBackToMs: number): LogUsage['topics'][number] {
  const empty = { bytes: 0, appendedBytes: 0, undeliveredBytes: 0, oldestMs: undefined, waitsFor: [] };
  return { ...empty, topic: `tandem.${name}`, reachesBackToMs };
}

test.each([
  [5400, '1h 30m at today’s rate, until it is full'],
  [86_400, '6h, its retention time'],
  [Infinity, 'unknown length, as no samples arrive'],
])('room for %d seconds bridges an outage of %s', (value, text) => {
  const instances = [instanceOf({ tandem_log_bridgeable_outage_seconds: [{ value }] })];
  const topics = [topicOf('samples', NOW_MS), topicOf('deduped', NOW_MS - 600_000)];
  const usage = { bytes: 0, limitBytes: 1_000_000, isFull: false, freedEarlyBytes: 0, freedNeededBytes: 0, topics };
  expect(Object.fromEntries(spaceFacts(configFromText(''), usage, instances, NOW_MS))).toMatchObject({
    'Bridges an outage of': text,
    'Replay reaches back to': expect.stringContaining('(10m ago)'),
  });
});

test.each([
  [719, ['The volume is too small for the rule NoBackup of rules.yml;db.']],
  [720, []],
])('a rule that looks back 720 seconds, on a log with room for %d, gives %j', (value, problems) => {
  const instance = instanceOf({
    tandem_log_history_room_seconds: [{ value }],
    tandem_rollup_lookback_seconds: [{ value: 720, labels: { rule: 'NoBackup', rule_group: 'rules.yml;db' } }],
  });
  expect(spaceFindings(configFromText(''), [instance]).map(({ problem }) => problem)).toEqual(problems);
});

test('the size says why the log is full below storage.max_size', () => {
  const sizes = { bytes: 2 ** 20, limitBytes: 2 ** 23, maxBytes: 2 ** 24 };
  const usage = { ...sizes, isFull: false, freedEarlyBytes: 0, freedNeededBytes: 0, topics: [] };
  expect(Object.fromEntries(spaceFacts(configFromText(''), usage, [], NOW_MS))['Size']).toBe(
    '1 MiB, full at 8 MiB (storage.max_size of 16 MiB, less 8 MiB of working space)',
  );
});

test('a full log with storage.max_size is not called a full disk', () => {
  const config = { ...configFromText(''), storage: { path: '/data', max_size: 2 ** 24 } };
  const instance = instanceOf({ tandem_log_disk_full: [{ labels: { path: '/data' }, value: 1 }] });
  expect(spaceFindings(config, [instance])[0]?.problem).toMatch(/^The log in \/data is full/u);
});
