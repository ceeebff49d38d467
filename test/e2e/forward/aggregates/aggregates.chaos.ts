import { afterAll, expect, test } from '@jest/globals';
import { prometheus3 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../../../harness/stage/cleanup.ts';
import { FAST_QUEUE } from '../../../harness/stage/prometheus.ts';
import { findingsOf } from './outcome.ts';
import type { Plan } from './plan.ts';
import { runScenario } from './run.ts';
import { withStage } from './stage.ts';

const PLAN: Plan = {
  pods: 10,
  routes: 2,
  scrapeMs: 1000,
  aggregateMs: 2000,
  commonMs: 2000,
  churnMs: 4000,
  windowsMs: [10_000],
  phases: [
    { name: 'entry added', faultMs: 0, lastsMs: 16_000 },
    { name: 'failover', faultMs: 0, lastsMs: 14_000 },
    { name: 'store outage', faultMs: 8000, lastsMs: 14_000 },
    { name: "senders' backlog", faultMs: 8000, lastsMs: 14_000 },
    { name: 'entry removed', faultMs: 0, lastsMs: 0 },
    { name: 'kill -9', faultMs: 2000, lastsMs: 0 },
    { name: 'calm', faultMs: 0, lastsMs: 16_000 },
  ],
  dedup: { failover_timeout: '4s', watermark_delay: '10s', seam_window: '8s' },
  queue: { ...FAST_QUEUE, max_backoff: '500ms' },
  metadata: { send_interval: '2s' },
};

const describeWith = await requires(prometheus3);

afterAll(cleanUpOpenRuns);

describeWith('a store that gets aggregates from a Prometheus pair', () => {
  test('answers as the raw store does, through churn, faults and reloads, and so does its replay', async () => {
    const run = await withStage(PLAN, [], (stage) => runScenario(stage, () => undefined));
    // Pods come and go much faster than in practice, and only a total has their first samples. The test therefore
    // compares the two stores closely only over the whole run. Before that, it only looks for missing or doubled answers.
    expect(findingsOf(run, { 'whole run': 0.02, changes: 0.2, exact: 0.5 })).toEqual([]);
  }, 400_000);
});
