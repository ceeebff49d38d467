import { randomBytes } from 'node:crypto';
import { hostname, networkInterfaces } from 'node:os';

import { type AlertsInstance } from '@tandem/alerts';
import { type ListenAddress } from '@tandem/runtime/server';

import { alertsInstance, type ClusterFlags } from '../../alerts/instance.ts';

/** This instance, as it is named on this machine. */
export function thisInstance(flags: ClusterFlags, { port }: ListenAddress, version: string): AlertsInstance {
  const machineAddress = machineAddresses().find((address) => !address.startsWith('fe80:'));
  const random = randomBytes(4).toString('hex');
  return alertsInstance(flags, { hostname: hostname(), machineAddress, webPort: port, random, version });
}

/** Addresses of this machine, those others can reach first. */
export function machineAddresses(
  { loopback }: { readonly loopback: boolean } = { loopback: false },
): readonly string[] {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const wanted = interfaces.filter(({ internal }) => loopback || !internal);
  // IPv4 first: it needs no brackets and no zone.
  return wanted
    .toSorted((a, b) => Number(b.family === 'IPv4') - Number(a.family === 'IPv4'))
    .map(({ address }) => address);
}
