import { type StatsFs, statfsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import type { Logger } from '@tandem/runtime/telemetry';

import { LogError, OUT_OF_SPACE } from '../../log-error.ts';
import type { Journal } from '../journal/journal.ts';
import type { PreparedRecords } from '../access/append.ts';
import { deliveries, furthestBehind, type Needs } from './consumers.ts';
import { type Limits, limitsFor } from './limits.ts';
import { Reserve } from './reserve.ts';

/** How long an append waits for room, which a consumer that keeps up makes within a commit or two. */
const WAIT_MS = 3000;
const RETRY_MS = 25;
const MEASURE_MS = 1000;
const REMINDER_MS = 60_000;
/** Settings, commands and silences are smaller. They must get through, since they may be the way out. */
const SMALL_BYTES = 2048;
/** With less, not even the smallest commits go on for long. */
const MIN_FREE_BYTES = 262_144;
/** With less, consumers cannot commit, so their catching up frees nothing. */
const EXHAUSTED_BYTES = 16_384;

type Disk = Pick<StatsFs, 'bavail' | 'bsize' | 'blocks' | 'files' | 'ffree'>;

interface Room {
  readonly freeBytes: number;
  readonly totalBytes: number;
  readonly hasInodes: boolean;
}

export interface SpaceOptions {
  readonly path: string;
  readonly logger: Logger;
  readonly maxBytes: number;
  readonly maxWaitingBytes: number;
  readonly segmentBytes?: number;
  readonly needs?: Needs | undefined;
  /** Called when the log begins to refuse appends for lack of space, and when it has room again. */
  readonly onDiskFull?: ((isFull: boolean) => void) | undefined;
}

interface SpaceParts {
  readonly journal: Journal;
  /** The size of the commits that this process has yet to write. */
  readonly queuedBytes: () => number;
  /** Frees space soon. Returns `false` if this process never does. */
  readonly makeRoom: () => boolean;
  readonly statfs?: (path: string) => Disk;
}

/** Knows how large the log may be, and holds back or refuses what does not fit. */
export class Space {
  readonly reserve: Reserve;
  /** The size of the appends that wait for room. */
  wantedBytes = 0;
  /** What the file system had free when it was last measured. */
  freeBytes = Infinity;
  /** What `limits.appends` would be if the file system held no other files. */
  soleLimitBytes = Infinity;
  readonly #options: SpaceOptions;
  readonly #parts: SpaceParts;
  #limits: Limits = limitsFor(Number.MAX_SAFE_INTEGER);
  #reserveBytes = 0;
  #hasInodes = true;
  #measuredMs = -Infinity;
  #lastWaiter: Promise<unknown> | undefined;
  #outage: { readonly sinceMs: number; toldMs: number } | undefined;

  constructor(options: SpaceOptions, parts: SpaceParts) {
    this.#options = options;
    this.#parts = parts;
    this.reserve = new Reserve(options.path);
  }

  get isFull(): boolean {
    return this.#outage !== undefined;
  }

  /** Whether only removing other files or a larger volume helps. */
  get isDiskExhausted(): boolean {
    return !this.#hasInodes || this.freeBytes + this.#reserveBytes < EXHAUSTED_BYTES;
  }

  /** The configured size, unless the disk has less room than that. */
  get maxBytes(): number | undefined {
    const { maxBytes } = this.#options;
    return maxBytes < this.bytes + this.freeBytes && !this.isDiskExhausted ? maxBytes : undefined;
  }

  /** The size of the folder. */
  get bytes(): number {
    return this.#parts.journal.contents.bytes + this.#reserveBytes;
  }

  get limits(): Limits {
    if (performance.now() - this.#measuredMs >= MEASURE_MS) this.measure();
    return this.#limits;
  }

  measure(): void {
    const { path, maxBytes, segmentBytes } = this.#options;
    this.#measuredMs = performance.now();
    this.#reserveBytes = this.reserve.bytes;
    const { freeBytes, totalBytes, hasInodes } = roomAt(path, this.#parts.statfs ?? statfsSync);
    this.freeBytes = freeBytes;
    this.#hasInodes = hasInodes;
    const limitsOn = (diskBytes: number): Limits => limitsFor(Math.min(maxBytes, diskBytes, Number.MAX_SAFE_INTEGER));
    const limits = limitsOn(this.bytes + this.freeBytes);
    this.soleLimitBytes = limitsOn(totalBytes).appends;
    this.#limits = { ...limits, segmentBytes: segmentBytes ?? limits.segmentBytes };
  }

  /**
   * Calls `append` once the records fit, in the order of the calls.
   *
   * @throws {LogError} `full`
   */
  admit<T>(records: PreparedRecords, append: () => Promise<T>): Promise<T> {
    if (this.#lastWaiter === undefined && this.#fits(records)) return append();
    if (this.#lastWaiter === undefined && this.isFull) return Promise.reject(this.#refusal());
    if (this.wantedBytes > this.#options.maxWaitingBytes) {
      return Promise.reject(new LogError('unavailable', 'cannot append: too many appends wait for room in the log'));
    }
    this.wantedBytes += records.bytes;
    const turn = (this.#lastWaiter ?? Promise.resolve()).then(async () => {
      const fits = await this.#waitForRoom(records);
      this.wantedBytes -= records.bytes;
      if (this.#lastWaiter === turn) this.#lastWaiter = undefined;
      // The wrapper keeps the next append from waiting for this one's commit.
      return { result: fits ? append() : Promise.reject(this.#refusal()) };
    });
    this.#lastWaiter = turn;
    return turn.then(({ result }) => result);
  }

  /**
   * Call it in the records' transaction, which is repeated when the disk turns out to be full. What a failed write has
   * written stays, so a large one would use up the reserve.
   *
   * @param unwrittenBytes the records that the transaction has already
   * @throws {LogError} `full` if the records do not even fit the room for outputs
   */
  checkFit({ bytes }: PreparedRecords, unwrittenBytes: number): void {
    if (bytes > SMALL_BYTES && this.bytes + unwrittenBytes + bytes > this.limits.outputs) throw this.#refusal();
  }

  /** Takes note that the file system has refused a write. Returns whether that is worth trying again. */
  onWriteFailed(error: LogError): boolean {
    const isReleased = this.reserve.release();
    this.measure();
    this.#parts.makeRoom();
    if (!isReleased) this.#noteFull(error);
    return isReleased;
  }

  /** Ends an outage once there is room for more than a moment. */
  checkRoom(): void {
    if (this.#outage === undefined) return;
    const { appends, freeAllAbove } = this.limits;
    if (this.bytes > (freeAllAbove + appends) / 2 || this.freeBytes < MIN_FREE_BYTES || !this.#hasInodes) return;
    const seconds = Math.round((performance.now() - this.#outage.sinceMs) / 1000);
    this.#outage = undefined;
    this.#options.logger.info({ path: this.#options.path, seconds }, 'the disk has room again');
    this.#options.onDiskFull?.(false);
  }

  async #waitForRoom(records: PreparedRecords): Promise<boolean> {
    const untilMs = performance.now() + WAIT_MS;
    while (!this.#fits(records)) {
      if (this.isFull || performance.now() > untilMs || !this.#parts.makeRoom()) return false;
      await delay(RETRY_MS);
    }
    return true;
  }

  #fits({ records, bytes }: PreparedRecords): boolean {
    const { appends, outputs } = this.limits;
    if (this.#isBelow(appends, bytes)) return true;
    const { needs } = this.#options;
    const hasSamples = records.some(({ source }) => needs === undefined || needs(source.topic, [], 0) !== undefined);
    if (!hasSamples) return bytes <= SMALL_BYTES || this.#isBelow(outputs, bytes);
    return bytes <= SMALL_BYTES && this.#isBelow(appends + (outputs - appends) / 8, bytes);
  }

  #isBelow(limit: number, bytes: number): boolean {
    return this.bytes + this.#parts.queuedBytes() + bytes <= limit;
  }

  #refusal(): LogError {
    const { path, needs } = this.#options;
    const behind = furthestBehind(deliveries(this.#parts.journal.contents, needs));
    const waits = behind.length === 0 ? '' : `, and it waits for ${behind.join(', ')}`;
    const size = `it has ${this.bytes} of the ${this.limits.appends} bytes that it may take${waits}`;
    const error = new LogError('full', `cannot write to the log in "${path}": ${OUT_OF_SPACE}${size}`);
    this.#noteFull(error);
    return error;
  }

  #noteFull(error: LogError): void {
    const { path, logger, onDiskFull } = this.#options;
    const isNew = this.#outage === undefined;
    const outage = (this.#outage ??= { sinceMs: performance.now(), toldMs: -Infinity });
    if (performance.now() - outage.toldMs >= REMINDER_MS) {
      outage.toldMs = performance.now();
      const remedy = `${this.#wayOut()}; it resumes by itself`;
      const cause = error.message.replace(OUT_OF_SPACE, '');
      logger.error({ path, cause, remedy }, `the disk is ${isNew ? '' : 'still '}full, so senders are told to retry`);
    }
    this.#parts.makeRoom();
    if (isNew) onDiskFull?.(true);
  }

  #wayOut(): string {
    if (!this.#hasInodes) return 'remove other files from the disk, which has no free inodes';
    if (this.isDiskExhausted) return 'remove other files from the disk, or enlarge it';
    return 'let the consumers that are behind catch up, or give the log more space';
  }
}

/** If the file system cannot tell, only a write can. */
function roomAt(path: string, statfs: (path: string) => Disk): Room {
  try {
    const { bavail, bsize, blocks, files, ffree } = statfs(path);
    const bytesOf = (count: number): number => (blocks === 0 ? Infinity : count * bsize);
    return { freeBytes: bytesOf(bavail), totalBytes: bytesOf(blocks), hasInodes: files === 0 || ffree > 0 };
  } catch {
    return { freeBytes: Infinity, totalBytes: Infinity, hasInodes: true };
  }
}
