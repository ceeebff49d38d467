import { describeMachine, machineText } from '@tandem/testing';

import { table } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import { OUTAGE_MS, ROLL_PAUSE_MS, TANDEM_DOWN_MS } from './faults.ts';
import { LATE_MS, TOLERANCE, type Verdict } from './outcome.ts';
import { QUESTIONS } from './questions.ts';
import { LIVE_STEP_MS, type Run } from './run.ts';
import { INTERVAL_MS } from './stage.ts';
import { CHURN_MS } from './targets.ts';

export function queriesReport(run: Run, verdicts: readonly Verdict[], isThisBuild: boolean): Report {
  const environment = describeMachine();
  const rows = Array.from(new Set(verdicts.map(({ topic }) => topic)), (topic) => {
    const total = (figure: (verdict: Verdict) => number): number =>
      verdicts.reduce((sum, verdict) => sum + (verdict.topic === topic ? figure(verdict) : 0), 0);
    return [
      topic,
      `${total(({ live }) => live.wrong)} of ${total(({ live }) => live.asked)}`,
      `${total(({ afterwards }) => afterwards.wrong)} of ${total(({ afterwards }) => afterwards.asked)}`,
      String(total(({ exempt }) => exempt)),
    ];
  });
  const blocks = [
    `\`npm run long -- queries\` runs two Prometheus pairs for ${Math.round((run.endedMs - run.beganMs) / 60_000)} minutes, through Tandem with default settings
into another Prometheus. One pair has Prometheus 2 beside 3, and in the other only one replica adds a label. They scrape
every ${INTERVAL_MS / 1000} s, and a pod's info series changes a label every ${CHURN_MS / 1000} s.`,
    `The elected replica fails scrapes and is killed for ${OUTAGE_MS / 1000} s, and the replicas restart ${ROLL_PAUSE_MS / 1000} s
apart. Tandem is killed for ${TANDEM_DOWN_MS / 1000} s, and its services restart in turn.`,
    `The store and each replica answer ${QUESTIONS.length} queries, live every ${LIVE_STEP_MS / 1000} s and afterwards for every
second. They use \`sum\`, \`count\`, \`increase\`, \`histogram_quantile\`, \`absent\`, \`topk\` and \`group_left\`. The store's answer
must be a replica's from at most an interval away, or lie between theirs. It may fail only if a replica's does.`,
    `- A live answer may be ${LATE_MS / 60_000} minutes late, plus Tandem's downtime, and a live \`increase\` may fall short.
- A query over a window may be off by one interval of it, which is ${Math.round(100 * TOLERANCE)}%. If both replicas have a gap
  in the window, it is also compared with their earlier answers.
- Self-scrapes are not judged around an election, where they jump. Nor is a
  target while its only replica is down, nor a window in which a target changes its spelling.`,
    table(['', 'wrong live', 'wrong afterwards', 'not judged'], rows),
    `Measured on ${new Date(run.beganMs).toISOString().slice(0, 10)}: ${machineText(environment)}, Prometheus
${run.versions.join(' and ')}.`,
  ];
  const title = isThisBuild ? 'Queries' : 'Queries on another build';
  return { title, blocks, result: { environment, verdicts, run } };
}
