import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { judgeAggregates } from '../../e2e/forward/aggregates/outcome.ts';
import { type Run, runScenario } from '../../e2e/forward/aggregates/run.ts';
import { withStage } from '../../e2e/forward/aggregates/stage.ts';
import { RESULTS } from '../../harness/report/report.ts';
import { PLAN, TOLERANCE } from './plan.ts';
import { secondTandem } from './second-tandem.ts';
import { vmagents } from './vmagent.ts';

const LOG_FILE = join(RESULTS, 'aggregates.log');

export interface Outcome {
  readonly run: Run;
  readonly findings: readonly string[];
  readonly restarts: number;
  readonly replacements: number;
  readonly prometheus: string;
}

export function runAggregates(report: (message: string) => void): Promise<Outcome> {
  return withStage(PLAN, [secondTandem(PLAN), ...vmagents(PLAN)], async (stage) => {
    const { output } = stage.tandem.process;
    mkdirSync(RESULTS, { recursive: true });
    writeFileSync(LOG_FILE, output.text);
    output.onLine((line) => appendFileSync(LOG_FILE, `${line}\n`));
    const stores = [stage.raw, ...stage.aggregators.map(({ store }) => store)].map(({ url }) => url);
    report(`aggregates: started, Tandem is at ${stage.tandem.url} and the stores are at ${stores.join(', ')}`);
    const run = await runScenario(stage, (message) => report(`aggregates: ${message}`));
    const { restarts, replacements } = stage.pods;
    const { findings, excuses } = judgeAggregates(run, { exact: TOLERANCE, 'whole run': TOLERANCE });
    excuses.print('the aggregates');
    return { run, findings, restarts, replacements, prometheus: stage.raw.version };
  });
}
