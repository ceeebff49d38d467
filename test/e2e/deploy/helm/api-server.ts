import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import {
  acquireBinary,
  createCertificates,
  freePort,
  httpOk,
  launch,
  LaunchedProcess,
  memoryDir,
  type Program,
  type Requirement,
} from '@tandem/testing';
import { Pool } from 'undici';

import { runAllSteps } from '../../../harness/stage/cleanup.ts';

/** The oldest Kubernetes that the chart supports. */
const API_SERVER: Program = { binary: 'kube-apiserver', condaPackage: 'kubernetes-server=1.30' };
const ETCD: Program = { binary: 'etcd', condaPackage: 'etcd' };

export const kubernetes: Requirement = {
  name: 'kubernetes',
  acquire: () => Promise.all([API_SERVER, ETCD].map(acquireBinary)),
};

export interface Answer {
  readonly body: unknown;
  /** The reason for a refusal, and all warnings. */
  readonly objections: readonly string[];
}

export interface ApiServer {
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  /** Calls the API as the administrator. A PATCH is a server-side apply. */
  call(method: 'GET' | 'POST' | 'PATCH' | 'DELETE', path: string, body?: object): Promise<Answer>;
  stop(): Promise<void>;
}

/** Starts Kubernetes' API server and etcd on the loopback. There are no controllers and no nodes, so no pod runs. */
export async function startApiServer(): Promise<ApiServer> {
  const folder = memoryDir('kubernetes');
  const { caFile, ca, server, client } = await createCertificates(folder.path);
  const etcdUrl = `http://127.0.0.1:${await freePort()}`;
  const peerUrl = `http://127.0.0.1:${await freePort()}`;
  const port = await freePort();
  const url = `https://127.0.0.1:${port}`;
  const token = randomUUID();
  const kubeconfig = join(folder.path, 'kubeconfig');
  await writeFile(join(folder.path, 'tokens.csv'), `${token},admin,admin,system:masters\n`);
  await writeFile(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'test', cluster: { server: url, 'certificate-authority': caFile } }],
      users: [{ name: 'admin', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }),
    { mode: 0o600 },
  );

  const pool = new Pool(url, { connect: { ca } });
  const call: ApiServer['call'] = async (method, path, body) => {
    const type = method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json';
    const headers = { authorization: `Bearer ${token}`, 'content-type': type };
    const answer = await pool.request({ method, path, headers, body: body ? JSON.stringify(body) : null });
    const text = await answer.body.text();
    const parsed = (text.startsWith('{') ? JSON.parse(text) : {}) as { message?: string };
    const refusal = answer.statusCode < 300 ? [] : [parsed.message ?? text];
    return { body: parsed, objections: [refusal, answer.headers['warning'] ?? []].flat() };
  };

  const etcd = await launch({
    name: 'etcd',
    command: await acquireBinary(ETCD),
    args: [
      `--data-dir=${join(folder.path, 'etcd')}`,
      `--listen-client-urls=${etcdUrl}`,
      `--advertise-client-urls=${etcdUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
    ],
    ready: () => httpOk(`${etcdUrl}/health`),
  });
  const apiServer = new LaunchedProcess({
    name: 'kube-apiserver',
    command: await acquireBinary(API_SERVER),
    cwd: folder.path,
    args: [
      `--etcd-servers=${etcdUrl}`,
      '--bind-address=127.0.0.1',
      `--secure-port=${port}`,
      '--advertise-address=127.0.0.1',
      // The endpoints of the Service "kubernetes" must not be on the loopback.
      '--endpoint-reconciler-type=none',
      '--service-cluster-ip-range=192.0.2.0/24',
      `--tls-cert-file=${server.certFile}`,
      `--tls-private-key-file=${server.keyFile}`,
      '--token-auth-file=tokens.csv',
      '--authorization-mode=RBAC',
      `--service-account-issuer=${url}`,
      `--service-account-key-file=${client.certFile}`,
      `--service-account-signing-key-file=${client.keyFile}`,
      // It wants a pod's account to exist, which a dry run does not create.
      '--disable-admission-plugins=ServiceAccount',
    ],
    ready: () =>
      call('GET', '/readyz').then(
        ({ objections }) => objections.length === 0,
        () => false,
      ),
  });
  const stop = () =>
    runAllSteps([() => pool.destroy(), () => apiServer.kill(), () => etcd.kill(), () => folder.remove()]);
  await apiServer.start().catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { kubeconfig, call, stop };
}
