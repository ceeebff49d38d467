import { afterAll, expect, test } from '@jest/globals';
import { alertmanager34, blackboxExporter, nodeExporter, prometheus3, pushgateway, vmagent150 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../../harness/stage/cleanup.ts';
import { judgeInGate } from './judge-in-gate.ts';
import { SHORT_PLAN } from './plan.ts';
import { runInstallation, secondsOf } from './run.ts';

/** More findings than these would bury the first ones. */
const SHOWN = 12;

const describeWith = await requires(
  prometheus3,
  vmagent150,
  nodeExporter,
  blackboxExporter,
  pushgateway,
  alertmanager34,
);

afterAll(cleanUpOpenRuns);

describeWith('an ordinary installation', () => {
  test("has no wrong answer, recorded value or page where an HA tracker's is right, and no needless warning, through restarts, kills and rollouts", async () => {
    const run = await runInstallation(SHORT_PLAN);
    const { findings, excuses } = judgeInGate(run);
    excuses.print('the installation');
    const timeline = run.events.map(({ fromMs, name }) => `${secondsOf(fromMs, run.originMs)} s: ${name}`);
    const shown = findings.slice(0, SHOWN).flatMap(({ text, samples }) => [text, ...samples]);
    const story = findings.length === 0 ? [] : [`${findings.length} findings`, ...timeline, ...shown];
    expect(story.join('\n')).toBe('');
  }, 780_000);
});
