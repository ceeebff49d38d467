import { setMaxListeners } from 'node:events';

import { type LogRecord, partitionKey, type Position, type RecordBatch, type RecordReader } from '@tandem/log';
import { HEADER, isBody } from '@tandem/records';
import { Deadline, neverBack } from '@tandem/runtime/time';

/** The first offset of a partition that is not settled yet. */
export interface PacedPosition extends Position {
  /** Nothing from this offset on will be sent. */
  readonly until?: number;
  /** The partition may be further without a way to tell, because offsets of an earlier layout cannot be committed. */
  readonly mayBeOutdated?: boolean;
}

/** The oldest record that a partition has yet to deliver. */
export interface Head extends Pick<Position, 'topic' | 'partition'> {
  /** See {@link timeOf}. */
  readonly timeMs: number;
}

export type HeadReader = Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>;

/** A partition whose head has been in the log for this long is behind. Old samples alone do not make it so. */
const UP_TO_DATE_MS = 30_000;
/** An outdated position would hold the others for ever. This is long enough for a process to get all its claims. */
const TRUST_OUTDATED_MS = 30_000;
/** Where the recent records of a partition begin is looked up no more often than this. */
const LOOKUP_EVERY_MS = 5000;
/** A read of recent records stalls at a transaction that a dead writer left open, which must not hold the others. */
const RECENT_READ_MS = 2000;
const BATCH_BYTES = 65_536;

/**
 * Returns the sample time that a record's partition had reached, Unix ms. A delayed series does not lower it, because
 * `high-ts` covers the whole partition, and a timestamp in the future does not raise it. Roll-ups have no `high-ts`,
 * and go by the time of their evaluation.
 */
export function timeOf({ headers, timestampMs }: LogRecord): number {
  const times = [headers[HEADER.highTimestampMs], headers[HEADER.maxTimestampMs]].map(Number).filter(Number.isFinite);
  return times.length === 0 ? timestampMs : Math.min(timestampMs, Math.max(...times));
}

/** No offset in `[from, next)` holds a body. If the one at `next` does, `timeMs` is its time. */
interface Scan {
  readonly from: number;
  readonly startedAtMs: number;
  next: number;
  timeMs?: number;
}

/** Finds the heads of partitions that are behind. It does not read an old head twice. */
export class Heads {
  readonly #log: HeadReader;
  readonly #maxLeadMs: number;
  readonly #now: () => number;
  readonly #steadyNow: () => number;
  readonly #signal: AbortSignal;
  readonly #scans = new Map<string, Scan>();
  readonly #recent = new Map<string, { readonly offset: number; readonly atMs: number }>();

  constructor(log: HeadReader, maxLeadMs: number, now: () => number, signal: AbortSignal) {
    this.#log = log;
    this.#maxLeadMs = maxLeadMs;
    this.#now = now;
    this.#steadyNow = neverBack(now);
    this.#signal = signal;
    // All partitions are read at once, each with a deadline that listens to this signal.
    setMaxListeners(Infinity, signal);
  }

  /** Returns the head that is furthest behind, or `undefined` if all partitions are silent or up to date. */
  async oldest(positions: readonly PacedPosition[]): Promise<Head | undefined> {
    const heads = await Promise.all(positions.map((position) => this.#headAt(position)));
    return heads.filter((head) => head !== undefined).sort((a, b) => a.timeMs - b.timeMs)[0];
  }

  async #headAt(position: PacedPosition): Promise<Head | undefined> {
    const { topic, partition, offset } = position;
    const key = partitionKey(position);
    let scan = this.#scans.get(key);
    if (scan === undefined || offset < scan.from || offset > scan.next) {
      scan = { from: offset, startedAtMs: this.#steadyNow(), next: offset };
      this.#scans.set(key, scan);
    }
    if (position.mayBeOutdated === true && this.#steadyNow() - scan.startedAtMs >= TRUST_OUTDATED_MS) return undefined;
    const { until = Infinity } = position;
    if (scan.timeMs === undefined)
      await this.#extend(scan, position, Math.min(until, await this.#firstRecent(position)));
    const timeMs = scan.timeMs ?? (await this.#startOfBurst({ ...position, offset: scan.next }));
    return timeMs === undefined ? undefined : { topic, partition, timeMs };
  }

  async #extend(scan: Scan, position: Position, until: number): Promise<void> {
    for await (const { records, nextOffset } of this.#read(position, scan.next, until, this.#signal)) {
      const body = records.find(({ headers }) => isBody(headers));
      scan.next = body?.offset ?? nextOffset;
      if (body === undefined) continue;
      scan.timeMs = timeOf(body);
      return;
    }
  }

  /** Returns the time of a recent head if more than `max_lead` waits behind it, as after a sender's own backlog. */
  async #startOfBurst(position: PacedPosition): Promise<number | undefined> {
    const { topic, partition, offset, until: last = Infinity } = position;
    const until = Math.min(last, (await this.#log.bounds(topic, partition)).end);
    if (offset >= until) return undefined;
    const deadline = new Deadline(RECENT_READ_MS, this.#signal);
    const { signal } = deadline;
    const firstTimeFrom = async (from: number): Promise<number | undefined> => {
      for await (const { records } of this.#read(position, from, until, signal)) {
        const body = records.find(({ headers }) => isBody(headers));
        if (body !== undefined) return timeOf(body);
      }
      return undefined;
    };
    try {
      const headMs = await firstTimeFrom(offset);
      if (headMs === undefined) return undefined;
      // The last offsets may hold only watermarks and transaction markers.
      for (let back = 1; until - back > offset && !signal.aborted; back *= 2) {
        const tailMs = await firstTimeFrom(until - back);
        if (tailMs !== undefined) return tailMs - headMs > this.#maxLeadMs ? headMs : undefined;
      }
      return undefined;
    } finally {
      deadline.clear();
    }
  }

  async *#read(
    { topic, partition }: Position,
    from: number,
    until: number,
    signal: AbortSignal,
  ): AsyncGenerator<RecordBatch> {
    if (from >= until) return;
    yield* this.#log.read({ topic, partition, from, until, withMoved: true, maxBatchBytes: BATCH_BYTES, signal });
  }

  async #firstRecent(position: Position): Promise<number> {
    const atMs = this.#now();
    const known = this.#recent.get(partitionKey(position));
    if (known !== undefined && Math.abs(atMs - known.atMs) < LOOKUP_EVERY_MS) return known.offset;
    const offset = await this.#log.offsetAt(position.topic, position.partition, Math.max(0, atMs - UP_TO_DATE_MS));
    this.#recent.set(partitionKey(position), { offset, atMs });
    return offset;
  }
}
