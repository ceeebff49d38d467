import { once } from 'node:events';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';

import { describeError } from '@tandem/runtime/errors';

/** What Tandem uses of `@kubernetes/client-node`. It is optional, so its own types may not be installed. */
interface Library {
  readonly KubeConfig: new () => KubeConfig;
  readonly Watch: new (config: KubeConfig) => {
    watch(path: string, query: Query, onEvent: () => void, done: (error: unknown) => void): Promise<AbortController>;
  };
}

interface KubeConfig {
  loadFromFile(file: string): void;
  loadFromCluster(): void;
  getCurrentContext(): string;
  getContextObject(name: string): { readonly namespace?: string } | null;
  getCurrentCluster(): { readonly server: string } | null;
  applyToHTTPSOptions(options: RequestOptions): Promise<void>;
}

type Query = Readonly<Record<string, string>>;

/** The objects at a path that have some labels. */
export interface Collection {
  readonly path: string;
  readonly labelSelector: string;
}

export interface KubernetesObject {
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: Query };
  readonly spec?: unknown;
}

export interface ObjectList {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly KubernetesObject[];
}

/** A client of the API server. */
export interface KubernetesApi {
  /** The namespace of the pod, or of the kubeconfig's context. */
  readonly namespace: string;
  list(collection: Collection, signal: AbortSignal): Promise<ObjectList>;
  /** Resolves when a collection has changed since a list, or may have, or when the signal aborts. */
  changed(collection: Collection, since: ObjectList, signal: AbortSignal): Promise<void>;
}

/** Loads the library and the credentials. @throws {Error} without any part of the kubeconfig */
export async function connect(kubeconfigFile: string | undefined): Promise<KubernetesApi> {
  if (kubeconfigFile === undefined && process.env['KUBERNETES_SERVICE_HOST'] === undefined)
    throw new Error('this is no pod: set rollup.kubernetes.kubeconfig_file');
  const { KubeConfig, Watch } = await loadLibrary().catch((cause: unknown) => {
    throw new Error('this Tandem was built without its optional dependency @kubernetes/client-node', { cause });
  });
  const config = new KubeConfig();
  const problem = load(config, kubeconfigFile);
  if (problem !== undefined) throw new Error(`cannot use ${kubeconfigFile ?? 'the service account'}: ${problem}`);
  return {
    namespace: config.getContextObject(config.getCurrentContext())?.namespace?.trim() ?? 'default',
    list: (collection, signal) => list(config, collection, signal),
    changed: ({ path, labelSelector }, { metadata: { resourceVersion } }, signal) =>
      new Promise((resolve, reject) => {
        const done = (error: unknown): void =>
          error === null ? resolve() : reject(new Error(`cannot watch ${path}: ${describeError(error)}`));
        signal.addEventListener('abort', () => resolve(), { once: true });
        new Watch(config)
          .watch(path, { labelSelector, resourceVersion }, () => resolve(), done)
          .then((request) => {
            if (signal.aborted) request.abort();
            else signal.addEventListener('abort', () => request.abort(), { once: true });
          }, done);
      }),
  };
}

/** Returns why the credentials cannot be loaded, if they cannot. */
function load(config: KubeConfig, file: string | undefined): string | undefined {
  try {
    if (file === undefined) config.loadFromCluster();
    else config.loadFromFile(file);
    return undefined;
  } catch (error) {
    // The parser's message quotes the file, with its tokens.
    const { mark } = error as { readonly mark?: { readonly line: number } };
    return mark === undefined ? describeError(error) : `it is not valid YAML in line ${mark.line + 1}`;
  }
}

async function loadLibrary(): Promise<Library> {
  // The bundler leaves out what is not named here, which is most of the library.
  // oxlint-disable-next-line typescript/no-unnecessary-type-assertion -- the compiler then needs no installed library
  const { KubeConfig, Watch } = (await import('@kubernetes/client-node' as string)) as Library;
  return { KubeConfig, Watch };
}

/** The library's generated clients take no signal, so it only supplies the address and the credentials. */
async function list(config: KubeConfig, { path, labelSelector }: Collection, signal: AbortSignal): Promise<ObjectList> {
  const server = config.getCurrentCluster()?.server;
  if (server === undefined) throw new Error('the kubeconfig has no current context with a cluster');
  const url = new URL(`${server}${path}?${new URLSearchParams({ labelSelector }).toString()}`);
  const options: RequestOptions = { signal, headers: { accept: 'application/json' } };
  await config.applyToHTTPSOptions(options);
  const request = (url.protocol === 'http:' ? getPlain : get)(url, options);
  // After the response has begun, its body reports the error.
  request.on('error', () => undefined);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode === 200) return JSON.parse(body) as ObjectList;
  const { message = response.statusMessage } = (body.startsWith('{') ? JSON.parse(body) : {}) as { message?: string };
  const hint = response.statusCode === 404 ? ' (is the CRD of the Prometheus Operator installed?)' : '';
  throw new Error(`cannot list ${path}: ${response.statusCode} ${message}${hint}`);
}
