import { acquireBinary, acquireKafka, describeMachine, machineText, programVersion } from '@tandem/testing';

import { table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import type { AlertsOutcome } from './outcome.ts';
import { type AlertsPlan, GROUP_INTERVAL_MS, PLANS } from './plan.ts';
import { runAlerts } from './run.ts';

/** Runs all plans concurrently. */
export async function runWebhookPlans(report: (message: string) => void): Promise<readonly AlertsOutcome[]> {
  const broker = await acquireKafka();
  try {
    return await Promise.all(
      PLANS.map(async (plan) => {
        const outcome = await runAlerts(plan, broker.brokers);
        report(`${plan.id}: ${JSON.stringify(outcome)}`);
        return outcome;
      }),
    );
  } finally {
    await broker.stop();
  }
}

export async function webhooksReport(outcomes: readonly AlertsOutcome[]): Promise<Report> {
  const alertmanager = await programVersion(await acquireBinary({ binary: 'alertmanager' }));
  const machine = describeMachine();
  const measuredAt = new Date().toISOString();
  const rows = PLANS.flatMap((plan) =>
    outcomes.filter(({ id }) => id === plan.id).map((outcome) => rowOf(plan, outcome)),
  );
  const blocks = [
    `Three instances of \`tandem alerts\` on Kafka and three clustered Alertmanagers each receive one alert. They use their
defaults and \`group_interval: ${GROUP_INTERVAL_MS / 60_000}m\`. The webhook counts requests until every instance has had
two more turns after the first success. The delay runs from the earliest possible success to the first 200.`,
    table(['the webhook', 'program', 'requests', 'concurrent', 'senders', 'successes', 'delay'], rows),
    `Tandem must succeed exactly once, with one request at a time and within two group intervals, and its notification log
must list every request. ${violations(outcomes)}`,
    `Measured on ${measuredAt.slice(0, 10)}: ${machineText(machine)}, Alertmanager ${alertmanager}.`,
  ];
  return { title: 'Slow and failing webhooks', blocks, result: { machine, alertmanager, measuredAt, outcomes } };
}

function rowOf({ fault, program }: AlertsPlan, outcome: AlertsOutcome): readonly string[] {
  const { requests, atOnce, senders, taken, toldAfterMs } = outcome;
  const after = `${(toldAfterMs / 1000).toFixed(1)} s`;
  return [fault.title, program, ...[requests, atOnce, senders, taken].map(String), after];
}
