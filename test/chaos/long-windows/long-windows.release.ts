import { expect } from '@jest/globals';
import { Random, testSeed } from '@tandem/testing';

import type { BackendSource } from '../../harness/stage/backend.ts';
import { describeInTurns, type Scenario } from '../run.ts';
import { killInBacklog, killWhileSealing } from './kills.ts';
import { expectToOutlastLayouts } from './layouts.ts';
import { expectedResults, RULES } from './rules.ts';
import { Stage } from './stage.ts';

const STEPS = 132;
/** The added rules have inexact results, whose bits depend on the order in which summaries are joined. */
const OPTIONS = {
  pastSteps: STEPS,
  rules: [
    ...RULES,
    { record: 'rate', expr: 'rate(requests_total[11h])' },
    { record: 'deviation', expr: 'stddev_over_time(rate[10h])' },
    { record: 'median', expr: 'quantile_over_time(0.5, requests_total[3h] offset 2h)' },
  ],
};

const SCENARIOS: readonly Scenario[] = [
  ['long windows give the bits of an undisturbed run, each once, through many kills and rebalances', expectSameBits],
  ['long windows outlast `topics grow` and `renew`', expectToOutlastLayouts],
];

describeInTurns(SCENARIOS);

async function expectSameBits(source: BackendSource): Promise<void> {
  const random = new Random(testSeed());
  const { startMs, results } = await Stage.run(source, OPTIONS, async (stage) => {
    await stage.feed(STEPS);
    return { startMs: stage.startMs, results: await stage.results() };
  });
  expect(results).toMatchObject(expectedResults(startMs, STEPS));
  await Stage.run(source, { ...OPTIONS, startMs }, async (stage) => {
    const { fleet } = stage.pipeline;
    await Promise.all([fleet.add('rollup'), stage.feed(8)]);
    while (stage.steps < STEPS - 16) {
      await killWhileSealing(stage);
      await killInBacklog(stage, random.between(6, 12), random);
      if (random.next() < 0.5) await stage.untilRecorded();
      await fleet.startAll();
    }
    await stage.feed(STEPS - stage.steps);
    expect(await stage.results()).toEqual(results);
    expect(fleet.failures).toEqual([]);
  });
}
