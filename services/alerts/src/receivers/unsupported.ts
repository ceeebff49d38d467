import {
  type AlertmanagerConfig,
  type HttpConfig,
  INTEGRATION_KEYS,
  type IntegrationKey,
  type ReceiverConfig,
  receiversOf,
  type RouteConfig,
  type TlsConfig,
  type WebhookConfig,
} from '@tandem/alertmanager/config';

import { customPayload } from './webhook/payload.ts';

/** The integration types that are implemented. */
const SUPPORTED: ReadonlySet<IntegrationKey> = new Set<IntegrationKey>(['webhook_configs']);
const JWT_BEARER = 'urn:ietf:params:oauth:grant-type:jwt-bearer';

export interface UnsupportedReceivers {
  /** Errors about routes and about the receivers they use. */
  readonly refused: readonly string[];
  /** Warnings about receivers that no route uses. */
  readonly unused: readonly string[];
}

/** Finds unsupported settings: integrations other than webhooks, templates, and rare authentication methods. */
export function unsupportedReceivers(config: AlertmanagerConfig): UnsupportedReceivers {
  const used = receiversOf(config.route);
  const findings = config.receivers.flatMap((receiver) =>
    receiverProblems(receiver).map((problem) => ({
      name: receiver.name,
      sentence: `receiver "${receiver.name}" is not supported yet: ${problem}`,
    })),
  );
  return {
    refused: [
      ...findings.filter(({ name }) => used.has(name)).map(({ sentence }) => sentence),
      ...templatedLabels(config.route),
    ],
    unused: findings.filter(({ name }) => !used.has(name)).map(({ sentence }) => `${sentence}; no route uses it`),
  };
}

function receiverProblems(receiver: ReceiverConfig): readonly string[] {
  const kinds = INTEGRATION_KEYS.filter((key) => receiver[key].length > 0 && !SUPPORTED.has(key));
  return [
    ...(kinds.length === 0 ? [] : [`${kinds.join(', ')} (only webhook_configs is supported)`]),
    ...receiver.webhook_configs.flatMap((webhook, index) =>
      webhookProblems(webhook).map((problem) => `webhook_configs[${index}]: ${problem}`),
    ),
  ];
}

function webhookProblems({ url, payload, http_config: http }: WebhookConfig): readonly string[] {
  const problems = http === undefined ? [] : [...httpProblems(http)];
  if (url.reveal().includes('{{')) problems.push('url is a template');
  const custom = payload === null ? undefined : customPayload(payload);
  if (custom?.ok === false) problems.push(custom.error);
  return problems;
}

function httpProblems(http: HttpConfig): readonly string[] {
  const { oauth2, proxy_url: proxy } = http;
  const problems: string[] = [];
  if (secretReferences(http).some((reference) => reference !== '')) {
    problems.push('http_config refers to a secret manager (…_ref), which is not supported');
  }
  if (oauth2?.grant_type === JWT_BEARER) problems.push('oauth2 uses grant_type jwt-bearer');
  for (const { scheme } of [proxy, oauth2?.proxy_url].filter((url) => url !== undefined)) {
    if (scheme !== 'http' && scheme !== 'https') problems.push(`its proxy uses the scheme "${scheme}"`);
  }
  return problems;
}

function secretReferences({
  basic_auth: basic,
  authorization,
  oauth2,
  tls_config: tls,
}: HttpConfig): readonly string[] {
  return [
    basic?.username_ref ?? '',
    basic?.password_ref ?? '',
    authorization?.credentials_ref ?? '',
    oauth2?.client_secret_ref ?? '',
    ...tlsReferences(tls),
    ...(oauth2 === undefined ? [] : tlsReferences(oauth2.tls_config)),
  ];
}

function tlsReferences({ ca_ref: ca, cert_ref: cert, key_ref: key }: TlsConfig): readonly string[] {
  return [ca, cert, key];
}

function templatedLabels(route: RouteConfig): readonly string[] {
  const templated = [...route.labels].filter(([, value]) => value.includes('{{'));
  return [
    ...templated.map(([name]) => `a route cannot be used yet: its label "${name}" is a template`),
    ...route.routes.flatMap(templatedLabels),
  ];
}
