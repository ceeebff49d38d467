import { afterAll, expect, test } from '@jest/globals';
import { prometheus3 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../../../harness/stage/cleanup.ts';
import { judgeAggregates } from './outcome.ts';
import { runScenario } from './run.ts';
import { SHORT_PLAN, SHORT_TOLERANCES } from './short-plan.ts';
import { withStage } from './stage.ts';

const describeWith = await requires(prometheus3);

afterAll(cleanUpOpenRuns);

describeWith('a store that gets aggregates from a Prometheus pair', () => {
  test('answers as the raw store does, through churn, faults and reloads, and so does its replay', async () => {
    const run = await withStage(SHORT_PLAN, [], (stage) => runScenario(stage, () => undefined));
    const { findings, excuses } = judgeAggregates(run, SHORT_TOLERANCES);
    excuses.print('the aggregates');
    expect(findings).toEqual([]);
  }, 400_000);
});
