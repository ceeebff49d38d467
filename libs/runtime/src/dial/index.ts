import { syncBuiltinESMExports } from 'node:module';
import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import tls, { type ConnectionOptions, type TLSSocket } from 'node:tls';

import { withServerName } from './server-name.ts';
import { systemTrust } from './system-trust.ts';

/**
 * Node tries the addresses of a host in turn, and gives up on each but the last after this time. Its own 500 ms fail a
 * distant host whose other address has no route. This outlasts one lost SYN, and fits the 2 s of `lease.redis.timeout`.
 */
const ATTEMPT_TIMEOUT_MS = 1500;

/**
 * Sets how every client connects: to a host with several addresses, with a server name, and trusting the system's
 * certificates. Servers are not affected. Call this once in each thread that opens connections.
 *
 * Node has no settings for the last two, and the libraries and cloud SDKs do not pass options on to all their
 * connections. All of them end in `tls.connect`, which is therefore wrapped.
 */
export function setUpDialing(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(Math.max(ATTEMPT_TIMEOUT_MS, getDefaultAutoSelectFamilyAttemptTimeout()));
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
