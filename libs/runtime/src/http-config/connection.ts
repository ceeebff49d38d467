import { z } from 'zod';

import { filePath, secret, secretUrl, exclusive, needs } from '../config/index.ts';
import { describeError } from '../errors/index.ts';
import { checkTls } from '../http-client/index.ts';

import { headerMap, secretHeaderValue } from './headers.ts';

const tlsVersion = z.enum(['TLS10', 'TLS11', 'TLS12', 'TLS13']).optional();

/** Prometheus' `tls_config`. */
export const tlsSection = z
  .lazy(() =>
    z
      .strictObject({
        ca_file: filePath().optional().describe('PEM file with CA certificates to trust instead of the system’s.'),
        cert_file: filePath().optional().describe('PEM file with the client certificate.'),
        key_file: filePath().optional().describe('PEM file with the client key.'),
        ca: z.string().optional().describe('CA certificates as PEM text.'),
        cert: z.string().optional().describe('Client certificate as PEM text.'),
        key: secret().optional().describe('Client key as PEM text.'),
        server_name: z.string().optional().describe('Name expected in the server’s certificate.'),
        insecure_skip_verify: z
          .boolean()
          .default(false)
          .describe('Disables certificate verification. Use it only for testing.'),
        min_version: tlsVersion.describe('Lowest TLS version. Defaults to TLS12.'),
        max_version: tlsVersion.describe('Highest TLS version. Defaults to TLS13.'),
      })
      .check(
        ...['ca', 'cert', 'key'].map((key) => exclusive(key, `${key}_file`)),
        ...['cert', 'cert_file'].map((key) => needs(key, 'key_file', 'key')),
        ...['key', 'key_file'].map((key) => needs(key, 'cert_file', 'cert')),
      )
      .refine(({ min_version: min = 'TLS12', max_version: max = 'TLS13' }) => min <= max, {
        path: ['max_version'],
        error: 'expected at least min_version, which defaults to TLS12',
      })
      .superRefine((tls, context) => {
        try {
          // Files alone are checked with all other files of the configuration.
          if ((tls.ca ?? tls.cert ?? tls.key) !== undefined) checkTls(tls);
        } catch (error) {
          context.addIssue(`cannot use ca, cert or key as PEM: ${describeError(error)}`);
        }
      }),
  )
  .optional();

export const proxyKeys = {
  proxy_url: secretUrl(['http', 'https', 'socks5', 'socks5h'])
    .optional()
    .describe('URL of an HTTP or SOCKS5 proxy. It may contain credentials.'),
  no_proxy: z.string().optional().describe('Comma-separated hosts, domains and networks that bypass proxy_url.'),
  proxy_from_environment: z.boolean().default(false).describe('Uses HTTP_PROXY, HTTPS_PROXY and NO_PROXY.'),
  proxy_connect_header: headerMap(z.array(secretHeaderValue).describe('Values of the header.'))
    .optional()
    .describe('Headers of CONNECT requests to the proxy.'),
};

export const proxyRules = [
  exclusive('proxy_url', 'proxy_from_environment'),
  needs('no_proxy', 'proxy_url'),
  needs('proxy_connect_header', 'proxy_url', 'proxy_from_environment'),
];
