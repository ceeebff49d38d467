import { type Certificates, createCertificates } from '../launch/certificates.ts';
import { processOrContainer } from '../launch/container-engine.ts';
import { freePort } from '../launch/ports.ts';
import type { Requirement } from '../launch/requirement.ts';
import { tempDir } from '../launch/temp-dir.ts';
import { startRedisContainer } from './container.ts';
import { type RedisServer, redisServer, startRedisServer } from './server.ts';

export interface RedisEndpoint {
  /** `redis://…` */
  readonly url: string;
  /** Stops the server only if this call started it. Calling it twice is safe. */
  close(): Promise<void>;
}

/** Tests that call {@link acquireRedis} require this. */
export const redis: Requirement = {
  name: 'redis',
  acquire: async () => {
    if (givenUrl() === undefined) await processOrContainer(redisServer.acquire);
  },
};

/** Returns the Redis in `REDIS_URL`, or starts one: as a process if possible, else in a container. */
export async function acquireRedis(): Promise<RedisEndpoint> {
  const url = givenUrl();
  if (url !== undefined) return { url, close: () => Promise.resolve() };
  if ((await processOrContainer(redisServer.acquire)) === 'container') return startRedisContainer();
  const server = await startRedisServer({ name: 'redis' });
  return { url: `redis://127.0.0.1:${server.port}`, close: () => server.close() };
}

function givenUrl(): string | undefined {
  const url = process.env['REDIS_URL'] ?? '';
  return url === '' ? undefined : url;
}

export interface RedisWithUser extends RedisServer {
  readonly username: string;
  readonly password: string;
}

const ADMIN = { username: 'admin', password: 'admin-of-the-tests' };

/** Starts a server whose default user is off and whose user `tandem` has exactly these `ACL SETUSER` rules. */
export async function startRedisWithUser(rules: readonly string[]): Promise<RedisWithUser> {
  const user = { username: 'tandem', password: 'secret-of-the-tests' };
  const server = await startRedisServer({
    name: 'redis-acl',
    admin: ADMIN,
    config: [
      'user default off',
      `user ${ADMIN.username} on >${ADMIN.password} ~* &* +@all`,
      `user ${user.username} on >${user.password} ${rules.join(' ')}`,
    ],
  });
  return { ...server, ...user };
}

export interface RedisWithTls extends RedisServer {
  readonly certificates: Certificates;
}

/** Starts a server that accepts only TLS. With `mutual` it also requires a client certificate. */
export async function startRedisWithTls({ mutual = false } = {}): Promise<RedisWithTls> {
  const port = await freePort();
  const certificates = await createCertificates(tempDir('redis-certificates').path);
  const { ca, caFile, server, client } = certificates;
  const started = await startRedisServer({
    name: 'redis-tls',
    port,
    config: [
      'port 0',
      `tls-port ${port}`,
      `tls-cert-file ${server.certFile}`,
      `tls-key-file ${server.keyFile}`,
      `tls-ca-cert-file ${caFile}`,
      `tls-auth-clients ${mutual ? 'yes' : 'no'}`,
    ],
    admin: { tls: { ca, cert: client.cert, key: client.key } },
  });
  return { ...started, certificates };
}
