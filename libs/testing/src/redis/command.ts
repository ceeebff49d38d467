/** Tests use this address to prepare and inspect a server without the lease store. */
export interface RedisAddress {
  readonly port: number;
  readonly host?: string;
  readonly username?: string;
  readonly password?: string;
  /** PEM texts. */
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string };
}

export type RedisReply = string | number | null | readonly RedisReply[];

/**
 * Sends one command on a new connection. Name it in upper case, which keeps the client from reshaping the reply.
 *
 * @throws {Error} if the server replies with an error, is unreachable or does not answer within five seconds
 */
export async function redisCommand(
  address: RedisAddress,
  name: string,
  ...args: readonly (string | number)[]
): Promise<RedisReply> {
  const { Redis } = await import('ioredis');
  const client = new Redis({ host: '127.0.0.1', ...address, ...ONE_ATTEMPT });
  // The command would only learn that the connection has closed.
  const failed = new Promise<never>((_, reject) => client.on('error', reject));
  try {
    return (await Promise.race([client.call(name, ...args), failed])) as RedisReply;
  } finally {
    client.disconnect();
  }
}

/** The client sends nothing but the login and the command. */
const ONE_ATTEMPT = {
  retryStrategy: () => null,
  enableReadyCheck: false,
  disableClientInfo: true,
  protocol: 2,
  commandTimeout: 5000,
  disconnectTimeout: 0,
} as const;
