import { z } from 'zod';

import { filePath, secret, anyOf, exclusive, needs } from '../config/index.ts';

const text = z.string().min(1).optional();

export const sigv4Section = z.lazy(() =>
  z
    .strictObject({
      region: text.describe('AWS region. Defaults to that of the environment or the profile.'),
      access_key: text.describe('Access key ID. Without it, the default credential chain is used.'),
      secret_key: secret().optional().describe('Secret access key.'),
      profile: text.describe('Profile in the shared AWS configuration.'),
      role_arn: text.describe('Role to assume.'),
      external_id: text.describe('External ID for assuming the role.'),
      session_name: z
        .string()
        .regex(/^[\w+=,.@-]{2,64}$/u, 'expected 2 to 64 letters, digits and _+=,.@-')
        .optional()
        .describe('Name of the role session. Defaults to tandem.'),
      tags: z.record(z.string(), z.string().max(256)).optional().describe('Tags of the role session.'),
      use_fips_sts_endpoint: z.boolean().default(false).describe('Uses the FIPS endpoint of STS.'),
      service_name: z.string().min(1).default('aps').describe('AWS service to sign for.'),
    })
    .check(
      needs('access_key', 'secret_key'),
      needs('secret_key', 'access_key'),
      ...['external_id', 'session_name', 'tags'].map((key) => needs(key, 'role_arn')),
    ),
);

const application = {
  client_id: z.guid('expected a UUID').describe('Client ID of the application.'),
  tenant_id: z
    .string()
    .regex(/^[\da-z.-]+$/iu, 'expected a UUID or a domain')
    .describe('Tenant of the application.'),
};
const AZURE_METHODS = ['managed_identity', 'workload_identity', 'oauth', 'certificate', 'sdk'];

export const azureadSection = z.lazy(() =>
  z
    .strictObject({
      cloud: z.enum(['AzurePublic', 'AzureChina', 'AzureGovernment']).default('AzurePublic').describe('Azure cloud.'),
      scope: text.describe('Scope of the token. Defaults to Azure Monitor in that cloud.'),
      managed_identity: z
        .strictObject({
          client_id: z
            .string()
            .optional()
            .describe('User-assigned identity. If empty, the system-assigned one is used.'),
        })
        .optional(),
      workload_identity: z
        .strictObject({
          ...application,
          token_file_path: filePath().optional().describe('Federated token. Defaults to AZURE_FEDERATED_TOKEN_FILE.'),
        })
        .optional(),
      oauth: z.strictObject({ ...application, client_secret: secret().describe('Client secret.') }).optional(),
      certificate: z
        .strictObject({
          ...application,
          certificate_path: filePath()
            .refine((path) => !/\.(?:pfx|p12)$/iu.test(path), 'expected PEM: convert the file with "openssl pkcs12"')
            .describe('PEM file with the certificate, and optionally its key.'),
          certificate_key_path: filePath().optional().describe('PEM file with the key.'),
          certificate_password: secret().optional().describe('Password of an encrypted key.'),
          send_certificate_chain: z
            .boolean()
            .default(false)
            .describe('Sends the chain, for subject name authentication.'),
        })
        .optional(),
      sdk: z
        .strictObject({ tenant_id: z.string().optional().describe('Tenant for the default credential chain.') })
        .optional(),
    })
    .check(anyOf(...AZURE_METHODS), exclusive(...AZURE_METHODS)),
);
