import type { Handlers } from '@tandem/admin/console/handlers';
import type { Overview, OverviewViews } from '@tandem/api/overview';
import type { WhyViews } from '@tandem/api/why';

import { judgeOverview } from '../findings/overview.ts';
import { factsReader } from '../findings/read-facts.ts';
import type { ConsoleContext } from './context.ts';
import { type InstallationViews, systemViews } from './system.ts';
import { whyHandlers } from './why-alert.ts';

export function doctorHandlers(context: ConsoleContext): Handlers<OverviewViews & InstallationViews & WhyViews> {
  const readFacts = factsReader(context);
  const overview = (): Promise<Overview> => readFacts().then(judgeOverview);
  return {
    views: { overview, ...systemViews(context), ...whyHandlers(context).views },
    actions: {},
  };
}
