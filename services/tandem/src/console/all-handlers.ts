import type { Handlers } from '@tandem/admin/console/handlers';
import { serveOperations } from '@tandem/admin/console/serve-operations';
import { alertsClientOf, alertsHandlers } from '@tandem/alerts/admin';
import type { Actions, Views } from '@tandem/api';
import { doctorHandlers } from '@tandem/doctor';
import { openRejectsOf, rejectsHandlers } from '@tandem/forward/admin';
import { pairsHandlers } from '@tandem/pairs';
import { rulesHandlers } from '@tandem/rule-tools';
import { printConfig } from '@tandem/runtime/config';

import { OPERATIONS } from '../catalogue.ts';
import type { ProcessContext } from '../process/context.ts';
import { tandemSchema } from '../setup/config/schema.ts';
import { forwardSettings } from '../setup/config/service-settings.ts';
import { installationOf } from '../setup/installation.ts';
import { describeVersion } from '../version.ts';

export function allHandlers(context: ProcessContext): Handlers<Omit<Views, 'session'>, Actions> {
  const pairs = pairsHandlers(context);
  const alerts = alertsHandlers(context, alertsClientOf(context));
  const rules = rulesHandlers(context);
  const forward = { ...context, forwardSettings: () => forwardSettings(context.config()) };
  const openRejects = openRejectsOf(forward);
  const rejects = rejectsHandlers(forward, openRejects);
  const doctor = doctorHandlers({
    ...context,
    installation: () => installationOf(context.config()),
    configuration: () => ({
      yaml: printConfig(tandemSchema, context.config()),
      awaitingRestart: context.awaitingRestart(),
    }),
    build: describeVersion(),
    openRejects,
  });
  const operations = serveOperations(OPERATIONS, context);
  return {
    views: { ...operations.views, ...doctor.views, ...pairs.views, ...alerts.views, ...rules.views, ...rejects.views },
    actions: { ...operations.actions, ...pairs.actions, ...alerts.actions, ...rejects.actions },
  };
}
