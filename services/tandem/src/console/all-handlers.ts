import type { Actions, Views } from '@tandem/api';

import { alertsClientOf } from '../operations/alerts-api/client.ts';
import { alertsHandlers } from './alerts/handlers.ts';
import type { ConsoleContext, Handlers } from './context.ts';
import { overviewHandlers } from './overview/handlers.ts';
import { pairsHandlers } from './pairs/handlers.ts';
import { rulesHandlers } from './rules/handlers.ts';
import { systemHandlers } from './system/handlers.ts';

export function allHandlers(context: ConsoleContext): Handlers<Omit<Views, 'session'>, Actions> {
  const overview = overviewHandlers(context);
  const pairs = pairsHandlers(context);
  const alerts = alertsHandlers(context, alertsClientOf(context));
  const rules = rulesHandlers(context);
  const system = systemHandlers(context);
  return {
    views: { ...overview.views, ...pairs.views, ...alerts.views, ...rules.views, ...system.views },
    actions: { ...pairs.actions, ...alerts.actions, ...system.actions },
  };
}
