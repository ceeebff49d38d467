import { firstFew } from '@tandem/admin/text/words';
import { TandemError } from '@tandem/runtime/errors';
import type { RootLogger } from '@tandem/runtime/telemetry';

import type { WebSection } from './config.ts';
import { AccessGuard } from './guards/access-guard.ts';
import type { WebFile } from './guards/web-file.ts';
import { passwordThread } from './users/password-thread.ts';
import { type AccessConfig, hasRoles, namedUsers, usersWithoutRole } from './users/roles.ts';

/** What the process provides. */
interface SecurityHost {
  readonly logger: RootLogger;
  /** The file that `password-worker.ts` is bundled into. */
  readonly passwordWorker: URL;
}

/** Loads the TLS settings, users and tenant credentials, if any. @throws {TandemError} if a file is invalid */
export async function openSecurity(
  { web, ingest }: { readonly web: WebSection; readonly ingest: AccessConfig['ingest'] },
  host: SecurityHost,
): Promise<AccessGuard> {
  const source = { file: web.config_file, setting: 'web.config_file' };
  const guard = await openWebSecurity(source, { web, ingest }, host);
  if (ingest.credentials.some(({ username }) => username !== undefined) && !guard.asksForPassword) {
    throw new TandemError(
      'TANDEM_SERVER_CREDENTIALS',
      `cannot use the users of ingest.credentials: ${lackOfUsers(source)}`,
    );
  }
  return guard;
}

interface WebSource {
  readonly file: string | undefined;
  /** The key or flag that names the file. */
  readonly setting: string;
  readonly routePrefix?: string;
}

/**
 * Like `openSecurity`, for a process that has a web configuration of its own, in which tenants need not have users.
 *
 * @throws {TandemError} if a file is invalid, or there are roles and no users
 */
export async function openWebSecurity(
  source: WebSource,
  access: AccessConfig,
  host: SecurityHost,
): Promise<AccessGuard> {
  const { file, routePrefix = '' } = source;
  const web = file === undefined ? undefined : await openWebFile(file, access, host);
  if (hasRoles(access) && web?.hasUsers !== true) {
    throw new TandemError('TANDEM_SERVER_WEB_CONFIG', `cannot use web.steering_users: ${lackOfUsers(source)}`);
  }
  return new AccessGuard({ access, web, routePrefix });
}

/**
 * Of several users, one is probably a person who has to silence alerts, and only the operator knows which. Users can be
 * added while Tandem runs, so a refusal would come at some later restart, and stop samples and pages too.
 */
function steeringWarnings(access: AccessConfig, users: readonly string[]): readonly string[] {
  const candidates = usersWithoutRole(access, users);
  if (hasRoles(access) || users.length < 2 || candidates.length === 0) return [];
  return [
    `none of the users (${firstFew(candidates, 5)}) may silence alerts or steer pairs. Name those who may in ` +
      'tandem.yaml, as "web: { steering_users: [NAME] }", or give "tandem alerts" --tandem.web.steering-users=NAME',
  ];
}

/** The implementation is imported only if there is a file. */
async function openWebFile(file: string, access: AccessConfig, host: SecurityHost): Promise<WebFile> {
  const { WebFile: Opened } = await import('./guards/web-file.ts');
  return new Opened(file, host.logger.child({ component: 'web' }), {
    namedUsers: namedUsers(access),
    warningsOf: (users) => steeringWarnings(access, users),
    compare: passwordThread(host.passwordWorker),
  });
}

function lackOfUsers({ file, setting }: WebSource): string {
  return file === undefined ? `${setting}, which defines the users, is not set` : `"${file}" has no basic_auth_users`;
}
