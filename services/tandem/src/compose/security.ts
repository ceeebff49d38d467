import { type ServerSecurity } from '@tandem/runtime/server';
import { type RootLogger } from '@tandem/runtime/telemetry';
import { type TandemConfig } from '../config/schema.ts';
import { TenantSecurity } from '../credentials/tenant-security.ts';
import { openWebSecurity } from '../web-config/open-web-security.ts';

/** Users, TLS and tenants of a process, where there are any. @throws {TandemError} when a file of theirs cannot be used */
export async function openSecurity(
  { web, ingest }: TandemConfig,
  logger: RootLogger,
): Promise<ServerSecurity | undefined> {
  const security = await openWebSecurity(web.config_file, logger);
  if (ingest.credentials.length === 0) return security;
  return new TenantSecurity({ ingest, web: security, logger: logger.child({ component: 'web' }) });
}
