import type { OverviewViews } from '@tandem/console/api/overview';

import { type ConsoleContext, type Handlers, Refused } from '../context.ts';

export function overviewHandlers(_context: ConsoleContext): Handlers<OverviewViews> {
  return { views: { overview: () => Promise.reject(new Refused(503, 'no instance has reported yet')) }, actions: {} };
}
