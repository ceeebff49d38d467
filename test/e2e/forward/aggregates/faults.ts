import { delay, until } from '@tandem/testing';

import { settleAll } from '../../../harness/stage/cleanup.ts';
import { untilElected } from '../../../harness/stage/tandem-api.ts';
import { countOf } from './ask.ts';
import { BATCH, CLUSTER, type PhaseName, rawSeriesOf, WEB } from './plan.ts';
import type { Stage } from './stage.ts';

/** What happens at the start of each phase. Each fault is over when its function returns. */
export const FAULTS: Readonly<Record<PhaseName, (stage: Stage, faultMs: number) => Promise<unknown>>> = {
  steady: () => Promise.resolve(),
  // The pods stay as they are from here on.
  calm: () => Promise.resolve(),
  failover: async ({ elected, tandem }, faultMs) => {
    await elected.process.kill();
    await settleAll([untilElected(tandem.url, CLUSTER, 'b'), delay(faultMs)]);
    await elected.process.start();
  },
  'kill -9': async ({ aggregators }, faultMs) => {
    await settleAll(aggregators.map(({ process }) => process.kill()));
    await delay(faultMs);
    await settleAll(aggregators.map(({ process }) => process.start()));
  },
  'store outage': async ({ reduced }, faultMs) => {
    await reduced.process.stop();
    await delay(faultMs);
    await reduced.process.start();
  },
  "senders' backlog": async ({ aggregators }, faultMs) => {
    for (const { network } of aggregators) network.silence();
    await delay(faultMs);
    for (const { network } of aggregators) network.heal();
  },
  // The entry takes effect later, during other phases.
  'entry added': (stage) => stage.reload([WEB, BATCH]),
  'entry removed': async (stage) => {
    await untilOnly(stage, 'batch', 'aggregates');
    await stage.reload([WEB]);
    await untilOnly(stage, 'batch', 'raw series');
  },
};

/** Waits until a query at the reduced store sees a job in one form, and no longer in the other. */
export async function untilOnly(
  { reduced, tandem }: Stage,
  job: string,
  form: 'aggregates' | 'raw series',
): Promise<void> {
  const hasOnly = async (): Promise<boolean> => {
    const raw = await countOf(reduced.url, rawSeriesOf(job));
    const aggregates = await countOf(reduced.url, `{job="${job}",pod=""}`);
    return form === 'aggregates' ? aggregates > 0 && raw === 0 : raw > 0 && aggregates === 0;
  };
  const what = `only ${form} of ${job} in the reduced store`;
  await until(hasOnly, {
    what,
    detail: () => tandem.process.output.text.slice(-4000),
    timeoutMs: 180_000,
    intervalMs: 500,
  });
}
