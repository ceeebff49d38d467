import type { KafkaAccess } from '@tandem/runtime/connection-config';
import { secretSource, tlsOptionsOf } from '@tandem/runtime/secret-files';
import type { Logger } from '@tandem/runtime/telemetry';

import type { KafkaClientOptions } from '../cluster/open-cluster.ts';
import type { KafkaSasl } from '../wire/connection.ts';

const SASL_MECHANISMS = {
  plain: 'PLAIN',
  'scram-sha-256': 'SCRAM-SHA-256',
  'scram-sha-512': 'SCRAM-SHA-512',
} as const;

/**
 * Turns the keys of the configuration into the options of a client.
 *
 * @param userAgent names Tandem to AWS
 * @throws {LogError} `misconfigured` if nothing names the region of AWS
 */
export async function clientOptionsOf(
  access: KafkaAccess,
  userAgent: string,
  logger: Logger,
): Promise<KafkaClientOptions> {
  const { brokers, client_id: clientId, tls } = access;
  const encryption = tls.enabled ? { tls: tlsOptionsOf(tls) } : {};
  const sasl = await saslOf(access, userAgent, logger);
  return { brokers, clientId, logger, ...encryption, ...(sasl && { sasl }) };
}

async function saslOf(
  { brokers, sasl }: KafkaAccess,
  userAgent: string,
  logger: Logger,
): Promise<KafkaSasl | undefined> {
  const { mechanism, username, password, oauth2, token_file: file = '', extensions } = sasl;
  if (mechanism === undefined) return undefined;
  if (mechanism === 'aws-msk-iam') {
    const { mskTokens } = await import('./msk-tokens.ts');
    return { mechanism: 'OAUTHBEARER', tokens: await mskTokens({ brokers, sasl }, userAgent) };
  }
  if (mechanism === 'oauthbearer') {
    const { endpointTokens, fileTokens } = await import('./kafka-tokens.ts');
    const tokens = oauth2 === undefined ? fileTokens(file) : endpointTokens(oauth2, logger);
    return { mechanism: 'OAUTHBEARER', tokens, extensions };
  }
  return {
    mechanism: SASL_MECHANISMS[mechanism],
    username: username ?? '',
    password: secretSource(password?.reveal(), sasl.password_file),
  };
}
