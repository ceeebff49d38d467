import type { TenantKeys, WebSection } from '../config.ts';
import type { RequestKind } from '../requests/request-kind.ts';
import { credentialsOf } from './credentials.ts';

type Role = 'steerer' | 'sender' | 'tenant' | 'reader';

export interface AccessConfig {
  readonly web: Pick<WebSection, 'steering_users' | 'sending_users'>;
  readonly ingest: TenantKeys;
}

/** Whether roles are configured. Without them, every user but those of ingest.credentials may use every route. */
export function hasRoles({ web }: AccessConfig): boolean {
  return web.steering_users !== undefined;
}

/** A tenant's user is confined to its tenants unless it is named as a steerer, because the other roles see them all. */
export function roleOf(config: AccessConfig, user: string): Role {
  const { web, ingest } = config;
  if (web.steering_users?.includes(user) === true) return 'steerer';
  const credentials = credentialsOf(ingest, user);
  if (credentials.length > 0) return credentials.some(({ any_tenant: any }) => any) ? 'sender' : 'tenant';
  if (web.sending_users?.includes(user) === true) return 'sender';
  return hasRoles(config) ? 'reader' : 'steerer';
}

const ALLOWED: Readonly<Record<Exclude<Role, 'steerer'>, readonly RequestKind[]>> = {
  reader: ['federation', 'health', 'metrics', 'other-read'],
  sender: ['samples', 'alerts', 'federation', 'health', 'metrics'],
  tenant: ['samples', 'alerts', 'federation', 'health'],
};

export function mayRequest(role: Role, kind: RequestKind): boolean {
  return role === 'steerer' || ALLOWED[role].includes(kind);
}

/** Explains a refusal to a user who is not a steerer. */
export function limitOf(role: Role): string {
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
  const { mode } = config.console;
  if (user === undefined && config.ingest.credentials.length > 0 && mode === undefined) {
    return closed('the console shows all tenants, so with ingest.credentials it needs users or console.mode');
  }
  const role = user === undefined ? 'steerer' : roleOf(config, user);
  if (role === 'sender' || role === 'tenant') return closed(limitOf(role));
  if (mode === 'read-only') return { steering: 'the console is read-only: see console.mode' };
  return role === 'reader' ? { steering: limitOf(role) } : {};
}

function closed(reason: string): ConsoleLimits {
  return { reading: reason, steering: reason };
}
