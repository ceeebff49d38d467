// The log has lost the start of a window that rollup must read again. The oracle is a run on a log that has it all.
import { beforeAll, expect, test } from '@jest/globals';
import { stateOf } from '@tandem/rules/snapshots';
import { until } from '@tandem/testing';

import { feed, minuteOf, type Reading, snapshotsIn } from '../alerting/alerting-pipeline.ts';
import { MINUTE, PARTITIONS, Pipeline, type RecordedValues, START_MS } from '../pipeline.ts';

const EVENT = 14;
const END = 24;
const RECORDS = [
  { record: 'short', expr: 'sum(increase(requests[3m]))' },
  { record: 'long', expr: 'sum(increase(requests[12m]))' },
  { record: 'latest', expr: 'sum(requests)' },
  { record: 'chained', expr: 'sum_over_time(latest[10m])' },
];
const ALERTS = [
  { alert: 'Crashed', expr: 'increase(crashes[12m]) > 0' },
  { alert: 'Busy', expr: 'count_over_time(requests[12m]) >= 12' },
  { alert: 'NoBackup', expr: 'increase(backups[12m]) == 0 and backups > 0' },
  { alert: 'Idle', expr: 'long < 60 and latest > 100' },
  { alert: 'Errors', expr: 'increase(errors[12m]) > 0' },
  { alert: 'ErrorRatio', expr: 'sum(rate(errors[12m])) / sum(rate(requests[12m])) > 0.01' },
];
const GROUPS = [{ name: 'all', rules: [...RECORDS, ...ALERTS] }];

interface Seen {
  readonly values: RecordedValues;
  /** The minutes at which each alert fired. */
  readonly firing: Record<string, unknown[]>;
}

function readingsAt(minute: number): Reading[] {
  return [
    [{ __name__: 'requests' }, 10 * minute],
    [{ __name__: 'crashes' }, Math.floor(minute / 9)],
    [{ __name__: 'backups' }, Math.floor(minute / 9)],
    [{ __name__: 'errors' }, 5 * Math.max(0, minute - 16)],
  ];
}

function forget({ storage }: Pipeline, topic: string, beforeMinute: number): void {
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const { records, end } = storage.partition(topic, partition);
    const first = records.find(({ timestampMs }) => timestampMs >= START_MS + beforeMinute * MINUTE);
    storage.trim(topic, partition, first?.offset ?? end);
  }
}

function restartAfter(change: (pipeline: Pipeline) => void): (pipeline: Pipeline) => Promise<void> {
  return async (pipeline) => {
    await pipeline.endInstance('stopped');
    change(pipeline);
    await pipeline.startInstance();
  };
}

async function run(event?: (pipeline: Pipeline) => Promise<void>): Promise<Seen> {
  const pipeline = new Pipeline({ groups: GROUPS });
  try {
    await feed(pipeline, 0, {});
    await pipeline.startInstance();
    for (let minute = 1; minute <= END; minute++) {
      await feed(pipeline, minute, { anonymous: readingsAt(minute) });
      await pipeline.untilRecorded(START_MS + minute * MINUTE);
      if (minute === EVENT) await event?.(pipeline);
    }
  } finally {
    await pipeline.endAll();
  }
  const firing: Seen['firing'] = {};
  for (const { timeMs, rules } of snapshotsIn(pipeline)) {
    if (timeMs <= START_MS + EVENT * MINUTE) continue;
    for (const { name, alerts } of rules)
      if (alerts.some((alert) => stateOf(alert) === 'firing')) (firing[name] ??= []).push(minuteOf(timeMs));
  }
  return { values: pipeline.recorded(), firing };
}

let whole: Seen;
beforeAll(async () => {
  whole = await run();
});

/** Expects no value that the whole log does not give, and returns the last minute that each rule lacks. */
function gapsIn({ values }: Seen): Record<string, number> {
  const gaps: Record<string, number> = {};
  for (const { record } of RECORDS) {
    for (let minute = EVENT + 1; minute <= END; minute++) {
      const key = `${minute} __name__ ${record} `;
      const expected = values.has(key) ? whole.values.get(key) : undefined;
      expect([key, values.get(key)]).toEqual([key, expected]);
      if (!values.has(key)) gaps[record] = minute;
    }
  }
  return gaps;
}

test('after a restart no value is wrong, no alert changes falsely, and new trouble pages at once', async () => {
  const seen = await run(restartAfter((pipeline) => forget(pipeline, 'deduped', 11)));
  expect(gapsIn(seen)).toEqual({ long: 22, chained: 21 });
  expect(seen.firing).toEqual(whole.firing);
  expect(Object.keys(whole.firing)).toEqual(['Crashed', 'Busy', 'Errors', 'ErrorRatio']);
});

test('the same holds when a reload reads the windows again', async () => {
  const seen = await run(async (pipeline) => {
    forget(pipeline, 'deduped', 11);
    const { groups } = pipeline;
    pipeline.change({ groups: [...GROUPS, { name: 'new', rules: [{ record: 'new', expr: 'rate(backups[20m])' }] }] });
    const replayed = new Set<number>();
    pipeline.read = (log, request) => {
      if (request.topic === 'deduped' && request.from === request.until) replayed.add(request.partition);
      return log.read(request);
    };
    pipeline.reload();
    pipeline.groups = groups;
    await until(() => replayed.size === PARTITIONS, { what: 'the windows to be read again' });
  });
  expect(gapsIn(seen)).toMatchObject({ long: 22 });
  expect(seen.firing).toEqual(whole.firing);
});

test('a log that just has the windows costs nothing', async () => {
  expect(await run(restartAfter((pipeline) => forget(pipeline, 'deduped', 2)))).toEqual(whole);
});

test('if results are gone, only the rules that read them pause', async () => {
  const seen = await run(restartAfter((pipeline) => forget(pipeline, 'rollups', 11)));
  expect(gapsIn(seen)).toEqual({ chained: 20 });
  expect(seen.firing).toEqual(whole.firing);
});

test('the same holds if their topic was deleted', async () => {
  const remake = ({ storage }: Pipeline): void => {
    for (let partition = 0; partition < PARTITIONS; partition++)
      Object.assign(storage.partition('rollups', partition), { records: [], start: 0, end: 0 });
  };
  expect(Object.keys(gapsIn(await run(restartAfter(remake))))).toEqual(['chained']);
});
