import { type AccessGuard, openSecurity } from '@tandem/access';
import type { RootLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from './config/schema.ts';

export const PASSWORD_WORKER = new URL('../../dist/bundle/password-worker.js', import.meta.url);

/** The name under which a separate console calls the alerts service is one of that service's own. */
export function alertsHostsOf(config: Partial<Pick<TandemConfig, 'console'>>): readonly string[] {
  const url = config.console?.alerts_url;
  return url === undefined ? [] : [url.hostname];
}

/** Loads the TLS settings, users and tenant credentials, if any. @throws {TandemError} if a file is invalid */
export function securityOf(config: TandemConfig, logger: RootLogger): Promise<AccessGuard> {
  return openSecurity(config, { logger, passwordWorker: PASSWORD_WORKER });
}
