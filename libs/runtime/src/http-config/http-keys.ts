import { z } from 'zod';

import {
  duration,
  filePath,
  ignored,
  quotesOptional,
  secret,
  secretKeys,
  url,
  anyOf,
  exclusive,
  unsupported,
} from '../config/index.ts';

import { azureadSection, sigv4Section } from './cloud.ts';
import { proxyKeys, proxyRules, tlsSection } from './connection.ts';
import { headerKeys } from './headers.ts';

// Optional sections are lazy, because building all their schemas would slow every start.
const basicAuth = z.lazy(() =>
  z
    .strictObject({
      username: quotesOptional(z.string()).optional().describe('Username for the server.'),
      username_file: filePath().optional().describe('File to read username from, instead of setting it directly.'),
      ...secretKeys('password', 'Password for the server.'),
    })
    .check(exclusive('username', 'username_file'), anyOf('username', 'username_file', 'password', 'password_file')),
);

const authorization = z.lazy(() =>
  z
    .strictObject({
      type: z
        .string()
        .regex(/^(?!basic$)\S+$/iu, 'expected one word other than Basic, for which there is basic_auth')
        .default('Bearer')
        .describe('Scheme of the Authorization header.'),
      ...secretKeys('credentials', 'Credentials of the Authorization header.'),
    })
    .check(anyOf('credentials', 'credentials_file')),
);

const oauth2 = z.lazy(() =>
  z
    .strictObject({
      client_id: z.string().min(1).describe('OAuth 2 client ID.'),
      ...secretKeys('client_secret', 'OAuth 2 client secret.'),
      token_url: url().describe('URL of the token endpoint.'),
      grant_type: z
        .enum(['client_credentials', 'urn:ietf:params:oauth:grant-type:jwt-bearer'])
        .optional()
        .describe('How to obtain a token. Defaults to client_credentials.'),
      ...secretKeys('client_certificate_key', 'RSA key in PEM form that signs the JWT.'),
      client_certificate_key_id: z.string().optional().describe('Key ID in the header of the JWT.'),
      signature_algorithm: z.enum(['RS256', 'RS384', 'RS512']).optional().describe('Of the JWT. Defaults to RS256.'),
      iss: z.string().optional().describe('Issuer of the JWT. Defaults to client_id.'),
      audience: z.string().optional().describe('Audience of the JWT. Defaults to token_url.'),
      claims: z.record(z.string(), z.any()).optional().describe('Further claims of the JWT.'),
      scopes: z.array(z.string()).default([]).describe('Scopes to request.'),
      endpoint_params: z.record(z.string(), secret()).default({}).describe('Extra parameters of the token request.'),
      tls_config: tlsSection,
      ...proxyKeys,
    })
    .check(...proxyRules)
    .refine((keys) => keys.grant_type?.endsWith('jwt-bearer') !== true || keys.client_certificate_key !== undefined, {
      path: ['grant_type'],
      error: 'expected client_certificate_key or client_certificate_key_file together with the JWT bearer grant',
    }),
);

const authenticationKeys = {
  basic_auth: basicAuth.optional(),
  authorization: authorization.optional(),
  bearer_token: secret().optional().describe('Short for authorization.credentials.'),
  bearer_token_file: filePath().optional().describe('Short for authorization.credentials_file.'),
  oauth2: oauth2.optional(),
  sigv4: sigv4Section.optional(),
  azuread: azureadSection.optional(),
};

/** The keys of a target that configure its HTTP client. */
export const httpKeys = {
  remote_timeout: duration({ min: '100ms', max: '1h' })
    .optional()
    .describe('Prometheus’ name for timeout, which it overrides.'),
  timeout: duration({ min: '100ms', max: '1h' }).default(30_000).describe('Timeout for each request.'),
  ...headerKeys,
  ...authenticationKeys,
  tls_config: tlsSection,
  ...proxyKeys,
  follow_redirects: z.boolean().default(true).describe('Sends the request again after a 301, 307 or 308.'),
  enable_http2: z.boolean().default(false).describe('Offers HTTP/2 to an https server.'),
  google_iam: unsupported('keep an access token in authorization.credentials_file, or use a signing proxy'),
  round_robin_dns: ignored('connections use the first address that answers, so put a load balancer in front'),
};

export const httpRules = [exclusive(...Object.keys(authenticationKeys)), ...proxyRules];
