import type { PairsActions, PairsViews } from '@tandem/console/api/pairs';

import type { ConsoleContext, Handlers } from '../context.ts';

export function pairsHandlers(_context: ConsoleContext): Handlers<PairsViews, PairsActions> {
  return { views: {}, actions: {} };
}
