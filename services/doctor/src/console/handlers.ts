import type { Handlers } from '@tandem/admin/console/handlers';
import type { OverviewViews } from '@tandem/api/overview';
import type { WhyViews } from '@tandem/api/why';

import { overviewReader } from '../findings/overview.ts';
import type { ConsoleContext } from './context.ts';
import { type InstallationViews, systemViews } from './system.ts';
import { whyHandlers } from './why-alert.ts';

export function doctorHandlers(context: ConsoleContext): Handlers<OverviewViews & InstallationViews & WhyViews> {
  return {
    views: { overview: overviewReader(context), ...systemViews(context), ...whyHandlers(context).views },
    actions: {},
  };
}
