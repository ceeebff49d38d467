import { LogError } from '../../log-error.ts';
import { type Address, BrokerConnection, type ConnectionSettings } from '../wire/connection.ts';
import { BrokerError } from '../wire/errors.ts';
import { firstAnswers } from '../wire/retry.ts';

/** A request that any broker can answer, and that may be sent to several. */
export type Question<T> = (broker: BrokerConnection) => Promise<T>;

/** How long a broker may be silent before the next one is asked as well. */
export const PATIENCE_MS = 300;
const LEADER_NOT_AVAILABLE = 5;

/** The brokers that are in service, the connections to them, and which of them to ask first. */
export class Brokers {
  readonly #seeds: readonly Address[];
  readonly #settings: ConnectionSettings;
  readonly #shared = new Map<string, Promise<BrokerConnection>>();
  readonly #connections = new Set<BrokerConnection>();
  /** When an address last failed or was slow, monotonic ms. An answer clears the entry. */
  readonly #failedAt = new Map<string, number>();
  #brokers = new Map<number, Address>();
  #closed = false;

  constructor(seeds: readonly Address[], settings: ConnectionSettings) {
    this.#seeds = seeds;
    this.#settings = settings;
  }

  get nodeIds(): readonly number[] {
    return [...this.#brokers.keys()];
  }

  /** Takes the list of the newest Metadata. Requests that wait for a broker that has left fail at once. */
  replace(brokers: ReadonlyMap<number, Address>): void {
    // The only broker of a cluster lists nobody while it is fenced.
    if (brokers.size === 0) return;
    const gone = new Set([...this.#brokers.values()].map(nameOf));
    for (const address of brokers.values()) gone.delete(nameOf(address));
    this.#brokers = new Map(brokers);
    for (const connection of this.#connections) if (gone.has(nameOf(connection.address))) connection.close();
  }

  /** Adds a broker that was named as a coordinator. */
  add(nodeId: number, address: Address): void {
    this.#brokers.set(nodeId, address);
  }

  /** Gets an answer from any broker. The configured addresses are the last resort. */
  async askAny<T>(question: Question<T>): Promise<T> {
    const addresses = new Map([...this.#brokers.values(), ...this.#seeds].map((one) => [nameOf(one), one]));
    const [answer] = await this.#askInOrder([...addresses.values()], 1, question);
    return answer;
  }

  /** Gets answers from `needed` of these brokers. */
  askAmong<T>(nodeIds: readonly number[], needed: number, question: Question<T>): Promise<[T, ...T[]]> {
    return this.#askInOrder(
      nodeIds.flatMap((nodeId) => this.#brokers.get(nodeId) ?? []),
      needed,
      question,
    );
  }

  /** Brokers with a live connection come first, and the one that failed last comes last. */
  #askInOrder<T>(addresses: readonly Address[], needed: number, question: Question<T>): Promise<[T, ...T[]]> {
    const live = new Set([...this.#connections].filter(({ alive }) => alive).map(({ address }) => nameOf(address)));
    const rank = (address: Address): number =>
      this.#failedAt.get(nameOf(address)) ?? (live.has(nameOf(address)) ? -1 : 0);
    const candidates = addresses.toSorted((a, b) => rank(a) - rank(b)).map((one) => () => this.#ask(one, question));
    return firstAnswers(candidates, { needed, patienceMs: PATIENCE_MS });
  }

  async #ask<T>(address: Address, question: Question<T>): Promise<T> {
    const demote = (): void => void this.#failedAt.set(nameOf(address), performance.now());
    const slow = setTimeout(demote, PATIENCE_MS);
    try {
      const answer = await question(await this.#sharedConnection(address, 'control'));
      this.#failedAt.delete(nameOf(address));
      return answer;
    } catch (error) {
      demote();
      throw error;
    } finally {
      clearTimeout(slow);
    }
  }

  /** The shared connection to a broker, one per purpose, so that what takes long does not hold up what does not. */
  async connection(nodeId: number, purpose: string): Promise<BrokerConnection> {
    return this.#sharedConnection(this.#address(nodeId), purpose);
  }

  /** A connection to a broker for one user, who closes it. */
  async dedicated(nodeId: number): Promise<BrokerConnection> {
    return this.#open(this.#address(nodeId));
  }

  #address(nodeId: number): Address {
    const address = this.#brokers.get(nodeId);
    if (address === undefined) throw new BrokerError(LEADER_NOT_AVAILABLE);
    return address;
  }

  async #sharedConnection(address: Address, purpose: string): Promise<BrokerConnection> {
    const key = `${purpose} ${nameOf(address)}`;
    const known = this.#shared.get(key);
    if (known !== undefined) {
      const connection = await known;
      if (connection.alive) return connection;
      // The first to find it dead makes room for a new one.
      if (this.#shared.get(key) === known) this.#shared.delete(key);
      return this.#sharedConnection(address, purpose);
    }
    const opening = this.#open(address);
    this.#shared.set(key, opening);
    opening.catch(() => this.#shared.delete(key));
    return opening;
  }

  async #open(address: Address): Promise<BrokerConnection> {
    this.#expectOpen();
    const connection = await BrokerConnection.open(address, this.#settings);
    for (const one of this.#connections) if (!one.alive) this.#connections.delete(one);
    this.#connections.add(connection);
    if (this.#closed) {
      connection.close();
      this.#expectOpen();
    }
    return connection;
  }

  /** Closes every connection; requests under way fail. Idempotent. */
  close(): void {
    this.#closed = true;
    for (const connection of this.#connections) connection.close();
    this.#connections.clear();
  }

  #expectOpen(): void {
    if (this.#closed) throw new LogError('closed', 'the log was closed');
  }
}

function nameOf({ host, port }: Address): string {
  return `${host}:${port}`;
}
