import { type LogRecord, partitionKey, type Position, type RecordReader } from '@tandem/log';
import { HEADER, isAggregates, isBody } from '@tandem/records';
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
    if (scan.timeMs === undefined) {
      const recent = await this.#firstRecent(position);
      Object.assign(scan, await this.#firstBody(position, scan.next, Math.min(until, recent), this.#signal));
    }
    const timeMs = scan.timeMs ?? (await this.#startOfBurst({ ...position, offset: scan.next }));
    return timeMs === undefined ? undefined : { topic, partition, timeMs };
  }

  /** Returns the offset and the time of the first body in a range, or else how far it has read. */
  async #firstBody(
    { topic, partition }: Position,
    from: number,
    until: number,
    signal: AbortSignal,
  ): Promise<Pick<Scan, 'next' | 'timeMs'>> {
    let next = from;
    if (from >= until) return { next };
    const request = { topic, partition, from, until, withMoved: true, maxBatchBytes: BATCH_BYTES, signal };
    for await (const { records, nextOffset } of this.#log.read(request)) {
      const body = records.find(({ headers }) => isBody(headers) || isAggregates(headers));
      if (body !== undefined) return { next: body.offset, timeMs: timeOf(body) };
      next = nextOffset;
    }
    return { next };
  }

  /** Returns the time of a recent head if more than `max_lead` waits behind it, as after a sender's own backlog. */
  async #startOfBurst(position: PacedPosition): Promise<number | undefined> {
    const { topic, partition, offset, until: last = Infinity } = position;
    const until = Math.min(last, (await this.#log.bounds(topic, partition)).end);
    if (offset >= until) return undefined;
    const deadline = new Deadline(RECENT_READ_MS, this.#signal);
    const { signal } = deadline;
    try {
      const { timeMs: headMs } = await this.#firstBody(position, offset, until, signal);
      if (headMs === undefined) return undefined;
      // The last offsets may hold only watermarks and transaction markers.
      for (let back = 1; until - back > offset && !signal.aborted; back *= 2) {
        const { timeMs: tailMs } = await this.#firstBody(position, until - back, until, signal);
        if (tailMs !== undefined) return tailMs - headMs > this.#maxLeadMs ? headMs : undefined;
      }
      return undefined;
    } finally {
      deadline.clear();
    }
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
