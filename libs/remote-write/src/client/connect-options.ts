import { readPemFile } from '@tandem/runtime/config/text-file';
import { type buildConnector } from 'undici';
import { type RemoteWriteTls } from './options.ts';

/** How undici connects, from the options. @throws Error when a file cannot be read */
export function connectOptions(tls: RemoteWriteTls, timeoutMs: number): buildConnector.BuildOptions {
  return {
    timeout: timeoutMs,
    rejectUnauthorized: tls.insecureSkipVerify !== true,
    ...(tls.serverName === undefined ? {} : { servername: tls.serverName }),
    ...(tls.caFile === undefined ? {} : { ca: readPemFile(tls.caFile) }),
    ...(tls.certFile === undefined ? {} : { cert: readPemFile(tls.certFile) }),
    ...(tls.keyFile === undefined ? {} : { key: readPemFile(tls.keyFile) }),
  };
}
