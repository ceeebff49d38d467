import { atOnce } from '@tandem/admin/console/at-once';
import type { Caller, Handlers } from '@tandem/admin/console/handlers';
import { limitedLog } from '@tandem/admin/console/limited-log';
import { pointInTime } from '@tandem/admin/text/point-in-time';
import type { AlertWhy, WhyViews } from '@tandem/api/why';
import { admitToTenant, runApart, type Running, runningRulesOf } from '@tandem/rule-tools';

import { explainAlert, type WhySources } from '../why-alert/explain-alert.ts';
import { readAlert } from '../why-alert/question.ts';
import type { ConsoleContext } from './context.ts';

interface Asked {
  readonly query: URLSearchParams;
  readonly running: Running;
  readonly request: Caller['request'];
  /** Runs the costly part, or refuses it. */
  readonly limited: <T>(work: () => Promise<T>) => Promise<T>;
}

export function whyHandlers(context: ConsoleContext): Pick<Handlers<WhyViews>, 'views'> {
  const running = runningRulesOf(context);
  // After a page, several people follow its link at once. Each gets an answer, but only some get the samples.
  const questions = atOnce(8, 'other questions are being answered, so try again in a moment');
  const limited = atOnce(2, 'they are being read for other questions, so ask again in a moment');
  return {
    views: {
      whyAlert: (query, { request }) =>
        questions(async () => whyAlert(context, { query, request, limited, running: await running.current() })),
    },
  };
}

/** Every reader of the console sees alerts, but only those who may see a tenant's series get values and replicas. */
function whyAlert(context: ConsoleContext, { query, running, request, limited }: Asked): Promise<AlertWhy> {
  const { log, stopping } = context;
  const config = context.config();
  const nowMs = context.now();
  const alert = readAlert(query.get('alert') ?? '', query.getAll('labels'));
  const own = String(request.headers[config.ingest.tenant_header.toLowerCase()] ?? '');
  const tenant = [query.get('tenant'), alert.tenant, own].find(Boolean) ?? config.ingest.default_tenant;
  const at = query.get('at') ?? '';
  const atMs = at === '' ? nowMs : Math.min(nowMs, pointInTime(at, nowMs));
  const replay: WhySources['replay'] = async (task) => {
    await admitToTenant(context, request.headers, tenant);
    return limited(() => runApart(log, { name: 'replay', request: task }, AbortSignal.any([request.signal, stopping])));
  };
  const sources = { log: limitedLog(log, [request.signal, stopping]), config, running, replay, nowMs };
  return explainAlert(sources, { ...alert, id: query.get('id') ?? undefined, tenant, atMs });
}
