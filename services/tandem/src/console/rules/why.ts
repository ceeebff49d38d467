import type { AlertWhy } from '@tandem/api/why';

import { runApart } from '../../operations/rules/run-apart.ts';
import type { Running } from '../../operations/rules/running-rules.ts';
import { explainAlert, type WhySources } from '../../operations/why-alert/explain-alert.ts';
import { readAlert } from '../../operations/why-alert/question.ts';
import { pointInTime } from '../../text/point-in-time.ts';
import type { Caller, ConsoleContext } from '../context.ts';
import { limitedLog } from '../limited-log.ts';
import { admitToTenant } from './tenant-access.ts';

interface Asked {
  readonly query: URLSearchParams;
  readonly running: Running;
  readonly request: Caller['request'];
  /** Runs the costly part, or refuses it. */
  readonly limited: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Every reader of the console sees alerts, but only those who may see a tenant's series get values and replicas. */
export function whyAlert(context: ConsoleContext, { query, running, request, limited }: Asked): Promise<AlertWhy> {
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
