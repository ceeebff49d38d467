import { type RootLogger } from '@tandem/runtime/telemetry';

import type { WebSecurity } from './web-security.ts';

/**
 * What a web configuration asks for; what reads it is loaded only where there is one.
 *
 * @throws {TandemError} `TANDEM_SERVER_WEB_CONFIG` when the file cannot be used
 */
export async function openWebSecurity(file: string | undefined, logger: RootLogger): Promise<WebSecurity | undefined> {
  if (file === undefined) return undefined;
  const { WebSecurity: Security } = await import('./web-security.ts');
  return new Security(file, logger.child({ component: 'web' }));
}
