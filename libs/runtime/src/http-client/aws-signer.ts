import { fromNodeProviderChain, fromTemporaryCredentials } from '@aws-sdk/credential-providers';
import { buildQueryString, type HttpRequest, HttpResponse } from '@smithy/core/protocols';
import { Hash } from '@smithy/core/serde';
import { SignatureV4 } from '@smithy/signature-v4';

import type { Authenticator } from './authenticator.ts';
import { awsRegion } from './aws-region.ts';
import { type ClientContext, Connections } from './connections.ts';
import { withDeadline } from './deadline.ts';
import type { OutgoingRequest, RequestHeaders } from './exchange.ts';
import type { SigV4Config } from './http-config.ts';

const STS_TIMEOUT_MS = 30_000;

type CredentialSource = ReturnType<typeof fromNodeProviderChain>;

/** Signs requests with AWS Signature Version 4. The SDK finds, caches and renews the credentials. */
export class AwsSigner implements Authenticator {
  readonly #context: ClientContext;
  readonly #sts: Connections;
  readonly #signer: SignatureV4;

  constructor(config: SigV4Config, context: ClientContext) {
    this.#context = context;
    const sts = config.sts_connection ?? {
      proxy_from_environment: true,
      tls_config: { ca_file: context.environment['AWS_CA_BUNDLE'] },
    };
    this.#sts = new Connections({ proxy: sts, tls: sts.tls_config, http2: false, ...context });
    let knownRegion = config.region;
    const region = async (): Promise<string> => (knownRegion ??= await awsRegion(config.profile, context.environment));
    this.#signer = new SignatureV4({
      service: config.service_name,
      region,
      credentials: credentialSource(config, {
        region,
        useFipsEndpoint: config.use_fips_sts_endpoint === true,
        requestHandler: { handle: (request: HttpRequest) => this.#callSts(request) },
      }),
      sha256: Hash.bind(null, 'sha256'),
      applyChecksum: false,
    });
  }

  async authenticate({ url, method, headers, body }: OutgoingRequest): Promise<RequestHeaders> {
    const { protocol, hostname, host, pathname: path, searchParams } = url;
    const query = Object.fromEntries([...searchParams.keys()].map((name) => [name, searchParams.getAll(name)]));
    const signed = await this.#signer.sign(
      { method, protocol, hostname, path, query, headers: { host, ...joinValues(headers) }, body },
      { signingDate: new Date(this.#context.now()) },
    );
    this.#context.redactor.add(signed.headers['x-amz-security-token'] ?? '');
    return signed.headers;
  }

  /** Returns the URL with a signature for a GET in its query. The result is a secret. */
  async presign(url: URL, lifetimeSeconds: number): Promise<string> {
    const { protocol, hostname, host, pathname: path, searchParams } = url;
    const { query = {} } = await this.#signer.presign(
      { method: 'GET', protocol, hostname, path, query: Object.fromEntries(searchParams), headers: { host } },
      { signingDate: new Date(this.#context.now()), expiresIn: lifetimeSeconds },
    );
    return `${url.origin}${path}?${buildQueryString(query)}`;
  }

  close(): Promise<void> {
    return this.#sts.destroy();
  }

  /** Replaces the SDK's transport, which has no timeout and, unlike Go's, ignores `HTTPS_PROXY`. */
  async #callSts(request: HttpRequest): Promise<{ response: HttpResponse }> {
    const { protocol, hostname, port, path, query, method, headers } = request;
    const url = new URL(`${protocol}//${hostname}:${port ?? ''}${path}?${buildQueryString(query)}`);
    const outgoing = { url, method, headers, body: request.body as OutgoingRequest['body'] };
    const answer = await withDeadline({ timeoutMs: STS_TIMEOUT_MS }, (deadline) => this.#sts.send(outgoing, deadline));
    const body = Buffer.from(answer.text);
    return { response: new HttpResponse({ statusCode: answer.status, headers: joinValues(answer.headers), body }) };
  }
}

function credentialSource(config: SigV4Config, clientConfig: object): CredentialSource {
  const { access_key: accessKeyId, secret_key: secretKey, profile, role_arn: role } = config;
  const masterCredentials: CredentialSource =
    accessKeyId === undefined || secretKey === undefined
      ? fromNodeProviderChain({ clientConfig, ignoreCache: true, ...(profile === undefined ? {} : { profile }) })
      : () => Promise.resolve({ accessKeyId, secretAccessKey: secretKey.reveal() });
  if (role === undefined) return masterCredentials;
  const params = {
    RoleArn: role,
    RoleSessionName: config.session_name ?? 'tandem',
    ExternalId: config.external_id,
    Tags: config.tags && Object.entries(config.tags).map(([Key, Value]) => ({ Key, Value })),
  };
  return fromTemporaryCredentials({ masterCredentials, clientConfig, params });
}

function joinValues(headers: Partial<RequestHeaders>): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value].flat().join(',')]));
}
