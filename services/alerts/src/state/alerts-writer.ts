import { partitionOf, type OutgoingRecord, type Position, type RecordAppender } from '@tandem/log';

import { type AlertsClock } from '../clock.ts';
import { type AlertCodec } from '../log/alert-codec.ts';
import { inTime } from '../log/patience.ts';
import { type TopicTail } from '../log/topic-tail.ts';
import { type Written } from '../log/written.ts';
import { type AlertsState } from './alerts-state.ts';
import { writtenAlerts } from './written-alerts.ts';

export interface AlertsWriterOptions {
  readonly state: Pick<AlertsState, 'outbox' | 'alerts'>;
  readonly codec: AlertCodec;
  readonly appender: Pick<RecordAppender, 'append'>;
  readonly topic: string;
  /** Waits for the topic to open. Resolves to `undefined` at shutdown. */
  readonly tail: () => Promise<TopicTail | undefined>;
  readonly clock: AlertsClock;
  readonly patienceMs: number;
  /** Interval between retries of a failed append. */
  readonly retryMs: number;
  readonly signal: AbortSignal;
  /** Called when an append fails. */
  readonly onError: (error: unknown) => void;
}

/** Maximum number of records per append. */
const MAX_RECORDS = 5000;

/** Drains the outbox into the `alerts` topic, with one append in flight at a time. */
export class AlertsWriter {
  readonly #options: AlertsWriterOptions;
  #current: Promise<boolean> | undefined;
  #next: Promise<boolean> | undefined;
  #isAway = false;

  constructor(options: AlertsWriterOptions) {
    this.#options = options;
  }

  get isAway(): boolean {
    return this.#isAway;
  }

  /**
   * Appends the outbox and waits to read it back. Returns false if the log is unavailable, in which case the records
   * stay queued. Never rejects.
   */
  flush(): Promise<boolean> {
    if (this.#isAway) return Promise.resolve(false);
    if (this.#current === undefined) return this.#begin();
    this.#next ??= this.#current.then(() => {
      this.#next = undefined;
      return this.#isAway ? false : this.#begin();
    });
    return this.#next;
  }

  #begin(): Promise<boolean> {
    if (this.#options.state.outbox.size === 0) return Promise.resolve(true);
    this.#current = this.#once().finally(() => (this.#current = undefined));
    return this.#current;
  }

  async #once(): Promise<boolean> {
    const appending = this.#append();
    const positions = await inTime(() => appending, this.#options);
    if (positions === undefined) {
      this.#isAway = true;
      void this.#comeBack(appending);
      return false;
    }
    await inTime((signal) => this.#readBack(positions, signal), this.#options);
    return true;
  }

  /** Retries until the log is back. It waits for the timed-out append first, because that may still succeed. */
  async #comeBack(appending: Promise<readonly Position[] | undefined>): Promise<void> {
    const { clock, retryMs, signal } = this.#options;
    let isBack = (await appending) !== undefined;
    while (!isBack && (await clock.sleep(retryMs, signal))) isBack = (await this.#append()) !== undefined;
    this.#isAway = false;
    if (isBack && this.#options.state.outbox.size > 0) void this.flush();
  }

  /** On failure, puts the records back in the outbox and returns `undefined`. Never rejects. */
  async #append(): Promise<readonly Position[] | undefined> {
    const tail = await this.#options.tail();
    if (tail === undefined) return undefined;
    const { state, codec, clock } = this.#options;
    const outgoing = state.outbox.take();
    const records = [...writtenAlerts(outgoing, { codec, alerts: state.alerts, nowMs: clock.now() })].map((written) =>
      this.#outgoing(written, tail),
    );
    const positions: Position[] = [];
    try {
      for (let from = 0; from < records.length; from += MAX_RECORDS) {
        positions.push(...(await this.#options.appender.append(records.slice(from, from + MAX_RECORDS))));
      }
      return positions;
    } catch (error) {
      state.outbox.putBack(outgoing);
      this.#options.onError(error);
      return undefined;
    }
  }

  async #readBack(positions: readonly Position[], signal: AbortSignal): Promise<void> {
    const tail = await this.#options.tail();
    const ends = new Map<number, number>();
    for (const { partition, offset } of positions) ends.set(partition, Math.max(ends.get(partition) ?? 0, offset + 1));
    if (tail !== undefined) {
      await Promise.all([...ends].map(([partition, end]) => tail.readTo(partition, end, signal)));
    }
  }

  #outgoing(written: Written, { partitions }: TopicTail): OutgoingRecord {
    const partition = partitionOf(written.key ?? new Uint8Array(), partitions);
    return { topic: this.#options.topic, partition, ...written };
  }
}
