import {
  applyNotification,
  type Claim,
  type NotificationEntry,
  notificationKey,
  type NotificationTarget,
  type TargetState,
} from '@tandem/alertmanager';
import { LogError, type LogRecord } from '@tandem/log';
import { describeError } from '@tandem/runtime/errors';
import { sleep } from '@tandem/runtime/time';

import { FollowedTopic, type TopicOptions } from '../log/followed-topic.ts';
import type { EncodedRecord } from '../log/keys.ts';
import { EntryParts } from './entry-parts.ts';
import { decodeNotification, type NotificationChange, NotificationCodec } from './notification-codec.ts';
import type { NotificationLog } from './notification-log.ts';

export interface NotificationTopicOptions extends TopicOptions {
  /** Called for an entry that is too large for the log. Other instances will not learn of that notification. */
  readonly onTooLarge: (target: NotificationTarget) => void;
  /** Called when an entry is added, replaced or deleted. */
  readonly onEntryChanged?: () => void;
}

type AppendResult = 'appended' | 'unavailable' | 'too-large';

/**
 * An abandoned claim shows that its owner may have notified the target. It is kept long enough for a flush to see it.
 */
const ABANDONED_CLAIM_MS = 3_600_000;

/** Maximum number of records per append. */
const MAX_RECORDS = 2000;

/** Records of one target. */
interface TargetRecords {
  readonly target: NotificationTarget;
  readonly written: readonly EncodedRecord[];
}

/** An entry that is not in the log yet, with the release of its claim. */
interface PendingEntry extends TargetRecords {
  readonly release: readonly EncodedRecord[];
}

/** The notification log, stored in the `nflog` topic. */
export class NotificationTopic implements NotificationLog {
  /** The log counts as unavailable until this is open. */
  readonly topic: FollowedTopic;
  readonly #options: NotificationTopicOptions;
  readonly #codec: NotificationCodec;
  readonly #states = new Map<string, TargetState>();
  readonly #changes = new Map<string, Set<() => void>>();
  readonly #parts = new EntryParts();
  /** The newest entry of each target that has yet to be appended. */
  readonly #pending = new Map<string, PendingEntry>();
  /** The keys of the entries that were adopted or made here, and have not been seen in the log. */
  readonly #unseen = new Set<string>();
  #flushing: Promise<boolean> | undefined;
  #isRetrying = false;

  constructor(options: NotificationTopicOptions) {
    this.#options = options;
    this.topic = new FollowedTopic(options, (name, record) => this.#read(name, record));
    this.#codec = new NotificationCodec(this.topic.keys);
  }

  /** The number of known targets. */
  get size(): number {
    return this.#states.size;
  }

  /** The number of entries waiting to be appended. */
  get pending(): number {
    return this.#pending.size;
  }

  known(key: string): TargetState {
    return this.#states.get(key) ?? {};
  }

  *entries(): IterableIterator<NotificationEntry> {
    for (const { entry } of this.#states.values()) if (entry !== undefined) yield entry;
  }

  /** Takes entries that do not come from the log, unless later ones are known. */
  adopt(entries: readonly NotificationEntry[]): void {
    for (const entry of entries) this.#adopt(entry, undefined);
  }

  /** Appends the adopted entries that the log lacks, once it has been read. Returns false if they have to wait. */
  async share(): Promise<boolean> {
    for (const key of this.#unseen) {
      const { entry } = this.known(key);
      if (entry === undefined || this.#pending.has(key)) continue;
      this.#pending.set(key, { target: entry.target, written: this.#codec.entry(entry, undefined), release: [] });
    }
    const isShared = await this.#flush();
    if (!isShared) void this.#flushLater();
    return isShared;
  }

  async readToEnd(key: string, signal: AbortSignal): Promise<TargetState | undefined> {
    const isRead = this.topic.isOpen && (await this.#flush()) && (await this.topic.readToEnd(key, signal));
    return isRead ? this.known(key) : undefined;
  }

  async claim(target: NotificationTarget, claim: Omit<Claim, 'untilMs'>, forMs: number): Promise<boolean> {
    return (await this.#append([{ target, written: [this.#codec.claim(target, { ...claim, forMs })] }])) === 'appended';
  }

  async record(entry: NotificationEntry, claim: Omit<Claim, 'untilMs'> | undefined): Promise<void> {
    const { target } = entry;
    const key = notificationKey(target);
    this.#adopt(entry, claim?.id);
    const release =
      claim === undefined ? (this.#pending.get(key)?.release ?? []) : [this.#codec.release(key, claim.owner)];
    this.#pending.set(key, { target, written: this.#codec.entry(entry, claim?.id), release });
    if (!(await this.#flush())) void this.#flushLater();
  }

  async release(target: NotificationTarget, claim: Omit<Claim, 'untilMs'>): Promise<void> {
    await this.#append([{ target, written: [this.#codec.release(notificationKey(target), claim.owner)] }]);
  }

  /** Appends the imported entries that are newer than the known ones. Returns whether that succeeded. */
  import(entries: readonly NotificationEntry[]): Promise<boolean> {
    this.adopt(entries);
    return this.share();
  }

  /**
   * Deletes abandoned claims, and expired entries whose keys are not in `kept`. Returns their number, or `undefined` if
   * the log is unavailable.
   */
  async collect(nowMs: number, kept: ReadonlySet<string> = new Set()): Promise<number | undefined> {
    const { topic } = this;
    if (!topic.isOpen) return undefined;
    const records: (EncodedRecord & { readonly partition: number })[] = [];
    const forget = (key: string, written: EncodedRecord): void =>
      void records.push({ ...written, partition: topic.partitionOf(key) });
    for (const [key, { entry, claim }] of this.#states) {
      if (entry !== undefined && entry.expiresAtMs <= nowMs && !kept.has(key)) forget(key, topic.keys.tombstone(key));
      if (claim !== undefined && claim.untilMs + ABANDONED_CLAIM_MS <= nowMs) {
        forget(key, this.#codec.release(key, claim.owner));
      }
    }
    for (const [key, index] of this.#parts.expired(nowMs)) {
      if (!kept.has(key)) forget(key, this.#codec.partTombstone(key, index));
    }
    if (records.length === 0) return 0;
    const appended = await topic.withTimeout(() => topic.append(records));
    return appended === undefined ? undefined : records.length;
  }

  changed(key: string, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.#changes.get(key) ?? new Set();
      const wake = (): void => {
        waiting.delete(wake);
        if (waiting.size === 0) this.#changes.delete(key);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      waiting.add(wake);
      this.#changes.set(key, waiting);
      signal.addEventListener('abort', wake);
      if (signal.aborted) wake();
    });
  }

  #adopt(entry: NotificationEntry, claimId: string | undefined): void {
    const key = notificationKey(entry.target);
    this.#update(key, applyNotification(this.known(key), { kind: 'entry', entry, claimId }, this.#options.clock.now()));
    if (this.known(key).entry === entry) this.#unseen.add(key);
  }

  /** Appends pending entries. Returns whether all that were pending at the call are now in the log. */
  async #flush(): Promise<boolean> {
    // An append in flight started before this call, so it may lack some entries.
    if (this.#flushing !== undefined && !(await this.#flushing)) return false;
    if (this.#pending.size === 0) return true;
    this.#flushing ??= this.#flushOnce().finally(() => (this.#flushing = undefined));
    return this.#flushing;
  }

  async #flushOnce(): Promise<boolean> {
    const batch = [...this.#pending.values()];
    const outcome = await this.#append(batch.map(withRelease));
    if (outcome === 'too-large') return this.#flushOneByOne(batch);
    if (outcome === 'appended') for (const pending of batch) this.#removePending(pending);
    return outcome === 'appended';
  }

  /** Isolates and drops oversized entries. They would otherwise block the rest, and with them every `readToEnd`. */
  async #flushOneByOne(batch: readonly PendingEntry[]): Promise<boolean> {
    for (const pending of batch) {
      const outcome = await this.#append([withRelease(pending)]);
      if (outcome === 'unavailable') return false;
      this.#removePending(pending);
      if (outcome === 'appended') continue;
      this.#options.onTooLarge(pending.target);
      if (pending.release.length > 0) await this.#append([{ ...pending, written: pending.release }]);
    }
    return true;
  }

  /** Removes a pending entry, unless a newer one has replaced it. */
  #removePending(pending: PendingEntry): void {
    const key = notificationKey(pending.target);
    if (this.#pending.get(key) === pending) this.#pending.delete(key);
  }

  async #flushLater(): Promise<void> {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    const { clock, retryMs, signal } = this.#options;
    while ((await sleep(retryMs, signal, clock)) && !(await this.#flush()));
    this.#isRetrying = false;
  }

  /** A target's claims and entries share a partition, so all instances see them in the same order. */
  async #append(batch: readonly TargetRecords[]): Promise<AppendResult> {
    const { topic } = this;
    if (!topic.isOpen) return 'unavailable';
    const records = batch.flatMap(({ target, written }) => {
      const partition = topic.partitionOf(notificationKey(target));
      return written.map((record) => ({ ...record, partition }));
    });
    for (let from = 0; from < records.length; from += MAX_RECORDS) {
      const appending = (): Promise<AppendResult> =>
        topic.append(records.slice(from, from + MAX_RECORDS)).then(() => 'appended', classifyAppendError);
      const result = (await topic.withTimeout(appending)) ?? 'unavailable';
      if (result !== 'appended') return result;
    }
    return 'appended';
  }

  #read(name: string, record: LogRecord): string | undefined {
    try {
      this.#apply(...decodeNotification(name, record), record.timestampMs);
      return undefined;
    } catch (error) {
      // A badly encoded owner or invalid JSON must not stop the reader either.
      return describeError(error);
    }
  }

  #apply(key: string, change: NotificationChange, appendedAtMs: number): void {
    const state = this.known(key);
    if (change.kind === 'part') {
      if (change.part === undefined) this.#parts.delete(key, change.index);
      else this.#parts.put(key, change.index, change.part);
    } else if (change.kind === 'forgotten') {
      // An unexpired entry is newer than the one this tombstone was meant for.
      const isPast = state.entry === undefined || state.entry.expiresAtMs <= appendedAtMs;
      this.#update(key, isPast ? { claim: state.claim } : state);
    } else if (change.kind === 'entry') {
      // An entry from here may be far later than a record of the log without any clock being wrong.
      const atMs = this.#unseen.has(key) ? this.#options.clock.now() : appendedAtMs;
      this.#update(key, applyNotification(state, { ...change, entry: this.#parts.join(key, change.entry) }, atMs));
      if (this.known(key).entry?.timestampMs === change.entry.timestampMs) this.#unseen.delete(key);
    } else {
      this.#update(key, applyNotification(state, change, appendedAtMs));
    }
  }

  #update(key: string, state: TargetState): void {
    if (state.entry !== this.known(key).entry) this.#options.onEntryChanged?.();
    if (state.entry === undefined) this.#unseen.delete(key);
    if (state.entry === undefined && state.claim === undefined) this.#states.delete(key);
    else this.#states.set(key, state);
    for (const wake of this.#changes.get(key) ?? []) wake();
  }
}

function withRelease({ target, written, release }: PendingEntry): TargetRecords {
  return { target, written: [...written, ...release] };
}

function classifyAppendError(error: unknown): AppendResult {
  return error instanceof LogError && error.reason === 'too-large' ? 'too-large' : 'unavailable';
}
