import { randomBytes } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { hostname, networkInterfaces } from 'node:os';

import type { ListenAddress } from '@tandem/runtime/server';

import type { AlertsInstance } from '../service/options.ts';

/** Names this instance, and says where other processes reach its API. */
export function thisInstance(
  naming: PeerNaming,
  { host, port }: ListenAddress,
  { isTls, routePrefix, version }: ApiFacts,
): AlertsInstance {
  const machineAddress = machineAddresses().find((address) => !address.startsWith('fe80:'));
  const random = randomBytes(4).toString('hex');
  const instance = alertsInstance(naming, { hostname: hostname(), machineAddress, webPort: port, random, version });
  // An ephemeral port is not known yet.
  if (port === 0) return instance;
  const name = host === '' || host === '0.0.0.0' || host === '::' ? (machineAddress ?? 'localhost') : host;
  const apiUrl = `${isTls ? 'https' : 'http'}://${name.includes(':') ? `[${name}]` : name}:${port}${routePrefix}`;
  return { ...instance, apiUrl };
}

interface ApiFacts {
  readonly isTls: boolean;
  readonly routePrefix: string;
  readonly version: string;
}

export function machineAddresses(
  { loopback }: { readonly loopback: boolean } = { loopback: false },
): readonly string[] {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const candidates = interfaces.filter(({ internal }) => loopback || !internal);
  // IPv4 comes first because it needs no brackets or zone.
  return candidates
    .toSorted((a, b) => Number(b.family === 'IPv4') - Number(a.family === 'IPv4'))
    .map(({ address }) => address);
}

interface InstanceFacts {
  readonly hostname: string;
  /** A non-loopback address of this machine, if it has one. */
  readonly machineAddress: string | undefined;
  /** The configured port of the first listen address, or 0 for an ephemeral port. */
  readonly webPort: number;
  /** Distinguishes instances on ephemeral ports. */
  readonly random: string;
  readonly version: string;
}

/** How an instance appears in the peer list. An empty text is not set. */
export interface PeerNaming {
  readonly name: string;
  readonly advertiseAddress: string;
  readonly listenAddress: string;
}

/**
 * Names an instance. The name determines its position in the cluster, so it must be stable across restarts. It is
 * the given name, else the advertised address, else the hostname and API port. Nothing listens on the listen address,
 * so several instances on one machine may share that value.
 */
export function alertsInstance(naming: PeerNaming, facts: InstanceFacts): AlertsInstance {
  const address = addressOf(naming, facts);
  const hostPort = `${facts.hostname}:${facts.webPort === 0 ? facts.random : facts.webPort}`;
  const name = naming.name || naming.advertiseAddress || hostPort;
  return { name, address, version: facts.version };
}

function addressOf(naming: PeerNaming, { hostname, machineAddress }: InstanceFacts): string {
  if (naming.advertiseAddress !== '') return naming.advertiseAddress;
  const listen = naming.listenAddress;
  const colon = listen.lastIndexOf(':');
  const host = listen.slice(0, Math.max(colon, 0));
  const port = listen.slice(colon + 1);
  const isWildcard = host === '' || host === '0.0.0.0' || host === '[::]';
  return isWildcard ? `${machineAddress ?? hostname}:${port === '' ? '9094' : port}` : listen;
}

interface MachineNames {
  readonly hostname: string;
  /** The addresses of all network interfaces. */
  readonly addresses: ReadonlySet<string>;
}

/** Resolves a hostname. Rejects if the host is unknown. */
type Resolve = (host: string) => Promise<readonly string[]>;

const resolveAll: Resolve = async (host) => (await lookup(host, { all: true })).map(({ address }) => address);

/** Returns the `--cluster.peer` values that are on other machines or do not resolve. */
export async function remotePeers(
  peers: readonly string[],
  machine: MachineNames,
  resolve: Resolve = resolveAll,
): Promise<readonly string[]> {
  const results = await Promise.all(
    peers.map(async (peer) => [peer, await isLocal(parseHost(peer), machine, resolve)] as const),
  );
  return results.filter(([, local]) => !local).map(([peer]) => peer);
}

async function isLocal(host: string, { hostname, addresses }: MachineNames, resolve: Resolve): Promise<boolean> {
  if (host === '' || host === 'localhost' || host === hostname) return true;
  try {
    return (await resolve(host)).every((address) => addresses.has(address) || address.startsWith('127.'));
  } catch {
    return false;
  }
}

function parseHost(peer: string): string {
  const colon = peer.lastIndexOf(':');
  return (colon === -1 ? peer : peer.slice(0, colon)).replaceAll(/^\[|\]$/gu, '');
}
