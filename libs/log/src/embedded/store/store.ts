import { existsSync, mkdirSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { LogError, messageOf } from '../../log-error.ts';
import { earlierFormatError } from '../../repartition/stored-layout.ts';
import type { Damage } from '../files/damage.ts';
import { listSegments } from '../files/folder.ts';
import type { Entry } from '../files/segment.ts';
import type { WrittenCommit } from '../journal/contents.ts';
import { Journal } from '../journal/journal.ts';
import type { RowReader } from '../journal/tables.ts';
import { Cleaner } from '../space/cleaner.ts';
import { Housekeeper, type HousekeeperOptions } from '../space/housekeeper.ts';
import { Space, type SpaceOptions } from '../space/space.ts';
import { type LogUsage, topicUsage } from '../space/usage.ts';
import { ChangeFeed } from '../access/change-feed.ts';
import { DamageRegister } from '../access/damage-register.ts';
import { Handover } from '../access/handover.ts';
import { PartitionReader } from '../access/partition-reader.ts';
import { WriteQueue } from '../access/write-queue.ts';

/** What a client may do to the folder. With `read` it changes no byte. */
export type Access = 'read' | 'write';

export interface StoreOptions extends SpaceOptions, HousekeeperOptions {
  readonly access: Access;
  readonly gatherMs: number;
  readonly tombstoneMs: number;
  readonly onDamage?: ((damage: Damage) => void) | undefined;
}

/** Whether a folder has a log of any format. */
export function hasEmbeddedLog(path: string): boolean {
  return (
    statSync(path, { throwIfNoEntry: false })?.isDirectory() === true &&
    (lmdbBytes(path) !== undefined || listSegments(path).length > 0)
  );
}

/** A conversion leaves a file of this size beside the journal, which only keeps the releases away that stored the log in it. */
const SIGNPOST_BYTES = 16_384;

function lmdbBytes(path: string): number | undefined {
  return statSync(join(path, 'data.mdb'), { throwIfNoEntry: false })?.size;
}

/** Whether a folder holds the log of the first releases, or a conversion of it that `tandem migrate` has to finish. */
export function needsConversion(path: string): boolean {
  if (!existsSync(path)) return false;
  if (readdirSync(path).some((name) => name.startsWith('convert'))) return true;
  const bytes = lmdbBytes(path);
  return bytes !== undefined && (bytes > SIGNPOST_BYTES || listSegments(path).length === 0);
}

/** A data directory shared by all clients in this process that write, so that they batch their commits. */
export class Store {
  static readonly #open = new Map<string, Store>();
  static readonly #opening = new Map<string, Promise<Store>>();

  readonly path: string;
  readonly journal: Journal;
  readonly queue: WriteQueue;
  readonly changes: ChangeFeed;
  readonly damage: DamageRegister;
  readonly handover = new Handover();
  readonly reader: PartitionReader;
  readonly space: Space;
  readonly cleaner: Cleaner;
  readonly #options: StoreOptions;
  readonly #housekeeper: Housekeeper;
  /** Bytes by partition. */
  readonly #appended = new Map<string, number>();
  #refCount = 1;
  #closing: Promise<void> | undefined;

  private constructor(options: StoreOptions) {
    const { path, logger, now, tombstoneMs } = options;
    const isReadOnly = options.access === 'read';
    const isExpired = ({ isTombstone, timeMs, key }: Entry): boolean =>
      isTombstone && key !== undefined && timeMs < now() - tombstoneMs;
    const journal = new Journal({
      path,
      isReadOnly,
      now,
      segmentBytes: () => this.space.limits.segmentBytes,
      onPublish: (commits) => this.#onPublish(commits),
      onForeignCommit: () => this.changes.expectOthers(),
      onDamage: (found) => this.damage.report(found),
    });
    const queue = new WriteQueue({ ...options, journal, onFull: (error) => this.space.onWriteFailed(error) });
    const damage = new DamageRegister({
      ...options,
      path,
      rows: () => this.rows,
      store: (run) => queue.change(run),
    });
    this.#options = options;
    this.path = path;
    this.journal = journal;
    this.queue = queue;
    this.damage = damage;
    this.changes = new ChangeFeed({ path, logger, refresh: () => journal.refresh() });
    this.reader = new PartitionReader({
      now,
      journal,
      changes: this.changes,
      handover: this.handover,
      damage,
      isExpired,
    });
    this.space = new Space(options, {
      journal,
      queuedBytes: () => queue.waitingBytes,
      makeRoom: () => this.#housekeeper.hurry(),
    });
    this.cleaner = new Cleaner({ path, journal, queue, damage, now, isExpired });
    this.#housekeeper = new Housekeeper(options, { journal, queue, space: this.space, cleaner: this.cleaner });
  }

  /** The rows as of the last commit that this process has seen. */
  get rows(): RowReader {
    return this.journal.contents.rows;
  }

  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Opens or creates a directory. The options of the first client in the process apply. */
  static async open(options: StoreOptions): Promise<Store> {
    if (options.access === 'read') return Store.#create({ ...options, path: resolve(options.path) });
    const path = makeDirectory(options.path);
    for (let other; (other = Store.#opening.get(path)) !== undefined;) await other.catch(() => undefined);
    const open = Store.#open.get(path);
    if (open !== undefined && open.#closing === undefined) {
      open.#refCount += 1;
      return open;
    }
    if (open !== undefined) {
      await open.#closing;
      return Store.open(options);
    }
    const opening = Store.#create({ ...options, path });
    Store.#opening.set(path, opening);
    return opening.finally(() => Store.#opening.delete(path));
  }

  static async #create(options: StoreOptions): Promise<Store> {
    const { path, access } = options;
    try {
      if (needsConversion(path)) throw earlierFormatError(path);
      const store = new Store(options);
      await store.journal.open();
      store.changes.start();
      if (store.rows.all('sessions').size > 0) store.changes.expectOthers();
      store.#housekeeper.start();
      if (access !== 'read') Store.#open.set(path, store);
      return store;
    } catch (error) {
      if (error instanceof LogError) throw error;
      throw new LogError('unavailable', `cannot open the log in "${path}": ${messageOf(error)}`, { cause: error });
    }
  }

  /** Resolves once this process sees every commit that was acknowledged to any process before the call. */
  async refresh(): Promise<void> {
    try {
      await this.journal.refresh();
    } catch (error) {
      if (error instanceof LogError) throw error;
      throw new LogError('unavailable', `cannot read the log in "${this.path}": ${messageOf(error)}`, { cause: error });
    }
  }

  usage(): LogUsage {
    const { space } = this;
    const { freedEarlyBytes, freedNeededBytes } = this.#housekeeper;
    const topics = topicUsage(this.journal.contents, this.#options.needs, this.#appended);
    const { appends: limitBytes, freeAbove: shortAboveBytes } = space.limits;
    const { bytes, isFull, isDiskExhausted, soleLimitBytes, maxBytes } = space;
    return {
      bytes,
      limitBytes,
      shortAboveBytes,
      soleLimitBytes,
      maxBytes,
      isFull,
      isDiskExhausted,
      freedEarlyBytes,
      freedNeededBytes,
      topics,
    };
  }

  /** Releases one reference. The last release closes the directory. */
  async release(): Promise<void> {
    this.#refCount -= 1;
    if (this.#refCount > 0) return;
    this.#closing ??= this.#close();
    await this.#closing;
  }

  async #close(): Promise<void> {
    await this.#housekeeper.stop();
    await this.queue.idle();
    this.changes.close();
    await this.journal.close();
    if (Store.#open.get(this.path) === this) Store.#open.delete(this.path);
  }

  #onPublish(commits: readonly WrittenCommit[] | undefined): void {
    for (const { commit } of commits ?? []) {
      for (const entry of commit.entries ?? [])
        this.#appended.set(entry[0], (this.#appended.get(entry[0]) ?? 0) + entry[4]);
    }
    this.changes.publish(commits);
    this.#housekeeper.hurry();
  }
}

/** Creates the directory if necessary and returns its canonical path. */
function makeDirectory(path: string): string {
  try {
    mkdirSync(path, { recursive: true });
    return realpathSync(path);
  } catch (error) {
    throw new LogError('unavailable', `cannot create the data directory "${path}": ${messageOf(error)}`, {
      cause: error,
    });
  }
}
