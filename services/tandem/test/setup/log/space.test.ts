import { expect, test } from '@jest/globals';
import type { LogUsage } from '@tandem/log/embedded';
import { createMetrics } from '@tandem/runtime/telemetry';

import { awaitedConsumers, SpaceMeter, WindowsRoom } from '../../../src/setup/log/space.ts';

type Topics = Readonly<Record<string, Partial<LogUsage['topics'][number]>>>;

const EMPTY = { bytes: 0, appendedBytes: 0, undeliveredBytes: 0, oldestMs: undefined, reachesBackToMs: undefined };

function usageOf(byName: Topics, isFull = false): LogUsage {
  const topics = Object.entries(byName).map(([name, topic]) => ({
    topic: `tandem.${name}`,
    waitsFor: [],
    ...EMPTY,
    ...topic,
  }));
  const bytes = topics.reduce((sum, topic) => sum + topic.bytes, 0);
  return { bytes, limitBytes: 1_000_000, isFull, freedEarlyBytes: 0, freedNeededBytes: 0, topics };
}

function meter(
  name = 'tandem_log_bridgeable_outage_seconds',
): (atSeconds: number, usage: LogUsage) => Promise<number | undefined> {
  const metrics = createMetrics({ version: '', processMetrics: false });
  const state = { nowMs: 0, usage: usageOf({}) };
  const space = new SpaceMeter({ usage: () => state.usage, damage: () => [] }, 'tandem.', metrics, () => state.nowMs);
  return async (atSeconds, usage) => {
    Object.assign(state, { nowMs: atSeconds * 1000, usage });
    space.publish();
    return (await metrics.read([name])).get(name)?.[0]?.value;
  };
}

test('an outage can use all room but the state and the backlog, at the rate of what is forwarded', async () => {
  const usage = usageOf({
    samples: { bytes: 500_000, appendedBytes: 999_999 },
    'deduped.v1': { bytes: 300_000, appendedBytes: 9000, undeliveredBytes: 200_000 },
    rollups: { appendedBytes: 1000 },
    windows: { bytes: 100_000 },
  });
  expect(await meter()(100, usage)).toBe(7000);
});

test('the rate is that of the last five minutes, and a full log bridges nothing even without samples', async () => {
  const at = meter();
  const appended = (appendedBytes: number, isFull?: boolean) => usageOf({ deduped: { appendedBytes } }, isFull);
  expect(await at(0, appended(0))).toBe(Infinity);
  expect(await at(1, appended(15_000))).toBe(1000);
  await at(300, appended(900_000));
  expect(await at(600, appended(930_000))).toBe(10_000);
  expect(await at(900, appended(930_000))).toBe(Infinity);
  expect(await at(901, appended(930_000, true))).toBe(0);
});

test.each([
  [0, Infinity],
  [1000, 250],
  [100, 5100],
])('at %d bytes a second from a pair, rules find %d seconds of samples', async (perSecond, seconds) => {
  const usage = usageOf({ samples: { appendedBytes: 200 * perSecond }, deduped: { appendedBytes: 100 * perSecond } });
  expect(await meter('tandem_log_history_room_seconds')(100, usage)).toBe(seconds);
});

test('a full log names the consumers of its largest backlog, unless other things fill it', () => {
  const waitsFor = ['tandem.forward.mimir', 'tandem.forward-replay.old.0a1b'];
  const backlogs = {
    samples: { bytes: 10, undeliveredBytes: 10, waitsFor: ['tandem.dedup'] },
    deduped: { bytes: 90, undeliveredBytes: 90, waitsFor },
  };
  expect(awaitedConsumers(usageOf(backlogs), 'tandem.')).toBe('a replay to old, forward to mimir');
  expect(awaitedConsumers({ ...usageOf(backlogs), isDiskExhausted: true }, 'tandem.')).toBe('');
  expect(awaitedConsumers(usageOf({ ...backlogs, windows: { bytes: 900 } }), 'tandem.')).toBe('');
});

test.each([
  ['three quarters of an empty log', 750_000, 0, false],
  ['more than that', 750_001, 0, true],
  ['the room of other state', 650_001, 100_000, true],
  ['half, whatever else there is', 500_000, 400_000, false],
])('long windows that take %s', (_name, windows, ledger, isExceeded) => {
  const usage = usageOf({ windows: { bytes: windows }, ledger: { bytes: ledger }, deduped: { bytes: 200_000 } });
  expect(new WindowsRoom('tandem.').isExceeded(usage)).toBe(isExceeded);
});

test('other files on the disk stop the growth of long windows, and take nothing from them', () => {
  const room = new WindowsRoom('tandem.');
  const isExceeded = (bytes: number, limitBytes: number): boolean =>
    room.isExceeded({ ...usageOf({ windows: { bytes } }), limitBytes, soleLimitBytes: 2000 });
  expect([isExceeded(600, 1000), isExceeded(700, 1000), isExceeded(751, 1000)]).toEqual([false, false, true]);
  expect([700, 701, 690, 700].map((bytes) => isExceeded(bytes, 100))).toEqual([false, true, false, false]);
});

test.each([
  ['shrink if they have filled a volume of their own', 1000, true],
  ['stay if other files have filled the disk', 2000, false],
])('long windows that are too large at the start %s', (_name, soleLimitBytes, isExceeded) => {
  const usage = { ...usageOf({ windows: { bytes: 990 } }), limitBytes: 1000, soleLimitBytes };
  expect(new WindowsRoom('tandem.').isExceeded(usage)).toBe(isExceeded);
});
