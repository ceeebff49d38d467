import type { SystemActions, SystemViews } from '@tandem/console/api/system';

import type { ConsoleContext, Handlers } from '../context.ts';

export function systemHandlers(_context: ConsoleContext): Handlers<SystemViews, SystemActions> {
  return { views: {}, actions: {} };
}
