import { test } from '@jest/globals';

import { describeOnBothLogs, RUN_TIMEOUT_MS } from './run.ts';
import { expectToSurviveKills } from './scenarios/kills.ts';

describeOnBothLogs((source) => {
  test(
    'nothing is lost or duplicated when they are killed at random moments, then all at once',
    () => expectToSurviveKills(source()),
    RUN_TIMEOUT_MS,
  );
});
