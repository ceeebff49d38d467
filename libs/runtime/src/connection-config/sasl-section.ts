import { z } from 'zod';

import { filePath, needs, secret, secretKeys, secretUrl, section, url } from '../config/index.ts';
import { tlsKeys } from './tls-section.ts';

/** The keys have the same names as in Prometheus. */
const oauth2Section = z
  .strictObject({
    token_url: url().describe('Token endpoint for the client credentials grant, if oauth2 is used.'),
    client_id: z.string().min(1).describe('OAuth client ID, if oauth2 is used.'),
    client_secret: secret().optional().describe('OAuth client secret.'),
    client_secret_file: filePath().optional().describe('File with the client secret. It is reread when it changes.'),
    scopes: z.array(z.string().min(1)).default([]).describe('Scopes to request.'),
    endpoint_params: z.record(z.string(), z.string()).default({}).describe('Extra parameters of the token request.'),
    tls_config: section(tlsKeys),
    proxy_url: secretUrl(['http', 'https']).optional().describe('Proxy for token requests.'),
  })
  .refine(({ client_secret: inline, client_secret_file: file }) => (inline === undefined) !== (file === undefined), {
    error: 'expected exactly one of client_secret and client_secret_file',
  });

const text = z.string().min(1).optional();

const sigv4Section = z
  .strictObject({
    region: text.describe(
      'AWS region for aws-msk-iam. Defaults to that in the brokers’ names, or else of the environment.',
    ),
    profile: text.describe('Profile in the shared AWS configuration.'),
    role_arn: text.describe('Role to assume.'),
    external_id: text.describe('External ID for assuming the role.'),
  })
  .check(needs('external_id', 'role_arn'));

/** RFC 7628 §3.1 limits the characters. */
const extensions = z
  .record(z.string(), z.string().regex(/^[ -~]+$/, 'expected printable ASCII'))
  .superRefine((map, context) => {
    for (const name of Object.keys(map)) {
      if (/^[A-Za-z]+$/.test(name) && name !== 'auth') continue;
      context.addIssue({ code: 'custom', path: [name], message: 'expected a name of letters only, other than auth' });
    }
  });

/** Configures authentication with Kafka. */
export const saslSection = section({
  mechanism: z
    .enum(['plain', 'scram-sha-256', 'scram-sha-512', 'oauthbearer', 'aws-msk-iam'])
    .optional()
    .describe('SASL mechanism for authenticating with the brokers.'),
  username: z.string().optional().describe('SASL user name.'),
  ...secretKeys('password', 'Password of the user.'),
  token_file: filePath().optional().describe('File with the token for oauthbearer. It is reread when it changes.'),
  oauth2: oauth2Section.optional(),
  sigv4: sigv4Section.optional(),
  extensions: extensions.optional().describe('SASL extensions for oauthbearer, such as logicalCluster.'),
}).superRefine((sasl, context) => {
  const report = (key: string, message: string): void => context.addIssue({ code: 'custom', path: [key], message });
  const setAmong = (...keys: (keyof typeof sasl)[]): string[] => keys.filter((key) => sasl[key] !== undefined);
  const isIam = sasl.mechanism === 'aws-msk-iam';
  if (!isIam && sasl.sigv4 !== undefined) report('sigv4', 'requires mechanism aws-msk-iam');
  if (sasl.mechanism === 'oauthbearer') {
    if (setAmong('oauth2', 'token_file').length !== 1)
      report('mechanism', 'expected exactly one of oauth2 and token_file');
    if (setAmong('username', 'password').length > 0)
      report('mechanism', 'expected no username or password with oauthbearer');
    return;
  }
  for (const key of setAmong('oauth2', 'token_file', 'extensions')) report(key, 'requires mechanism oauthbearer');
  if (isIam && setAmong('username', 'password').length > 0)
    report('mechanism', 'expected no username or password with aws-msk-iam');
  if (!isIam && sasl.mechanism !== undefined && setAmong('username', 'password').length < 2)
    report('mechanism', 'expected username and password (or password_file) to be set as well');
});
