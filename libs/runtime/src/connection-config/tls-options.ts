import type { ConnectionOptions } from 'node:tls';

import type { ConfigOf } from '../config/index.ts';
import { certificateSource } from '../secret-files/index.ts';
import type { tlsSection } from './tls-section.ts';

/** Returns a function that gives the options of `tls.connect`, with the certificates as they are at that moment. */
export function tlsOptionsOf(tls: ConfigOf<typeof tlsSection>): () => ConnectionOptions {
  const certificates = certificateSource(tls);
  const name = tls.server_name === undefined ? {} : { servername: tls.server_name };
  return () => ({ ...name, rejectUnauthorized: !tls.insecure_skip_verify, ...certificates.current() });
}
