import { type Server } from 'node:net';

import { TandemError } from '../errors/tandem-error.ts';

import { type ListenAddress } from './options.ts';

/** The length of the accept queue. The operating system may cap it. */
const BACKLOG = 1024;

/** Starts listening and returns the bound address. @throws {TandemError} if the address cannot be bound */
export function listen(server: Server, { host, port }: ListenAddress): Promise<ListenAddress> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      const code = error.code === 'EADDRINUSE' ? 'TANDEM_SERVER_ADDRESS_IN_USE' : 'TANDEM_SERVER_ADDRESS';
      const message = `cannot listen on "${addressText({ host, port })}"`;
      reject(new TandemError(code, message, { cause: error, context: { host, port } }));
    };
    server.once('error', onError);
    server.listen({ port, backlog: BACKLOG, ...(host === '' ? {} : { host }) }, () => {
      server.off('error', onError);
      const bound = server.address();
      resolve(typeof bound === 'object' && bound !== null ? { host: bound.address, port: bound.port } : { host, port });
    });
  });
}

/** `127.0.0.1:9460`, `[::1]:9460`. */
export function addressText({ host, port }: ListenAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns a URL that reaches the address from this machine. */
export function localUrl({ host, port }: ListenAddress, scheme = 'http'): string {
  const reachable = host === '' || host === '::' || host === '0.0.0.0' ? '127.0.0.1' : host;
  return `${scheme}://${addressText({ host: reachable, port })}`;
}
