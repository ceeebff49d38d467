import {
  type AlertmanagerConfig,
  type HttpConfig,
  type ReceiverConfig,
  receiversOf,
} from '@tandem/alertmanager/config';

import { integrationsOf } from './registry.ts';

export interface UnsupportedReceivers {
  /** Errors about receivers that a route uses. */
  readonly refused: readonly string[];
  /** Warnings about receivers that no route uses. */
  readonly unused: readonly string[];
}

/** Finds the settings of `http_config` that are not supported. */
export function unsupportedReceivers(config: AlertmanagerConfig): UnsupportedReceivers {
  const used = receiversOf(config.route);
  const findings = config.receivers.flatMap((receiver) =>
    receiverProblems(receiver).map((problem) => ({
      name: receiver.name,
      sentence: `receiver "${receiver.name}" is not supported yet: ${problem}`,
    })),
  );
  return {
    refused: findings.filter(({ name }) => used.has(name)).map(({ sentence }) => sentence),
    unused: findings.filter(({ name }) => !used.has(name)).map(({ sentence }) => `${sentence}; no route uses it`),
  };
}

function receiverProblems(receiver: ReceiverConfig): readonly string[] {
  return integrationsOf(receiver).flatMap(({ config: { http_config: http }, path }) =>
    http === undefined ? [] : httpProblems(http).map((problem) => `${path}: ${problem}`),
  );
}

function httpProblems(http: HttpConfig): readonly string[] {
  const { oauth2, proxy_url: proxy } = http;
  const problems: string[] = [];
  if ([http.basic_auth, http.authorization, http.tls_config, oauth2, oauth2?.tls_config].some(refersToSecretManager)) {
    problems.push('http_config refers to a secret manager (…_ref), which is not supported');
  }
  for (const { scheme } of [proxy, oauth2?.proxy_url].filter((url) => url !== undefined)) {
    if (!['http', 'https', 'socks5', 'socks5h'].includes(scheme))
      problems.push(`its proxy uses the scheme "${scheme}"`);
  }
  return problems;
}

export function refersToSecretManager(section: object | undefined): boolean {
  return Object.entries(section ?? {}).some(([key, value]) => key.endsWith('_ref') && value !== '');
}
