import type { AlertmanagerConfig } from './alertmanager-config.ts';
import { mapIntegrations, type ReceiverConfig } from './receivers/receiver.ts';
import type { HeaderValues, HttpConfig } from './schema/http-config.ts';
import type { TlsConfig } from './schema/tls.ts';

/**
 * Converts a path relative to the configuration file into one that is absolute or relative to the working directory.
 */
export type ResolvePath = (path: string) => string;

/**
 * Resolves the paths that are relative to the configuration file: templates and the files in HTTP and TLS settings.
 * Like Alertmanager, it leaves the rest (`url_file`, `auth_password_file`, and all paths in `incidentio_configs` and
 * `email_configs`) relative to the working directory.
 */
export function resolvePaths(config: AlertmanagerConfig, resolvePath: ResolvePath): AlertmanagerConfig {
  const resolve: ResolvePath = (path) => (path === '' ? '' : resolvePath(path));
  const { event_recorder: recorder } = config;
  return {
    ...config,
    templates: config.templates.map(resolve),
    global: { ...config.global, http_config: httpPaths(config.global.http_config, resolve) },
    receivers: config.receivers.map((receiver) => receiverPaths(receiver, resolve)),
    event_recorder: {
      ...recorder,
      file_outputs: recorder.file_outputs.map(({ name, path }) => ({ name, path: resolve(path) })),
      webhook_outputs: recorder.webhook_outputs.map((output) => withPaths(output, resolve)),
      kafka_outputs: recorder.kafka_outputs.map((output) => ({
        ...output,
        tls_config: output.tls_config && tlsPaths(output.tls_config, resolve),
      })),
    },
  };
}

function receiverPaths(receiver: ReceiverConfig, resolve: ResolvePath): ReceiverConfig {
  return mapIntegrations(receiver, (config, key) => {
    if ('http_config' in config) return key === 'incidentio_configs' ? config : withPaths(config, resolve);
    if (!('brokers' in config)) return config;
    const { tls_config: tls, sasl } = config;
    return {
      ...config,
      tls_config: tls && tlsPaths(tls, resolve),
      sasl: sasl && { ...sasl, password_file: resolve(sasl.password_file) },
    };
  });
}

function withPaths<T extends { readonly http_config: HttpConfig | undefined }>(config: T, resolve: ResolvePath): T {
  return { ...config, http_config: httpPaths(config.http_config, resolve) };
}

function httpPaths(http: HttpConfig | undefined, resolve: ResolvePath): HttpConfig | undefined {
  if (http === undefined) return undefined;
  const { basic_auth: basic, authorization, oauth2, http_headers: headers } = http;
  return {
    ...http,
    basic_auth: basic && {
      ...basic,
      username_file: resolve(basic.username_file),
      password_file: resolve(basic.password_file),
    },
    authorization: authorization && { ...authorization, credentials_file: resolve(authorization.credentials_file) },
    oauth2: oauth2 && {
      ...oauth2,
      client_secret_file: resolve(oauth2.client_secret_file),
      tls_config: tlsPaths(oauth2.tls_config, resolve),
    },
    bearer_token_file: resolve(http.bearer_token_file),
    tls_config: tlsPaths(http.tls_config, resolve),
    http_headers: headers && headerPaths(headers, resolve),
  };
}

function tlsPaths(tls: TlsConfig, resolve: ResolvePath): TlsConfig {
  return { ...tls, ca_file: resolve(tls.ca_file), cert_file: resolve(tls.cert_file), key_file: resolve(tls.key_file) };
}

function headerPaths(
  headers: ReadonlyMap<string, HeaderValues>,
  resolve: ResolvePath,
): ReadonlyMap<string, HeaderValues> {
  return new Map([...headers].map(([name, values]) => [name, { ...values, files: values.files.map(resolve) }]));
}
