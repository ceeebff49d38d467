import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { isTenant, TENANT_RULE } from '@tandem/records';

import { CommandExit } from '../config/command-exit.ts';

/** The tenant that `--tenant` names; `undefined`: none. @throws {CommandExit} 2 where no request can be of it */
export function tenantFlag(text: string | undefined): string | undefined {
  if (text === undefined || isTenant(text)) return text;
  throw new CommandExit(EXIT_CODES.usage, `--tenant: expected ${TENANT_RULE}, got ${JSON.stringify(text)}`);
}
