// Who may do what, and as which tenant. A test compares `decide` with the manual's table of roles.
import type { TenantKeys, WebSection } from '../config.ts';
import type { RequestKind } from '../requests/request-kind.ts';
import { type Credential, credentialsOf } from './credentials.ts';

export interface AccessConfig {
  readonly web: Partial<Pick<WebSection, 'steering_users' | 'sending_users' | 'open_health_checks' | 'open_metrics'>>;
  readonly ingest: TenantKeys & { readonly default_tenant: string };
}

/**
 * Who sent a request. It is `anybody` on a server without users. On one with users, it is `anonymous` without
 * credentials, and an `impostor` with wrong ones.
 */
export type Identity =
  | { readonly is: 'user'; readonly user: string }
  | { readonly is: 'token'; readonly credentials: readonly Credential[] }
  | { readonly is: 'anybody' | 'anonymous' | 'impostor' };

/** An allowed request has a tenant if it is about one tenant's data and credentials or a trusted header name it. */
export type Decision =
  | { readonly outcome: 'allowed'; readonly tenant?: string }
  | { readonly outcome: 'forbidden'; readonly reason: string }
  | { readonly outcome: 'unknown' };

/** A `member` is in no list while `web.sending_users` is unset, so it may be a sender as well as a person. */
type Role = 'steerer' | 'member' | 'sender' | 'tenant' | 'reader';

const ALLOWED: Readonly<Record<Exclude<Role, 'steerer'>, readonly RequestKind[]>> = {
  member: ['samples', 'alerts', 'federation', 'health', 'metrics', 'other-read'],
  reader: ['federation', 'health', 'metrics', 'other-read'],
  sender: ['samples', 'alerts', 'federation', 'health', 'metrics'],
  tenant: ['samples', 'alerts', 'federation', 'health'],
};
const OF_ONE_TENANT: readonly RequestKind[] = ['samples', 'alerts', 'federation'];

const ALLOW: Decision = { outcome: 'allowed' };
const UNKNOWN: Decision = { outcome: 'unknown' };

/** @param named the tenant in the request's header, or empty */
export function decide(config: AccessConfig, identity: Identity, kind: RequestKind, named: string): Decision {
  if (identity.is === 'impostor') return UNKNOWN;
  if (isOpen(config, kind)) return ALLOW;
  switch (identity.is) {
    case 'anonymous':
      return UNKNOWN;
    case 'anybody':
      return config.ingest.credentials.length > 0 ? UNKNOWN : asTenant(config, [], kind, named);
    case 'token': {
      const { credentials } = identity;
      return ALLOWED[roleOfCredentials(credentials)].includes(kind)
        ? asTenant(config, credentials, kind, named)
        : UNKNOWN;
    }
    case 'user':
      return decideForUser(config, identity.user, kind, named);
  }
}

function isOpen({ web }: AccessConfig, kind: RequestKind): boolean {
  return (kind === 'health' && web.open_health_checks !== false) || (kind === 'metrics' && web.open_metrics === true);
}

function decideForUser(config: AccessConfig, user: string, kind: RequestKind, named: string): Decision {
  const role = roleOf(config, user);
  const credentials = credentialsOf(config.ingest, user);
  if (role !== 'steerer' && !ALLOWED[role].includes(kind)) return { outcome: 'forbidden', reason: limitOf(role, user) };
  // Only a list can say that a user without a tenant is meant to reach the series of all of them.
  const isListed = credentials.length > 0 || role === 'steerer' || role === 'sender';
  if (!isListed && needsTenant(config, kind)) {
    const reason =
      'the user has no tenant: list it in ingest.credentials, or in web.sending_users to reach all tenants';
    return { outcome: 'forbidden', reason };
  }
  return asTenant(config, credentials, kind, named);
}

/** Credentials with tenants get the one that the header names, or else their first. For all others the header decides. */
function asTenant({ ingest }: AccessConfig, own: readonly Credential[], kind: RequestKind, named: string): Decision {
  if (!OF_ONE_TENANT.includes(kind)) return ALLOW;
  // The default tenant's alerts have no tenant, whether or not the header names it, and neither have those of its rules.
  if (ingest.credentials.length === 0 && named === ingest.default_tenant) return ALLOW;
  if (own.length === 0 || own.some(({ any_tenant: any }) => any)) {
    return named === '' ? ALLOW : { outcome: 'allowed', tenant: named };
  }
  const tenant = (named === '' ? own[0] : own.find((credential) => credential.tenant === named))?.tenant;
  if (tenant !== undefined) return { outcome: 'allowed', tenant };
  const reason = `the credentials do not belong to the tenant in ${ingest.tenant_header.toLowerCase()}`;
  return { outcome: 'forbidden', reason };
}

/** Whether the request is about the series of one tenant, which only credentials or a role can name. */
export function needsTenant({ ingest }: AccessConfig, kind: RequestKind): boolean {
  return ingest.credentials.length > 0 && (kind === 'samples' || kind === 'federation');
}

/** A token has at most the rights of a sending user. */
export function takesToken(kind: RequestKind): boolean {
  return ALLOWED.sender.includes(kind);
}

/** Whether the operator has said who may steer. */
export function hasRoles({ web }: AccessConfig): boolean {
  return web.steering_users !== undefined;
}

export function usersWithoutRole(config: AccessConfig, users: readonly string[]): readonly string[] {
  return users.filter((user) => roleOf(config, user) === 'member');
}

/** Lists the users that the configuration names, each with its key. */
export function namedUsers({ web, ingest }: AccessConfig): readonly (readonly [user: string, key: string])[] {
  const lists = {
    'web.steering_users': web.steering_users ?? [],
    'web.sending_users': web.sending_users ?? [],
    'ingest.credentials': ingest.credentials.flatMap(({ username }) => username ?? []),
  };
  return Object.entries(lists).flatMap(([key, users]) => users.map((user) => [user, key] as const));
}

/** A tenant's user is confined to its tenants unless it is named as a steerer, because the other roles see them all. */
function roleOf(config: AccessConfig, user: string): Role {
  const { web, ingest } = config;
  if (web.steering_users?.includes(user) === true) return 'steerer';
  const credentials = credentialsOf(ingest, user);
  if (credentials.length > 0) return roleOfCredentials(credentials);
  if (web.sending_users === undefined) return 'member';
  return web.sending_users.includes(user) ? 'sender' : 'reader';
}

function roleOfCredentials(credentials: readonly Credential[]): 'sender' | 'tenant' {
  return credentials.some(({ any_tenant: any }) => any) ? 'sender' : 'tenant';
}

/** Explains a refusal to a user who is not a steerer. */
function limitOf(role: Role, user: string): string {
  if (role === 'member') {
    return (
      'this user may only send and read. If it is a person and no sender has its password, ' +
      `name it in tandem.yaml and restart: web: { steering_users: [${JSON.stringify(user)}] }`
    );
  }
  if (role === 'tenant') {
    return (
      'this user belongs to a tenant, and may only send its samples and alerts and read its /federate. ' +
      'All else covers every tenant: use a user who is not in ingest.credentials'
    );
  }
  return role === 'reader'
    ? 'this user may only read: see web.steering_users and web.sending_users'
    : 'this user may only send samples and alerts: see web.sending_users and ingest.credentials';
}

export interface ConsoleAccess extends AccessConfig {
  readonly console: { readonly mode?: 'full' | 'read-only' | 'disabled' | undefined };
}

/** The reasons why a client may not do something in the console. Each is undefined if it may. */
interface ConsoleLimits {
  readonly reading?: string;
  readonly steering?: string;
}

/** @param user undefined if the server has no users */
export function consoleLimits(config: ConsoleAccess, user: string | undefined): ConsoleLimits {
  const ofMode = config.console.mode === 'read-only' ? { steering: 'the console is read-only: see console.mode' } : {};
  if (user === undefined) return ofMode;
  const role = roleOf(config, user);
  if (role === 'steerer') return ofMode;
  const reason = limitOf(role, user);
  return role === 'sender' || role === 'tenant'
    ? { reading: reason, steering: reason }
    : { steering: reason, ...ofMode };
}
