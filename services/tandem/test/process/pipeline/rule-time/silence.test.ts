import { expect, test } from '@jest/globals';

import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

function stageOf(firstScrape = 0): Stage {
  const targets = [{ metric: 'x', every: 10, offset: firstScrape }];
  const requests = requestsOf([{ cluster: 'c', partition: 1, replica: 'a', targets, until: 100, arrival: (at) => at }]);
  const rules = { gone: 'absent(x)', alive: 'vector(1)' };
  return new Stage({ rules, interval: '1m', requests, dedup: { watermark_delay: '10s', watermark_patience: '30s' } });
}

async function recordedBy(stage: Stage, rule: string, until: number): Promise<readonly (readonly number[])[]> {
  await stage.untilRecorded(rule, until);
  return [...((await stage.read('rollups')).get(rule) ?? [])].filter(([at]) => at <= until);
}

test('when all senders stop, absent fires and a constant stays, also after restarts', async () => {
  const stage = stageOf();
  await stage.run(async () => {
    for (const until of [380, 500, 620]) {
      await stage.passTo(until, 10);
      await stage.stop();
      await stage.start();
    }
    expect(await recordedBy(stage, 'gone', 600)).toEqual([420, 480, 540, 600].map((at) => [at, 1]));
    expect(await recordedBy(stage, 'alive', 600)).toEqual(Array.from({ length: 10 }, (_, at) => [60 * (at + 1), 1]));
  });
});

test('nothing is recorded for a time before the first sample', async () => {
  const stage = stageOf(62);
  await stage.run(async () => {
    await stage.passTo(60, 10);
    await stage.passTo(160, 10);
    expect(await recordedBy(stage, 'gone', 120)).toEqual([]);
    expect(await recordedBy(stage, 'alive', 120)).toEqual([[120, 1]]);
  });
});

test('time stands still while senders cannot reach Tandem', async () => {
  const stage = stageOf();
  await stage.run(async () => {
    await stage.passTo(100, 10);
    await stage.untilRecorded('alive', 60);
    stage.isReceiving = false;
    await stage.passTo(400, 50);
    stage.isReceiving = true;
    await stage.passTo(410, 10);
    expect(await stage.progressOf('alive')).toBe(60);
    await stage.passTo(430, 10);
    await stage.untilRecorded('alive', 420);
  });
});
