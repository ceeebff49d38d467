import { MAX_TIMER_MS } from '@tandem/runtime/time';
import type { Logger } from '@tandem/runtime/telemetry';

import { isMissing } from '../files/folder.ts';
import { SegmentReplaced } from '../files/segment.ts';
import type { Journal } from '../journal/journal.ts';
import type { RowReader } from '../journal/tables.ts';
import type { Transaction } from '../journal/transaction.ts';
import { writeError, type WriteQueue } from '../access/write-queue.ts';
import type { Cleaner } from './cleaner.ts';
import { isDirty, type SegmentUse } from './cleaning-plan.ts';
import { deliveries, furthestBehind, KNOWN_GROUPS, type Needs } from './consumers.ts';
import { earlyStarts, retainedStarts, sparingBacklogs, type Starts } from './retention.ts';
import { advance, type Clock } from './running-time.ts';
import type { Space } from './space.ts';

/** The interval while space is short, and while appends wait for it. */
const PRESSED_MS = 500;
const URGENT_MS = 20;
/** A process that frees nothing still writes indexes, because it keeps a segment's entries in memory until then. */
const INDEX_MS = 10_000;
const REMINDER_MS = 60_000;
/** The newest segments are ended early once they have this much to free. */
const WORTH_ENDING_BYTES = 1_048_576;

export interface HousekeeperOptions {
  readonly path: string;
  readonly logger: Logger;
  readonly now: () => number;
  readonly housekeepingMs: number;
  readonly needs?: Needs | undefined;
  readonly keepsBacklog?: ((topic: string) => boolean) | undefined;
}

interface HousekeeperParts {
  readonly journal: Journal;
  readonly queue: WriteQueue;
  readonly space: Space;
  readonly cleaner: Cleaner;
}

/** Writes indexes, removes expired records, and frees delivered ones when space is short. Every process runs it. */
export class Housekeeper {
  /** The delivered records that this process has freed before their retention. */
  freedEarlyBytes = 0;
  /** Of those, the ones that might have been read again. */
  freedNeededBytes = 0;
  readonly #options: HousekeeperOptions;
  readonly #parts: HousekeeperParts;
  readonly #frees: boolean;
  #running: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #dueMs = Infinity;
  #isStopped = false;
  #hasLooked = false;
  /** This stands in for the stored clock until there is one. */
  #firstClock: Clock = { seenMs: 0, gaps: [] };
  /** The starts that retention asked for in this pass. A topic that keeps its backlog takes them when space is short. */
  #expired: Starts = new Map();
  readonly #toldMs = new Map<string, number>();

  constructor(options: HousekeeperOptions, parts: HousekeeperParts) {
    this.#options = options;
    this.#parts = parts;
    this.#frees = options.housekeepingMs < MAX_TIMER_MS;
  }

  /** A service runs its first pass early, because that pass writes the reserve that a full disk calls for. */
  start(): void {
    const partitions = [...this.#parts.journal.contents.partitions.values()];
    const lastMs = partitions.reduce((latest, partition) => Math.max(latest, partition.lastMs), 0);
    this.#firstClock = { seenMs: lastMs > 0 ? lastMs : this.#options.now(), gaps: [] };
    this.#passWithin(this.#frees ? Math.min(this.#options.housekeepingMs, PRESSED_MS) : INDEX_MS);
  }

  /** Frees space as soon as it is needed. Returns `false` if this process never does. */
  hurry(): boolean {
    const { space } = this.#parts;
    if (!this.#frees) return false;
    if (space.wantedBytes > 0) this.#passWithin(URGENT_MS);
    else if (space.isFull || space.bytes > space.limits.freeAbove) this.#passWithin(PRESSED_MS);
    return true;
  }

  /** Resolves once the current pass has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#running;
  }

  #passWithin(delayMs: number): void {
    const dueMs = performance.now() + delayMs;
    if (this.#isStopped || this.#running !== undefined || dueMs >= this.#dueMs) return;
    this.#dueMs = dueMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#running = this.#pass().then(() => {
        this.#running = undefined;
        this.#dueMs = Infinity;
        this.#passWithin(this.#frees ? this.#options.housekeepingMs : INDEX_MS);
        this.hurry();
      });
    }, delayMs).unref();
  }

  async #pass(): Promise<void> {
    const { journal, space } = this.#parts;
    // Each step can do without the one before it, which may have failed for lack of space.
    await this.#attempt(() => journal.refresh());
    if (this.#frees) {
      await this.#attempt(() => this.#expire());
      await this.#attempt(() => this.#clean());
      await this.#attempt(() => this.#relieve());
    }
    await this.#attempt(() => this.#writeIndexes());
    await this.#attempt(async () => {
      space.measure();
      space.checkRoom();
      if (this.#frees && !space.isFull) await space.reserve.fill(space.bytes, this.#room());
    });
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    if (this.#isStopped) return;
    try {
      await step();
    } catch (cause) {
      const error = writeError(cause, this.#options.path);
      // Another process is doing the same work.
      if (cause instanceof SegmentReplaced || isMissing(cause) || error.reason === 'fenced' || !this.#frees) return;
      if (error.reason === 'full') this.#parts.space.onWriteFailed(error);
      else this.#warn({ error: error.message }, 'cannot remove expired records, will retry');
    }
  }

  #room(): number {
    const { space } = this.#parts;
    return Math.min(space.freeBytes, space.limits.outputs / 4);
  }

  async #writeIndexes(): Promise<void> {
    const { contents, isReadOnly } = this.#parts.journal;
    const lacking = contents.inOrder().filter((segment) => segment.indexBytes === 0 && contents.isComplete(segment));
    if (lacking.length === 0) return;
    const newest = contents.newestBySegment();
    for (const segment of lacking)
      if (!segment.findIndex() && !isReadOnly) await segment.writeIndex(newest.get(segment) ?? []);
  }

  async #expire(): Promise<void> {
    const { journal, queue } = this.#parts;
    const { now, housekeepingMs, needs = KNOWN_GROUPS, keepsBacklog } = this.#options;
    const nowMs = now();
    const clockIn = (rows: RowReader): Clock => rows.get('clock', '') ?? this.#firstClock;
    const stored = clockIn(journal.contents.rows);
    const clock = advance(stored, nowMs, housekeepingMs);
    if (clock !== stored) {
      // Another process may have stored a gap meanwhile.
      const run = (transaction: Transaction): void =>
        transaction.set('clock', '', advance(clockIn(transaction), now(), housekeepingMs));
      await queue.change(run);
    }
    const partitions = deliveries(journal.contents, needs);
    const keeping = partitions.filter(({ topic }) => keepsBacklog?.(topic.name) === true);
    this.#expired = retainedStarts(partitions, clock, nowMs);
    await this.#move(sparingBacklogs(this.#expired, keeping, nowMs));
  }

  /** Frees records if the log is too large. */
  async #relieve(): Promise<void> {
    const { journal, space, cleaner } = this.#parts;
    const { needs, path } = this.#options;
    space.measure();
    const { freeAbove, freeAllAbove } = space.limits;
    const size = space.bytes + space.wantedBytes;
    if (size <= freeAbove || !cleaner.isFree()) return;
    const wanted = { bytes: size - 0.95 * freeAbove, urgentBytes: size - freeAllAbove };
    const partitions = deliveries(journal.contents, needs);
    const { starts, bytes, neededBytes, undeliveredBytes } = earlyStarts(
      journal.contents,
      partitions,
      wanted,
      this.#expired,
    );
    await this.#move(starts);
    for (const { partition, start, retired } of partitions) {
      for (const { group, position } of retired) {
        if (position < start || position >= (starts.get(partition.key) ?? start)) continue;
        this.#warn(
          { path },
          `the log is short of space, and frees the backlog of "${group}", which is no longer configured`,
        );
      }
    }
    this.freedEarlyBytes += bytes;
    this.freedNeededBytes += neededBytes;
    if (neededBytes > 0) {
      const fields = { path, bytes: neededBytes, remedy: 'give the log more space' };
      this.#warn(fields, 'the log is short of space, and has freed delivered records that a restart would read again');
    }
    if (undeliveredBytes > 0) {
      const fields = { path, bytes: undeliveredBytes, behind: furthestBehind(partitions).join(',') };
      this.#warn(fields, 'the log is short of space, and has removed the oldest undelivered records');
    }
    if (starts.size > 0) await this.#clean();
  }

  async #move(starts: Starts): Promise<void> {
    if (starts.size === 0) return;
    await this.#parts.queue.change((transaction) => {
      for (const [key, start] of starts) {
        if (start > (transaction.get('starts', key) ?? 0)) transaction.set('starts', key, start);
      }
    });
  }

  /** A segment is worth its copy when half of it is dead, or an eighth when space is short. */
  async #clean(): Promise<void> {
    const { journal, space, cleaner } = this.#parts;
    const share = (): number => (space.bytes + space.wantedBytes > space.limits.freeAbove ? 1 / 8 : 1 / 2);
    const isWanted = (use: SegmentUse): boolean => use.isOverdue || isDirty([use], share());
    const { segmentBytes } = space.limits;
    const uses = cleaner.uses();
    const newest = uses.slice(-2);
    const worthBytes = Math.min(WORTH_ENDING_BYTES, segmentBytes) + 4 * journal.checkpointBytes;
    const isWorthEnding = newest.reduce((sum, use) => sum + use.deadBytes, 0) > worthBytes && isDirty(newest, share());
    if (!isWorthEnding && !cleaner.candidates(uses).some(isWanted) && !this.#hasStrays()) return;
    if (!cleaner.isFree()) return;
    await cleaner.inTurn(async () => {
      const cleanAll = async (): Promise<void> => {
        while (!this.#isStopped && (await cleaner.cleanNext(isWanted, this.#copyBytes())));
      };
      await cleanAll();
      if (!isWorthEnding || this.#isStopped) return;
      await cleaner.endSegments();
      await cleanAll();
    });
  }

  /** On a full disk, small copies come first, and make room for the larger ones. */
  #copyBytes(): number {
    const { space } = this.#parts;
    return Math.min(space.limits.segmentBytes, space.freeBytes / 2);
  }

  /** Later turns of the cleaner remove strays anyway. */
  #hasStrays(): boolean {
    const isFirst = !this.#hasLooked;
    this.#hasLooked = true;
    return isFirst && this.#parts.cleaner.strays().length > 0;
  }

  #warn(fields: Readonly<Record<string, unknown>>, message: string): void {
    if (performance.now() - (this.#toldMs.get(message) ?? -Infinity) < REMINDER_MS) return;
    this.#toldMs.set(message, performance.now());
    this.#options.logger.warn(fields, message);
  }
}
