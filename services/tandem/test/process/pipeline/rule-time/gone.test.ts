import { describe, expect, test } from '@jest/globals';

import { expectRight } from './expected.ts';
import { batched, EVERY, pair, stageOf, targets, within, XS } from './pairs.ts';
import { type Queue, requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const STEADY = pair('c', 0, targets('x', 5, 2), batched);

function goneAt(until: number, partition: number): Queue[] {
  return pair('gone', partition, targets('y', 5, 0), batched).map((queue) => ({ ...queue, until }));
}

describe('a cluster that is gone delays no rule that never read it', () => {
  test('if it sent only once, into a partition of its own', async () => {
    const stage = stageOf([...STEADY, ...goneAt(2, 1)]);
    await stage.run(async () => {
      await stage.passTo(15, 5);
      await stage.restartAt(15);
      await stage.passTo(50, 5, within(stage, 'xs', 15));
      await expectRight(stage, XS, { from: 5, until: 35, every: EVERY });
    });
  });

  test.each([0, 1])('if it went before an outage of Tandem, from partition %d', async (partition) => {
    const stage = stageOf([...STEADY, ...goneAt(20, partition)]);
    await stage.run(async () => {
      await stage.passTo(50, 5);
      await within(stage, 'xs', 15)();
      await stage.restartAt(80);
      await stage.passTo(100, 5);
      await stage.passTo(110, 5, within(stage, 'xs', 15));
      await expectRight(stage, XS, { from: 5, until: 95, every: EVERY });
    });
  });

  test('if it went during an outage of Tandem, once the patience is over', async () => {
    const stage = stageOf([...STEADY, ...goneAt(20, 0)], { watermark_patience: '30s' });
    await stage.run(async () => {
      await stage.passTo(20, 5);
      await stage.restartAt(50);
      await stage.passTo(110, 5);
      await within(stage, 'xs', 15)();
      await expectRight(stage, XS, { from: 5, until: 95, every: EVERY });
    });
  });
});

test.each([
  ['beside another one', 0],
  ['alone in its partition', 1],
])('alerts are prompt again after the patience, if a cluster that they read is gone %s', async (_, partition) => {
  const requests = requestsOf([...STEADY, ...goneAt(20, partition)]);
  const rules = { Both: 'x or y' };
  const stage = new Stage({ rules, interval: `${EVERY}s`, requests, dedup: { watermark_patience: '80s' } });
  await stage.run(async () => {
    await stage.passTo(120, 5);
    await within(stage, 'Both', 15)();
    expect(await stage.metrics.render()).toMatch(/^tandem_rollup_incomplete_evaluations_total\{.*cluster="gone"/mu);
  });
});

test('a cluster that is retired no longer counts as lacking, so that doctor stops warning of it', async () => {
  const requests = requestsOf([...STEADY.map((queue) => ({ ...queue, until: 300 })), ...goneAt(20, 0)]);
  const rules = { Both: 'x or y' };
  const stage = new Stage({ rules, interval: `${EVERY}s`, requests, dedup: { watermark_patience: '80s' } });
  const lacking = /^tandem_rollup_incomplete_evaluations_total\{.*cluster="gone"/mu;
  await stage.run(async () => {
    await stage.passTo(240, 5);
    await within(stage, 'Both', 15)();
    expect(await stage.metrics.render()).toMatch(lacking);
    await stage.retire('gone', 0);
    await stage.passTo(270, 5);
    await within(stage, 'Both', 15)();
    expect(await stage.metrics.render()).not.toMatch(lacking);
  });
});
