import { test } from '@jest/globals';

import { describeOnBothLogs, RUN_TIMEOUT_MS } from './run.ts';
import { expectToSurviveKills } from './scenarios/kills.ts';

/** This leaves CPU for the files that run beside it. The chaos lane has full load and more kills. */
const LIGHT = { intervalMs: 150, killsOfEach: 1 };

describeOnBothLogs((source) => {
  test(
    'nothing is lost or duplicated when they are killed at random moments, then all at once',
    () => expectToSurviveKills(source(), LIGHT),
    RUN_TIMEOUT_MS,
  );
});
