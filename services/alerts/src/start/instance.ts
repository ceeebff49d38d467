import { randomBytes } from 'node:crypto';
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

function machineAddresses(): readonly string[] {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const candidates = interfaces.filter(({ internal }) => !internal);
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
 * the given name, else the advertised address, else the hostname and API port. Several instances on one machine
 * may have the same listen address.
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
