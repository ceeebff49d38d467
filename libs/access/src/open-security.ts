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
 * @throws {TandemError} if a file is invalid, there are roles and no users, or several users and no roles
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
  requireSteeringUsers(access, web?.users ?? []);
  return new AccessGuard({ access, web, routePrefix });
}

/** Of several users, one is probably a person who has to silence alerts, and only the operator knows which. */
function requireSteeringUsers(access: AccessConfig, users: readonly string[]): void {
  const candidates = usersWithoutRole(access, users);
  if (hasRoles(access) || users.length < 2 || candidates.length === 0) return;
  throw new TandemError(
    'TANDEM_SERVER_WEB_CONFIG',
    `cannot tell who may silence alerts and steer pairs: there are several users (${firstFew(candidates, 5)}), and ` +
      'web.steering_users is not set. Add "web: { steering_users: [NAME] }" to tandem.yaml, or set ' +
      'TANDEM_WEB_STEERING_USERS=NAME, or give "tandem alerts" the flag --tandem.web.steering-users=NAME. ' +
      'The other users can still send and read',
  );
}

/** The implementation is imported only if there is a file. */
async function openWebFile(file: string, access: AccessConfig, host: SecurityHost): Promise<WebFile> {
  const { WebFile: Opened } = await import('./guards/web-file.ts');
  return new Opened(file, host.logger.child({ component: 'web' }), {
    namedUsers: namedUsers(access),
    compare: passwordThread(host.passwordWorker),
  });
}

function lackOfUsers({ file, setting }: WebSource): string {
  return file === undefined ? `${setting}, which defines the users, is not set` : `"${file}" has no basic_auth_users`;
}
