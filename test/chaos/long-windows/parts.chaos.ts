import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { EMBEDDED } from '../../harness/stage/backend.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { readTopic } from '../../harness/stage/topics.ts';
import { describeInTurns, RUN_TIMEOUT_MS } from '../run.ts';
import { HOUR_MS } from './feed.ts';
import { Stage } from './stage.ts';

/** Their labels cannot be compressed, so one span of them takes 6 MB. */
const WIDE = {
  pastSteps: 24,
  series: Array.from({ length: 3000 }, () => ({
    labels: { __name__: 'wide', cluster: 'a', id: randomBytes(1500).toString('base64') },
    valueAt: (step: number) => (step === 0 ? 1 : undefined),
  })),
  rules: [{ record: 'series', expr: 'count(count_over_time(wide[1d]))' }],
};

async function expectWholePart(stage: Stage): Promise<void> {
  await stage.feed(WIDE.pastSteps);
  expect(Object.values(await stage.results())).toEqual(Array(WIDE.pastSteps).fill([WIDE.series.length]));
  const { url } = stage.pipeline.fleet.first('rollup');
  expect(await metric(url, 'tandem_rollup_long_window_written_bytes_total')).toBeGreaterThan(6e6);
  const oldestMs = 1000 * (await metric(url, 'tandem_rollup_long_window_oldest_timestamp_seconds'));
  expect(oldestMs).toBe(Math.ceil(stage.startMs / (HOUR_MS / 2) - 1) * (HOUR_MS / 2));
}

describeInTurns(
  [
    [
      'a part of several commits is read back whole, and the metrics show it',
      (source) => Stage.run(source, WIDE, expectWholePart),
    ],
  ],
  'kafka',
);

// Only the embedded log compacts at once, so that a tombstone removes a record.
test(
  'a missing record of a part is counted and logged, and the rules go on without its series',
  () =>
    Stage.run(EMBEDDED, WIDE, async (stage) => {
      await stage.feed(7);
      await stage.untilRecorded();
      let last;
      for await (const entry of readTopic(stage.log, stage.topic('windows'))) last = entry;
      const { partition = 0, record } = last ?? {};
      await stage.log.append([{ topic: stage.topic('windows'), partition, key: record?.key ?? null, value: null }]);
      await stage.feed(3);
      const [series = 0] = (await stage.results())['series 9'] ?? [];
      expect(series).toBeGreaterThan(0);
      expect(series).toBeLessThan(WIDE.series.length);
      const rollup = stage.pipeline.fleet.first('rollup');
      expect(await metric(rollup.url, 'tandem_rollup_unreadable_records_total', { topic: 'windows' })).toBeGreaterThan(
        0,
      );
      const output = await readFile(join(stage.pipeline.outputDir, `${rollup.name}.log`), 'utf8');
      expect(output).toMatch(/level=error.*cannot read a part of the long windows.*of its \d+ records/u);
    }),
  RUN_TIMEOUT_MS,
);

test(
  'the parts of a removed rule expire after a restart',
  () =>
    Stage.run(
      EMBEDDED,
      { pastSteps: 48, rules: [{ record: 'all', expr: 'sum(rate(requests_total[2h]))' }] },
      async (stage) => {
        const parts = async (): Promise<number> => {
          let count = 0;
          for (const id of ['windows', 'window-index'] as const) {
            for await (const { record } of readTopic(stage.log, stage.topic(id))) {
              const key = new TextDecoder().decode(record.key ?? undefined);
              // What the parts covered is forgotten by the wall clock, which these samples are far behind.
              const isCoverage = key.startsWith('coverage/');
              // A group this slow looks for duplicates of its results for 15 minutes, so it lists saves without samples.
              const isListedSave = id === 'window-index' && key.startsWith('saved/');
              if (record.value !== null && !isCoverage && !isListedSave) count++;
            }
          }
          return count;
        };
        await stage.feed(12);
        await stage.untilRecorded();
        expect(await parts()).toBeGreaterThan(0);
        const { fleet, backend } = stage.pipeline;
        await fleet.killAll();
        const rules = [{ record: 'all', expr: 'sum(requests_total)' }];
        await writeFile(join(backend.dir, 'rules.yml'), JSON.stringify({ groups: [{ name: 'long', rules }] }));
        // An edit holds from the present on, and these samples are older. The only version in the log holds for all.
        const topic = stage.topic('rule-sets');
        const tombstones = [];
        for await (const { partition, record } of readTopic(stage.log, topic))
          tombstones.push({ topic, partition, key: record.key, value: null });
        await stage.log.append(tombstones);
        await fleet.startAll();
        await stage.feed(36);
        await stage.untilRecorded();
        expect(await parts()).toBe(0);
      },
    ),
  RUN_TIMEOUT_MS,
);
