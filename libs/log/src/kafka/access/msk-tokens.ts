// Amazon MSK takes a presigned URL as the token of an OAUTHBEARER login. Nothing is ever sent to that URL.
import type { KafkaAccess } from '@tandem/runtime/connection-config';
import { describeError } from '@tandem/runtime/errors';
import { awsRegion, loadAwsSigner, Redactor } from '@tandem/runtime/http-client';

import { LogError } from '../../log-error.ts';
import type { TokenSource } from '../wire/oauth-bearer.ts';

type MskConfig = Pick<KafkaAccess, 'brokers' | 'sasl'>;

const LIFETIME_SECONDS = 900;
const REGION_IN_ADDRESS = /\.kafka(?:-serverless)?\.([a-z\d-]+)\.amazonaws\.com/u;

/**
 * Signs a new token for each login, because a session ends with its token. The credentials behind it are cached.
 *
 * @throws {LogError} `misconfigured` if nothing names the region
 */
export async function mskTokens(config: MskConfig, userAgent: string): Promise<TokenSource> {
  const region = await regionOf(config);
  const context = { userAgent, environment: process.env, redactor: new Redactor(), now: Date.now };
  const signer = await loadAwsSigner({ ...config.sasl.sigv4, region, service_name: 'kafka-cluster' }, context);
  const url = new URL(`https://kafka.${region}.amazonaws.com/?Action=kafka-cluster:Connect`);
  return {
    name: `AWS credentials for ${region}`,
    token: async () => {
      // The user agent is no part of what is signed.
      const signed = `${await signer.presign(url, LIFETIME_SECONDS)}&User-Agent=${encodeURIComponent(userAgent)}`;
      return Buffer.from(signed).toString('base64url');
    },
    close: () => signer.close(),
  };
}

async function regionOf({ brokers, sasl: { sigv4 } }: MskConfig): Promise<string> {
  const named = sigv4?.region ?? REGION_IN_ADDRESS.exec(brokers.join())?.[1];
  try {
    return named ?? (await awsRegion(sigv4?.profile, process.env));
  } catch (cause) {
    throw new LogError('misconfigured', `cannot use kafka.sasl: ${describeError(cause)}`);
  }
}
