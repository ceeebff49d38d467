import type { Cluster } from '../cluster/cluster.ts';
import { expectOk } from '../wire/errors.ts';
import type { Producer } from '../wire/messages.ts';

/** Provides the producer id for idempotent batches. The id is reused until a batch fails. */
export class ProducerIds {
  readonly #cluster: Cluster;
  readonly #timeoutMs: number;
  #current: Promise<Producer> | undefined;

  constructor(cluster: Cluster, timeoutMs: number) {
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
  }

  get(): Promise<Producer> {
    if (this.#current === undefined) {
      const request = this.#initProducerId();
      this.#current = request;
      request.catch(() => {
        if (this.#current === request) this.#current = undefined;
      });
    }
    return this.#current;
  }

  /** Makes the next `get` request a new id. */
  renew(): void {
    this.#current = undefined;
  }

  async #initProducerId(): Promise<Producer> {
    const fields = { transactionalId: null, transactionTimeout: this.#timeoutMs };
    const { errorCode, producerId, producerEpoch } = await this.#cluster.askAny((broker) =>
      broker.call('InitProducerId', fields),
    );
    expectOk(errorCode);
    return { producerId, producerEpoch };
  }
}
