import { Backoff, sleep, withTimeout } from '@tandem/runtime/time';

import { LogError } from '../../log-error.ts';
import type { Claim, JoinRequest } from '../../log.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { GroupPartition } from '../journal/tables.ts';
import { appendAll, prepare } from '../access/append.ts';
import { groupChange } from '../access/change-feed.ts';
import type { Store } from '../store/store.ts';
import { acquireClaim, type AcquiredClaim, commitClaim, groupVersion, releaseClaim } from './group-tables.ts';

export interface ClaimOptions {
  readonly store: Store;
  readonly source: GroupPartition;
  /** The member id. */
  readonly member: string;
  readonly request: JoinRequest;
  /** The time to wait for the previous owner to release the partition, and for a revoked handler to return. */
  readonly revokeTimeoutMs: number;
  readonly onError: (error: unknown) => void;
}

/** Claims an assigned partition, runs the handler and releases the claim, then repeats after a backoff. */
export class ClaimRunner {
  readonly #options: ClaimOptions;
  readonly #stopping = new AbortController();
  readonly #done: Promise<void>;
  readonly #backoff = new Backoff({ firstMs: 100, maxMs: 5000 });
  #claim: EmbeddedClaim | undefined;

  constructor(options: ClaimOptions) {
    this.#options = options;
    this.#done = this.#run();
  }

  get isHeld(): boolean {
    return this.#claim !== undefined && !this.#claim.signal.aborted;
  }

  /**
   * Ends the claim and resolves once it is released. A handler that does not return in time is fenced and abandoned.
   */
  async revoke(): Promise<void> {
    this.#stopping.abort();
    this.#claim?.abort();
    const { revokeTimeoutMs, onError, source } = this.#options;
    const done = this.#done.then(() => true);
    if (await withTimeout(done, revokeTimeoutMs, () => false)) return;
    onError(
      new Error(
        `the handler of partition ${source.partition} of "${source.topic}" did not return in time and was fenced`,
      ),
    );
    await this.#release();
  }

  async #run(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      try {
        const acquired = await this.#acquire();
        if (acquired !== undefined) await this.#runHandler(acquired);
      } catch (error) {
        this.#options.onError(error);
      }
      await sleep(this.#backoff.next(), this.#stopping.signal);
    }
  }

  /** Waits for the previous owner to release the partition, and takes it by force after the timeout. */
  async #acquire(): Promise<AcquiredClaim | undefined> {
    const { store, source, member, revokeTimeoutMs } = this.#options;
    const timeout = AbortSignal.timeout(revokeTimeoutMs);
    const signal = AbortSignal.any([this.#stopping.signal, timeout]);
    while (!this.#stopping.signal.aborted) {
      const version = groupVersion(store.rows, source.group);
      const force = timeout.aborted;
      const acquired = await store.queue.change((t) => acquireClaim(t, source, member, force));
      if (acquired !== undefined || force) return acquired;
      await store.changes.wait(
        groupChange(source.group),
        () => groupVersion(store.rows, source.group) !== version,
        signal,
      );
    }
    return undefined;
  }

  async #runHandler(acquired: AcquiredClaim): Promise<void> {
    const { request, onError } = this.#options;
    const claim = new EmbeddedClaim(this.#options, acquired);
    this.#claim = claim;
    try {
      // Skip the handler if the partition was revoked while it was being claimed.
      if (!this.#stopping.signal.aborted) await request.onClaim(claim);
    } catch (error) {
      onError(error);
    }
    if (claim.hasCommitted) this.#backoff.reset();
    await this.#release();
  }

  async #release(): Promise<void> {
    const claim = this.#claim;
    this.#claim = undefined;
    if (claim === undefined) return;
    claim.end();
    const { store, source } = this.#options;
    await store.queue.change((t) => releaseClaim(t, source, claim.fence));
  }
}

class EmbeddedClaim implements Claim {
  readonly topic: string;
  readonly partition: number;
  readonly position: number;
  readonly progress: string | undefined;
  readonly signal: AbortSignal;
  readonly fence: number;
  hasCommitted = false;
  readonly #options: ClaimOptions;
  readonly #abort = new AbortController();
  #ended = false;

  constructor(options: ClaimOptions, acquired: AcquiredClaim) {
    const { store, source, request } = options;
    this.#options = options;
    this.topic = source.topic;
    this.partition = source.partition;
    this.signal = this.#abort.signal;
    this.fence = acquired.fence;
    this.position = acquired.position ?? store.reader.bounds(source)[request.initial ?? 'start'];
    this.progress = acquired.progress;
  }

  /** Signals the handler to stop. A commit in flight may still succeed. */
  abort(): void {
    this.#abort.abort();
  }

  /** Rejects all further commits. */
  end(): void {
    this.#ended = true;
    this.abort();
  }

  async commit(next: number, outputs: readonly OutgoingRecord[] = [], progress?: string): Promise<void> {
    const { store, source } = this.#options;
    try {
      if (this.#ended) throw new LogError('fenced', `cannot commit partition ${source.partition}: the claim has ended`);
      const prepared = prepare(store.rows, outputs);
      await store.queue.run({
        bytes: prepared.bytes,
        run: (transaction) => {
          store.space.checkFit(prepared, transaction.body.bytes);
          commitClaim(transaction, source, this.fence, { position: next, progress });
          appendAll(transaction, prepared, store.handover);
        },
      });
      this.hasCommitted = true;
    } catch (error) {
      this.end();
      throw error;
    }
  }
}
