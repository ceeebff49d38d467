import { z } from 'zod';

import { derived, filePath, section } from '../config/index.ts';

/** The keys of Prometheus' `tls_config`. */
export const tlsKeys = {
  ca_file: filePath().optional().describe('PEM file with the CA certificates to trust instead of the system’s.'),
  cert_file: filePath().optional().describe('PEM file with the client certificate.'),
  key_file: filePath().optional().describe('PEM file with the key of the client certificate.'),
  server_name: z.string().optional().describe('Name expected in the server’s certificate.'),
  insecure_skip_verify: z
    .boolean()
    .default(false)
    .describe('Disables certificate verification. Use it only for testing.'),
};

/** Configures TLS for an outgoing connection. */
export const tlsSection = section({
  enabled: derived(z.boolean(), 'false').describe('Enables TLS. By default any other key of this section does so too.'),
  ...tlsKeys,
}).transform(({ enabled, ...keys }) => ({
  enabled: enabled ?? Object.values(keys).some((value) => value !== undefined && value !== false),
  ...keys,
}));
