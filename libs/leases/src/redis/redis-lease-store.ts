import { NO_LOGGER } from '@tandem/runtime/telemetry';
import type { Cluster, Redis } from 'ioredis';

import { checkLeaseRequest, checkPurgeRequest, isExpiredFor, type LeaseOperation } from '../lease-decision.ts';
import {
  type Lease,
  type LeaseClaim,
  type LeaseListener,
  type LeaseOutcome,
  type LeaseStore,
  LeaseStoreError,
} from '../lease.ts';
import { ChangeFeed } from './change-feed.ts';
import { Connection, type Connector, createConnector } from './connection.ts';
import { leaseStoreError } from './errors.ts';
import { keyNames, type RedisLeaseOptions } from './options.ts';
import { CHANGE_LEASE, changeArguments, parseStored, PURGE_LEASES, readOutcome, type StoredLease } from './scripts.ts';

/** The commands registered for the Lua scripts. They use EVALSHA and fall back to EVAL. */
interface ScriptCommands {
  changeLease(key: string, ...args: readonly (string | number)[]): Promise<unknown>;
  purgeLeases(key: string, ...args: readonly (string | number)[]): Promise<unknown>;
}

/** A script blocks the server, so leases are purged in small batches. */
const PURGE_BATCH_SIZE = 100;

/**
 * Opens the lease store without waiting for Redis. The store connects as soon as Redis is available.
 *
 * @throws {TypeError} if the address or key prefix is invalid
 */
export function openRedisLeaseStore(options: RedisLeaseOptions): RedisLeaseStore {
  return new RedisLeaseStore(options);
}

/** Stores leases in a single Redis hash. Create it with {@link openRedisLeaseStore}. */
export class RedisLeaseStore implements LeaseStore {
  readonly #connection: Connection<(Redis | Cluster) & ScriptCommands>;
  readonly #feed: ChangeFeed;
  readonly #key: string;
  readonly #channel: string;
  #closed = false;

  constructor(options: RedisLeaseOptions) {
    const { keyPrefix = 'tandem', timeoutMs = 2000, resyncMs = 15_000, logger = NO_LOGGER } = options;
    const { key, channel } = keyNames(keyPrefix);
    const connector = createConnector(options, timeoutMs);
    this.#key = key;
    this.#channel = channel;
    this.#connection = new Connection(createClient(connector), timeoutMs, logger);
    const subscriber = (attempt: number): Redis => connector.subscriber(attempt);
    const list = (): Promise<readonly StoredLease[]> => this.#listStored();
    this.#feed = new ChangeFeed({ channel, subscriber, list, timeoutMs, resyncMs, logger });
  }

  async acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('acquire', claim, ttlMs);
  }

  async renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('renew', claim, ttlMs);
  }

  async handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('handOver', claim, ttlMs);
  }

  /** The server's clock decides. A client with a slow clock proposes fewer leases and purges the rest later. */
  async purge(expiredForMs: number): Promise<number> {
    checkPurgeRequest(expiredForMs);
    const nowMs = Date.now();
    const proposed = (await this.#listStored()).filter(({ lease }) => isExpiredFor(lease, expiredForMs, nowMs));
    const clusters = proposed.map(({ lease }) => lease.cluster);
    let removed = 0;
    for (let from = 0; from < clusters.length; from += PURGE_BATCH_SIZE) {
      const args = [expiredForMs, ...clusters.slice(from, from + PURGE_BATCH_SIZE)];
      const count = await this.#connection.run('remove leases', (client) => client.purgeLeases(this.#key, ...args));
      removed += Number(count);
    }
    return removed;
  }

  async list(): Promise<readonly Lease[]> {
    const leases = (await this.#listStored()).map(({ lease }) => lease);
    return leases.sort((a, b) => (a.cluster < b.cluster ? -1 : 1));
  }

  async watch(listener: LeaseListener, signal: AbortSignal): Promise<void> {
    if (this.#closed) throw new LeaseStoreError('cannot watch leases: the store is closed');
    try {
      await this.#feed.watch(listener, signal);
    } catch (error) {
      throw leaseStoreError('watch leases', error);
    }
  }

  /** Reads the lease hash, so that in a cluster the check reaches the node that holds it. */
  async ping(): Promise<void> {
    await this.#connection.run('reach the lease store', (client) => client.hlen(this.#key));
  }

  close(): Promise<void> {
    this.#closed = true;
    this.#feed.close();
    this.#connection.close();
    return Promise.resolve();
  }

  async #change(operation: LeaseOperation, claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    checkLeaseRequest(claim, ttlMs);
    const args = changeArguments(operation, claim, this.#channel, ttlMs);
    return this.#connection.run(`change the lease of "${claim.cluster}"`, async (client) =>
      readOutcome(await client.changeLease(this.#key, ...args)),
    );
  }

  async #listStored(): Promise<readonly StoredLease[]> {
    const texts = await this.#connection.run('list leases', (client) => client.hvals(this.#key));
    return texts.map(parseStored).filter((stored) => stored !== undefined);
  }
}

function createClient(connector: Connector): (Redis | Cluster) & ScriptCommands {
  const client = connector.client();
  client.defineCommand('changeLease', { numberOfKeys: 1, lua: CHANGE_LEASE });
  client.defineCommand('purgeLeases', { numberOfKeys: 1, lua: PURGE_LEASES });
  return client as (Redis | Cluster) & ScriptCommands;
}
