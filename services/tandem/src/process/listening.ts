import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { hasAlertmanagerFiles, isInherited, leaveMark, markIfNew, removeMark } from '@tandem/admin/log/storage-folder';
import { type Address, ENV_DEFAULT_LISTEN_HOST, parseAddress } from '@tandem/runtime/config/address';
import type { ServerSecurity } from '@tandem/runtime/server';

const LOOPBACK = '127.0.0.1';

type Guard = Pick<ServerSecurity, 'asksForPassword' | 'tls'>;

export interface ListeningRequest {
  /** The address that the operator has named, if any. */
  readonly named: Address | undefined;
  readonly defaultPort: number;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether `web.listen_address` applies to the command. `tandem alerts` has only the flag. */
  readonly hasKey: boolean;
  readonly security: Guard | undefined;
  /** `storage.path` */
  readonly folder: string;
  /** Whether the process stores data there. A service on Kafka may need no disk, and then gets no folder. */
  readonly needsFolder: boolean;
  /** Where an Alertmanager may have left its files, if that is not `folder`. */
  readonly snapshotFolder?: string;
}

/** Where a process listens, and why. */
export interface Listening extends Pick<ListeningRequest, 'hasKey' | 'security'> {
  readonly address: Address;
  readonly reason: 'named' | 'users' | 'no-users';
}

/**
 * Chooses the address that the operator has named, or else all interfaces with users and loopback without. It notes in
 * the folder what later starts need to know, so it must be called before anything else is stored there.
 *
 * @throws {CommandExit} 2 if loopback would cut off senders that have reached this installation before
 */
export function chooseListening(request: ListeningRequest): Listening {
  const { folder, defaultPort } = request;
  const listening = listeningOf(request);
  const wideMark = `all-interfaces-${defaultPort}`;
  if (listening.reason === 'no-users') {
    const formerUse = formerUseOf(request, wideMark);
    if (formerUse !== undefined) throw addressRefusal(listening, formerUse);
  }
  if (request.needsFolder || existsSync(folder)) {
    if (!hasAlertmanagerFiles(request.snapshotFolder ?? folder)) markIfNew(folder);
    if (listening.reason === 'users') leaveMark(folder, wideMark);
    else removeMark(folder, wideMark);
  }
  return listening;
}

function listeningOf(request: ListeningRequest): Listening {
  const { defaultPort: port, hasKey, security } = request;
  const named = request.named ?? addressOnDefaultHost(request);
  if (named !== undefined) return { address: named, reason: 'named', hasKey, security };
  if (hasUsers(security)) return { address: { host: '', port }, reason: 'users', hasKey, security };
  return { address: { host: LOOPBACK, port }, reason: 'no-users', hasKey, security };
}

/** @throws {CommandExit} 2 if the variable is not a host */
function addressOnDefaultHost({ environment, defaultPort }: ListeningRequest): Address | undefined {
  const host = environment[ENV_DEFAULT_LISTEN_HOST] ?? '';
  if (host === '') return undefined;
  const address = parseAddress(`${host === '*' ? '' : host}:${defaultPort}`);
  if (address !== undefined) return address;
  throw CommandExit.usage(
    `${ENV_DEFAULT_LISTEN_HOST}: expected * or a host without a port, such as 127.0.0.1 or [::1], got "${host}"`,
  );
}

function hasUsers(security: Guard | undefined): boolean {
  return security?.asksForPassword === true || security?.tls?.verifiesEveryClient?.() === true;
}

/** Says who has listened on all interfaces by default with these folders, if anybody has. */
function formerUseOf({ folder, snapshotFolder = folder }: ListeningRequest, wideMark: string): string | undefined {
  const ofAlertmanager = [snapshotFolder, folder].find(hasAlertmanagerFiles);
  if (ofAlertmanager !== undefined) return `Alertmanager has used "${resolve(ofAlertmanager)}"`;
  if (isInherited(folder)) return `an earlier release has used "${resolve(folder)}"`;
  return existsSync(join(folder, wideMark)) ? 'this service had users at its last start' : undefined;
}

/** @param formerUse says who has listened on all interfaces before */
export function addressRefusal(listening: Listening, formerUse: string): CommandExit {
  const { port } = listening.address;
  return CommandExit.usage(
    `cannot choose the listen address: ${formerUse}, so senders on other machines may rely on it, but without users ` +
      `Tandem listens on loopback. To listen on all interfaces, add ${lineFor(listening, `:${port}`)}. ` +
      `To listen on loopback, add ${lineFor(listening, `${LOOPBACK}:${port}`)}.`,
  );
}

function lineFor({ hasKey }: Listening, address: string): string {
  const flag = `--web.listen-address=${address}`;
  return hasKey ? `${flag} or "web: { listen_address: '${address}' }"` : flag;
}

/** Returns what the log says beside an address that the operator has not named. */
export function listeningNote(listening: Listening): string | undefined {
  const { reason, address } = listening;
  if (reason === 'named') return undefined;
  if (reason === 'users')
    return 'on all interfaces, because there are users; --web.listen-address names another address';
  return `only this machine can connect, because there are no users; for others, set up users or add --web.listen-address=:${address.port}`;
}

/**
 * Keeps a process closed that listens on all interfaces only because of its users, if those are removed while it runs.
 * Senders retry after a 503.
 */
export function whileUsersLast(listening: Listening, inner: ServerSecurity): ServerSecurity {
  if (listening.reason !== 'users') return inner;
  const remedy = `put them back, or restart with --web.listen-address=:${listening.address.port} to let everybody in`;
  const response = { status: 503, body: `the users have been removed from the web configuration: ${remedy}\n` };
  return {
    tls: inner.tls,
    headers: () => inner.headers(),
    admit: (request) => (hasUsers(listening.security) ? inner.admit(request) : { outcome: 'refused', response }),
  };
}
