import { type BrokerConnection, ConnectionLostError } from '../wire/connection.ts';

export type PooledConnection = Pick<BrokerConnection, 'send' | 'alive' | 'throttledMs'>;

interface PoolLimits {
  /** The number of connections per broker. */
  readonly connections: number;
  /** The number in use while the broker throttles. */
  readonly whileThrottled: number;
}

export interface Turn {
  /** Lower ranks go first, and equal ones in the order of their arrival. */
  readonly rank?: number;
  /** Asked while the request waits for a quota. If it returns an error, the request fails without being sent. */
  readonly giveUp?: () => Error | undefined;
}

interface Waiter extends Turn {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

interface Pool {
  readonly idle: PooledConnection[];
  waiting: Waiter[];
  inUse: number;
  /** The end of the broker's latest throttling, in monotonic ms. */
  throttledUntil: number;
  timer?: NodeJS.Timeout;
}

/** A broker that has throttled is likely to do it again within its window, which is this long by default. */
const QUOTA_WINDOW_MS = 11_000;
const GIVE_UP_CHECK_MS = 200;

/**
 * Lends connections for one request each, because a broker serves each connection sequentially. A quota is the
 * client's and not the connection's, so nothing is lent for a broker until the wait that it asked for is over.
 */
export class ConnectionPool {
  readonly #open: (nodeId: number) => Promise<PooledConnection>;
  readonly #limits: PoolLimits;
  readonly #pools = new Map<number, Pool>();

  constructor(open: (nodeId: number) => Promise<PooledConnection>, limits: PoolLimits) {
    this.#open = open;
    this.#limits = limits;
  }

  /** The number of requests to a broker that are in flight or waiting. */
  load(nodeId: number): number {
    const { inUse, waiting } = this.#pool(nodeId);
    return inUse + waiting.length;
  }

  async use<T>(nodeId: number, request: (connection: PooledConnection) => Promise<T>, turn: Turn = {}): Promise<T> {
    const pool = this.#pool(nodeId);
    await new Promise<void>((resolve, reject) => {
      const before = pool.waiting.findLastIndex(({ rank = 0 }) => rank <= (turn.rank ?? 0));
      pool.waiting.splice(before + 1, 0, { ...turn, resolve, reject });
      this.#admit(pool);
    });
    let connection: PooledConnection | undefined;
    try {
      connection = takeAlive(pool.idle) ?? (await this.#open(nodeId));
      return await request(connection);
    } catch (error) {
      // Otherwise each of those who wait would spend its own timeout on a broker that hangs.
      if (error instanceof ConnectionLostError) for (const { reject } of pool.waiting.splice(0)) reject(error);
      throw error;
    } finally {
      const throttledMs = connection?.throttledMs ?? 0;
      if (throttledMs > 0) pool.throttledUntil = Math.max(pool.throttledUntil, performance.now() + throttledMs);
      if (connection?.alive === true) pool.idle.push(connection);
      pool.inUse -= 1;
      this.#admit(pool);
    }
  }

  #admit(pool: Pool): void {
    clearTimeout(pool.timer);
    const waitMs = pool.throttledUntil - performance.now();
    if (waitMs > 0) {
      pool.waiting = pool.waiting.filter(isStillWaiting);
      if (pool.waiting.length > 0) pool.timer = setTimeout(() => this.#admit(pool), Math.min(waitMs, GIVE_UP_CHECK_MS));
      return;
    }
    const limit = waitMs > -QUOTA_WINDOW_MS ? this.#limits.whileThrottled : this.#limits.connections;
    for (; pool.inUse < limit && pool.waiting.length > 0; pool.inUse++) pool.waiting.shift()?.resolve();
  }

  #pool(nodeId: number): Pool {
    let pool = this.#pools.get(nodeId);
    if (pool === undefined) {
      pool = { idle: [], waiting: [], inUse: 0, throttledUntil: -Infinity };
      this.#pools.set(nodeId, pool);
    }
    return pool;
  }
}

function isStillWaiting({ giveUp, reject }: Waiter): boolean {
  const error = giveUp?.();
  if (error !== undefined) reject(error);
  return error === undefined;
}

function takeAlive(idle: PooledConnection[]): PooledConnection | undefined {
  for (let next = idle.pop(); next !== undefined; next = idle.pop()) if (next.alive) return next;
  return undefined;
}
