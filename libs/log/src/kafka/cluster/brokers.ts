import { withTimeout } from '@tandem/runtime/time';

import { LogError, messageOf } from '../../log-error.ts';
import { type Address, BrokerConnection, type ConnectionSettings } from '../wire/connection.ts';
import { BrokerError } from '../wire/errors.ts';
import { hedge } from '../wire/retry.ts';
import { ConnectBackoff } from './connect-backoff.ts';

/** A request that any broker can answer, and that may be sent to several. */
export type BrokerQuery<T> = (broker: BrokerConnection) => Promise<T>;

/** Queries that come in bursts have a connection of their own, so that no other one waits behind them. */
type QueryPurpose = 'control' | 'burst';

/** The time to wait for a broker before also asking the next one. */
export const HEDGE_DELAY_MS = 300;
const LEADER_NOT_AVAILABLE = 5;
/** It is longer than the usual interval of rules, whose results would otherwise wait for a login each time. */
const MAX_IDLE_MS = 90_000;
const BURST_IDLE_MS = 3000;

/** Tracks the live brokers, the connections to them, and the order in which to try them. */
export class Brokers {
  readonly #seeds: readonly Address[];
  readonly #settings: ConnectionSettings;
  readonly #shared = new Map<string, Promise<BrokerConnection>>();
  readonly #connections = new Set<BrokerConnection>();
  readonly #maxIdleMs = new WeakMap<BrokerConnection, number>();
  /** The time at which each address last failed or was slow, in monotonic ms. A response clears the entry. */
  readonly #failedAt = new Map<string, number>();
  readonly #backoffs = new Map<string, ConnectBackoff>();
  #brokers = new Map<number, Address>();
  #closed = false;

  constructor(seeds: readonly Address[], settings: ConnectionSettings) {
    this.#seeds = seeds;
    this.#settings = settings;
  }

  get nodeIds(): readonly number[] {
    return [...this.#brokers.keys()];
  }

  /** Replaces the broker list with the latest metadata. Pending requests to removed brokers fail immediately. */
  replace(brokers: ReadonlyMap<number, Address>): void {
    // A single-broker cluster lists no brokers while its broker is fenced.
    if (brokers.size === 0) return;
    const removed = new Set([...this.#brokers.values()].map(formatAddress));
    for (const address of brokers.values()) removed.delete(formatAddress(address));
    this.#brokers = new Map(brokers);
    for (const connection of this.#connections) if (removed.has(formatAddress(connection.address))) connection.close();
  }

  /** Adds a broker that was named as a coordinator. */
  add(nodeId: number, address: Address): void {
    this.#brokers.set(nodeId, address);
  }

  /** Gets an answer from any broker. The configured addresses are the last resort. */
  async askAny<T>(query: BrokerQuery<T>, purpose?: QueryPurpose): Promise<T> {
    const addresses = new Map(
      [...this.#brokers.values(), ...this.#seeds].map((candidate) => [formatAddress(candidate), candidate]),
    );
    const [response] = await this.#queryInOrder([...addresses.values()], 1, query, purpose);
    return response;
  }

  /** Gets answers from `needed` of these brokers. */
  askAmong<T>(nodeIds: readonly number[], needed: number, query: BrokerQuery<T>): Promise<[T, ...T[]]> {
    return this.#queryInOrder(
      nodeIds.flatMap((nodeId) => this.#brokers.get(nodeId) ?? []),
      needed,
      query,
    );
  }

  /** Asks every live broker. Returns the cause for each address that fails or does not answer in time. */
  async unreachable(query: BrokerQuery<unknown>, timeoutMs: number): Promise<ReadonlyMap<string, string>> {
    const causes = new Map<string, string>();
    const late = (): Promise<never> => Promise.reject(new Error(`no answer within ${timeoutMs} ms`));
    const ask = (address: Address): Promise<unknown> =>
      withTimeout(this.#query(address, query), timeoutMs, late).catch((error: unknown) =>
        causes.set(formatAddress(address), messageOf(error)),
      );
    await Promise.all([...this.#brokers.values()].map(ask));
    return causes;
  }

  /** Brokers with a live connection come first, and the one that failed last comes last. */
  #queryInOrder<T>(
    addresses: readonly Address[],
    needed: number,
    query: BrokerQuery<T>,
    purpose?: QueryPurpose,
  ): Promise<[T, ...T[]]> {
    const live = new Set(
      [...this.#connections].filter(({ alive }) => alive).map(({ address }) => formatAddress(address)),
    );
    const rank = (address: Address): number =>
      this.#failedAt.get(formatAddress(address)) ?? (live.has(formatAddress(address)) ? -1 : 0);
    const candidates = addresses
      .toSorted((a, b) => rank(a) - rank(b))
      .map((candidate) => () => this.#query(candidate, query, purpose));
    return hedge(candidates, { needed, delayMs: HEDGE_DELAY_MS });
  }

  async #query<T>(address: Address, query: BrokerQuery<T>, purpose: QueryPurpose = 'control'): Promise<T> {
    const demote = (): void => void this.#failedAt.set(formatAddress(address), performance.now());
    const slow = setTimeout(demote, HEDGE_DELAY_MS);
    try {
      const connection = await this.#sharedConnection(address, purpose);
      if (purpose === 'burst') this.#maxIdleMs.set(connection, BURST_IDLE_MS);
      const response = await query(connection);
      this.#failedAt.delete(formatAddress(address));
      return response;
    } catch (error) {
      demote();
      throw error;
    } finally {
      clearTimeout(slow);
    }
  }

  /** Returns a shared connection to a broker. Each purpose has its own, so slow requests do not block fast ones. */
  async connection(nodeId: number, purpose: string): Promise<BrokerConnection> {
    return this.#sharedConnection(this.#address(nodeId), purpose);
  }

  /** Opens an unshared connection, which the caller must close. */
  async dedicated(nodeId: number, maxIdleMs = MAX_IDLE_MS): Promise<BrokerConnection> {
    const connection = await this.#open(this.#address(nodeId));
    this.#maxIdleMs.set(connection, maxIdleMs);
    return connection;
  }

  /** Closes the connections that have been idle for long, because hosted brokers limit and bill them. */
  closeUnused(): void {
    for (const connection of this.#connections) {
      const since = performance.now() - (this.#maxIdleMs.get(connection) ?? MAX_IDLE_MS);
      if (connection.alive && connection.isIdleSince(since)) connection.close();
    }
  }

  /** @param time monotonic ms */
  hasAnsweredSince(time: number): boolean {
    return [...this.#connections].some((connection) => connection.alive && connection.answeredAt > time);
  }

  #address(nodeId: number): Address {
    const address = this.#brokers.get(nodeId);
    if (address === undefined) throw new BrokerError(LEADER_NOT_AVAILABLE);
    return address;
  }

  async #sharedConnection(address: Address, purpose: string): Promise<BrokerConnection> {
    const key = `${purpose} ${formatAddress(address)}`;
    const cached = this.#shared.get(key);
    if (cached !== undefined) {
      const connection = await cached;
      if (connection.alive) return connection;
      // The first caller to find the connection dead removes it.
      if (this.#shared.get(key) === cached) this.#shared.delete(key);
      return this.#sharedConnection(address, purpose);
    }
    const opening = this.#open(address);
    this.#shared.set(key, opening);
    opening.catch(() => this.#shared.delete(key));
    return opening;
  }

  async #open(address: Address): Promise<BrokerConnection> {
    this.#expectOpen();
    const backoff = this.#backoffs.get(formatAddress(address)) ?? new ConnectBackoff();
    this.#backoffs.set(formatAddress(address), backoff);
    const connection = await backoff.open(() => {
      this.#expectOpen();
      const onTimeout = (askedAt: number): void => this.#closeIdle(address, askedAt);
      return BrokerConnection.open(address, { ...this.#settings, onTimeout });
    });
    for (const candidate of this.#connections) if (!candidate.alive) this.#connections.delete(candidate);
    this.#connections.add(connection);
    if (this.#closed) {
      connection.close();
      this.#expectOpen();
    }
    return connection;
  }

  /**
   * A firewall or load balancer that forgets connections forgets them all, and may tell nobody. Otherwise each idle one
   * would cost its next user a whole timeout, one after the other.
   */
  #closeIdle(address: Address, since: number): void {
    for (const connection of this.#connections) {
      if (formatAddress(connection.address) === formatAddress(address) && connection.isIdleSince(since))
        connection.close();
    }
  }

  /** Closes every connection, failing any requests in flight. Idempotent. */
  close(): void {
    this.#closed = true;
    for (const connection of this.#connections) connection.close();
    this.#connections.clear();
  }

  #expectOpen(): void {
    if (this.#closed) throw new LogError('closed', 'the log was closed');
  }
}

function formatAddress({ host, port }: Address): string {
  return `${host}:${port}`;
}

const ADDRESS = /^(?:\[(?<bracketed>[^\]]+)\]|(?<plain>[^:\s/]+)):(?<port>\d{1,5})$/;

/**
 * Parses `host:port`. An IPv6 address must be in brackets.
 *
 * @throws {LogError} `misconfigured`
 */
export function parseAddress(text: string): Address {
  const { bracketed, plain, port } = ADDRESS.exec(text)?.groups ?? {};
  const host = bracketed ?? plain;
  if (host === undefined || !(Number(port) > 0 && Number(port) < 65_536)) {
    throw new LogError('misconfigured', `cannot use broker address "${text}": expected host:port`);
  }
  return { host, port: Number(port) };
}
