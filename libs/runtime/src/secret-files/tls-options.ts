import type { ConnectionOptions } from 'node:tls';

import { certificateSource } from './sources.ts';

type TlsKeys = Parameters<typeof certificateSource>[0] & {
  readonly server_name?: string | undefined;
  readonly insecure_skip_verify: boolean;
};

/** Returns a function that gives the options of `tls.connect`, with the certificates as they are at that moment. */
export function tlsOptionsOf(tls: TlsKeys): () => ConnectionOptions {
  const certificates = certificateSource(tls);
  const name = tls.server_name === undefined ? {} : { servername: tls.server_name };
  return () => ({ ...name, rejectUnauthorized: !tls.insecure_skip_verify, ...certificates.current() });
}
