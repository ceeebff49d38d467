import type { RulesActions, RulesViews } from '@tandem/console/api/rules';

import type { ConsoleContext, Handlers } from '../context.ts';

export function rulesHandlers(_context: ConsoleContext): Handlers<RulesViews, RulesActions> {
  return { views: {}, actions: {} };
}
