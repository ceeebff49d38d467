import { acquireBinary, acquireKafka, describeMachine, programVersion } from '@tandem/testing';

import { keepAlerts, renderAlertsPage } from './page.ts';
import { PLANS } from './plan.ts';
import { runAlerts, type AlertsOutcome } from './run.ts';

/** Runs all plans concurrently, stores the results and returns the violations. */
export async function runAlertsLane(say: (message: string) => void): Promise<readonly string[]> {
  const alertmanager = await programVersion(await acquireBinary({ binary: 'alertmanager' }));
  const broker = await acquireKafka();
  let outcomes: readonly AlertsOutcome[];
  try {
    outcomes = await Promise.all(
      PLANS.map(async (plan) => {
        const outcome = await runAlerts(plan, broker.brokers);
        say(`${plan.id}: ${JSON.stringify(outcome)}`);
        return outcome;
      }),
    );
  } finally {
    await broker.stop();
  }
  await keepAlerts({ machine: describeMachine(), alertmanager, measuredAt: new Date().toISOString(), outcomes });
  await renderAlertsPage();
  return outcomes.flatMap(({ id, findings }) => findings.map((finding) => `${id}: ${finding}`));
}
