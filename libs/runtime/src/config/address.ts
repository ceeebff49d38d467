/** A listen address. Port 0 picks a free port, and an empty host means all interfaces. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/**
 * Names the host for a process that is given no listen address, with `*` for all interfaces. The image and the systemd
 * units set it. It is no key of the configuration, because the variable of a key would override the operator's file.
 */
export const ENV_DEFAULT_LISTEN_HOST = 'TANDEM_DEFAULT_LISTEN_HOST';

const HOST_AND_PORT = /^(?:\[([\da-fA-F:.%\w]+)\]|([^\s:/[\]]*)):(\d{1,5})$/u;

/** Parses `:9460`, `127.0.0.1:9460`, `localhost:9460` or `[::1]:0`. Returns `undefined` for anything else. */
export function parseAddress(text: string): Address | undefined {
  const match = HOST_AND_PORT.exec(text);
  const port = Number(match?.[3] ?? -1);
  if (match === null || port > 65_535) return undefined;
  return { host: match[1] ?? match[2] ?? '', port };
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the host for links to a server. The machine's name does not lead to one that listens on loopback. */
export function linkHost({ host }: Address, machineName: string): string {
  if (host === '127.0.0.1' || host === '::1' || host === 'localhost') return 'localhost';
  return /^127(?:\.\d+){3}$/u.test(host) ? host : machineName;
}
