import type { Handlers } from '@tandem/admin/console/handlers';
import type { OverviewViews } from '@tandem/api/overview';

import { overviewReader } from '../../operations/health/overview.ts';
import type { ConsoleContext } from '../context.ts';

export function overviewHandlers(context: ConsoleContext): Handlers<OverviewViews> {
  return { views: { overview: overviewReader(context) }, actions: {} };
}
