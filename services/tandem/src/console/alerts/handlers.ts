import type { AlertsActions, AlertsViews } from '@tandem/console/api/alerts';

import type { ConsoleContext, Handlers } from '../context.ts';

export function alertsHandlers(_context: ConsoleContext): Handlers<AlertsViews, AlertsActions> {
  return { views: {}, actions: {} };
}
