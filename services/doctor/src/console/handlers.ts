import type { Handlers } from '@tandem/admin/console/handlers';
import { sharedRead, WAIT_MS } from '@tandem/admin/console/shared-read';
import type { Overview, OverviewViews } from '@tandem/api/overview';
import type { WhyViews } from '@tandem/api/why';
import { pairsReaderOf } from '@tandem/pairs';

import { judgeOverview } from '../findings/overview.ts';
import { factsReader } from '../findings/read-facts.ts';
import { lossesReader } from '../losses/read-losses.ts';
import type { ConsoleContext } from './context.ts';
import { type InstallationViews, systemViews } from './system.ts';
import { whyHandlers } from './why-alert.ts';

const LOSSES_FRESH_MS = 10_000;

export function doctorHandlers(context: ConsoleContext): Handlers<OverviewViews & InstallationViews & WhyViews> {
  const readFacts = factsReader(context);
  const overview = (): Promise<Overview> => readFacts().then(judgeOverview);
  const sources = { pairs: () => pairsReaderOf(context).read(), rejects: context.openRejects, timeoutMs: WAIT_MS };
  const losses = sharedRead(LOSSES_FRESH_MS, lossesReader(context, sources));
  return {
    views: { overview, losses, ...systemViews(context), ...whyHandlers(context).views },
    actions: {},
  };
}
