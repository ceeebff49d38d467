import type { IncomingHttpHeaders } from 'node:http';

import { Refused } from '@tandem/admin/refused';

import type { RulesContext } from './context.ts';

export const FEDERATE_PATH = '/federate';

interface Admitted {
  readonly tenant: string;
  /** The headers that the route would see. */
  readonly headers: IncomingHttpHeaders;
}

/**
 * Lets those see a tenant's series whom `/federate` would serve. A tenant that a gateway has set cannot be overridden.
 *
 * @param wanted empty for the caller's own tenant
 * @throws {Refused}
 */
export async function admitToTenant(
  { config, security }: Pick<RulesContext, 'config' | 'security'>,
  own: IncomingHttpHeaders,
  wanted: string,
): Promise<Admitted> {
  const { ingest } = config();
  const name = ingest.tenant_header.toLowerCase();
  if (wanted !== '' && (own[name] ?? '') !== '' && own[name] !== wanted) {
    throw new Refused(403, `your requests carry another tenant in ${name}`);
  }
  const asked = wanted === '' ? own : { ...own, [name]: wanted };
  const admission = await security?.admit({ method: 'GET', path: FEDERATE_PATH, route: FEDERATE_PATH, headers: asked });
  if (admission?.outcome === 'refused') {
    const { status, body = '' } = admission.response;
    const reason = Buffer.from(body).toString().trim();
    throw new Refused(status === 401 ? 403 : status, `${FEDERATE_PATH} would refuse you: ${reason}`);
  }
  const headers = admission?.headers ?? asked;
  return { headers, tenant: String(headers[name] ?? '') || ingest.default_tenant };
}
