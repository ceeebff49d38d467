import type { Handlers } from '@tandem/admin/console/handlers';
import { alertsClientOf, alertsHandlers } from '@tandem/alerts/admin';
import type { Actions, Views } from '@tandem/api';
import { pairsHandlers } from '@tandem/pairs';
import { rulesHandlers } from '@tandem/rollup/admin';

import { adminContext } from '../operations/context.ts';
import { runApart } from '../operations/run-apart/run-apart.ts';
import type { ConsoleContext } from './context.ts';
import { overviewHandlers } from './overview/handlers.ts';
import { systemHandlers } from './system/handlers.ts';
import { whyHandlers } from './why-alert/handlers.ts';

export function allHandlers(context: ConsoleContext): Handlers<Omit<Views, 'session'>, Actions> {
  const admin = adminContext(context);
  const overview = overviewHandlers(context);
  const pairs = pairsHandlers(admin);
  const alerts = alertsHandlers(context, alertsClientOf(context));
  const rules = rulesHandlers({ ...context, ...admin, runApart });
  const why = whyHandlers(context);
  const system = systemHandlers(context);
  return {
    views: { ...overview.views, ...pairs.views, ...alerts.views, ...rules.views, ...why.views, ...system.views },
    actions: { ...pairs.actions, ...alerts.actions, ...system.actions },
  };
}
