import { syncBuiltinESMExports } from 'node:module';
import tls, { type ConnectionOptions, type TLSSocket } from 'node:tls';

import { keepSlowAttempts } from './happy-eyeballs.ts';
import { withServerName } from './server-name.ts';
import { systemTrust } from './system-trust.ts';

/**
 * Sets how every client connects: to a host with several addresses, with a server name, and trusting the system's
 * certificates. Servers are not affected. Call this once in each thread that opens connections.
 *
 * Node has no settings for these, and the libraries and cloud SDKs do not pass options on to all their connections.
 * All of them end in `Socket.connect` and `tls.connect`, which are therefore wrapped.
 */
export function setUpDialing(): void {
  keepSlowAttempts();
  const connect = tls.connect as (...args: unknown[]) => TLSSocket;
  const withTrust = systemTrust();
  tls.connect = (...args: unknown[]): TLSSocket => {
    // The options follow the port and host, if those are given apart, and precede the listener.
    const at = args.findIndex((arg) => typeof arg !== 'number' && typeof arg !== 'string');
    const [before, rest] = at < 0 ? [args, []] : [args.slice(0, at), args.slice(at)];
    const options = typeof rest[0] === 'function' ? undefined : (rest.shift() as ConnectionOptions | undefined);
    const host = options?.host ?? (before[1] as string | undefined);
    return connect(...before, withTrust(withServerName(options ?? {}, host)), ...rest);
  };
  syncBuiltinESMExports();
}
