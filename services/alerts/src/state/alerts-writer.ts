import type { Position } from '@tandem/log';
import { sleep } from '@tandem/runtime/time';

import type { FollowedTopic } from '../log/followed-topic.ts';
import type { RetryOptions } from '../time/log-timeout.ts';
import type { AlertCodec } from './alert-codec.ts';
import type { AlertsState } from './alerts-state.ts';
import { encodeChanges } from './outbox.ts';

interface AlertsWriterOptions extends RetryOptions {
  readonly state: Pick<AlertsState, 'outbox' | 'alerts'>;
  readonly codec: AlertCodec;
  readonly topic: FollowedTopic;
  /** Appends what has to be in the log first. Returns false if the alerts are to wait. */
  readonly prepare: () => Promise<boolean>;
}

/** Maximum number of records per append. */
const MAX_RECORDS = 5000;

/** Drains the outbox into the `alerts` topic, with one append in flight at a time. */
export class AlertsWriter {
  readonly #options: AlertsWriterOptions;
  #current: Promise<boolean> | undefined;
  #next: Promise<boolean> | undefined;
  #isUnavailable = false;
  #isAppendOwed = false;

  constructor(options: AlertsWriterOptions) {
    this.#options = options;
  }

  /** Whether an append has failed or is overdue, and none has succeeded since. */
  get isStuck(): boolean {
    return this.#isUnavailable && this.#isAppendOwed;
  }

  /**
   * Appends the outbox and waits to read it back. Returns false if the log is unavailable, in which case the records
   * stay queued. Never rejects.
   */
  flush(): Promise<boolean> {
    if (this.#isUnavailable) return Promise.resolve(false);
    if (this.#current === undefined) return this.#startFlush();
    this.#next ??= this.#current.then(() => {
      this.#next = undefined;
      return this.#isUnavailable ? false : this.#startFlush();
    });
    return this.#next;
  }

  #startFlush(): Promise<boolean> {
    if (this.#options.state.outbox.size === 0) return Promise.resolve(true);
    this.#current = this.#flushOnce().finally(() => (this.#current = undefined));
    return this.#current;
  }

  async #flushOnce(): Promise<boolean> {
    const { topic } = this.#options;
    const appending = this.#append();
    const positions = await topic.withTimeout(() => appending);
    if (positions === undefined) {
      this.#isUnavailable = true;
      void this.#retryWhileUnavailable(appending);
      return false;
    }
    await topic.withTimeout((signal) => topic.readBack(positions, signal));
    return true;
  }

  /** Retries until the log is back. It waits for the timed-out append first, because that may still succeed. */
  async #retryWhileUnavailable(appending: Promise<readonly Position[] | undefined>): Promise<void> {
    const { clock, retryMs, signal } = this.#options;
    let isBack = (await appending) !== undefined;
    while (!isBack && (await sleep(retryMs, signal, clock))) isBack = (await this.#append()) !== undefined;
    this.#isUnavailable = false;
    if (isBack && this.#options.state.outbox.size > 0) void this.flush();
  }

  /** On failure, puts the records back in the outbox and returns `undefined`. Never rejects. */
  async #append(): Promise<readonly Position[] | undefined> {
    const { state, codec, clock, topic, prepare } = this.#options;
    if (!(await topic.opened) || !(await prepare())) return undefined;
    const outgoing = state.outbox.take();
    const records = [...encodeChanges(outgoing, codec, state.alerts, clock.now())];
    const positions: Position[] = [];
    this.#isAppendOwed = true;
    try {
      for (let from = 0; from < records.length; from += MAX_RECORDS) {
        positions.push(...(await topic.append(records.slice(from, from + MAX_RECORDS))));
      }
      this.#isAppendOwed = false;
      return positions;
    } catch (error) {
      state.outbox.putBack(outgoing);
      this.#options.onError(error);
      return undefined;
    }
  }
}
