import type { RootLogger } from '@tandem/runtime/telemetry';

import type { WebSecurity } from './web-security.ts';

/**
 * Loads a web configuration file. The implementation is imported only if there is one.
 *
 * @throws {TandemError} `TANDEM_SERVER_WEB_CONFIG` if the file is invalid
 */
export async function openWebSecurity(file: string | undefined, logger: RootLogger): Promise<WebSecurity | undefined> {
  if (file === undefined) return undefined;
  const { WebSecurity: Security } = await import('./web-security.ts');
  return new Security(file, logger.child({ component: 'web' }));
}
