import { hasEnded, isSameScope } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { LogError, messageOf } from '../log-error.ts';
import type {
  CommittedProgress,
  JoinRequest,
  Log,
  Membership,
  PartitionBounds,
  ReadRequest,
  TopicDifference,
  TopicMismatch,
  TopicOutcome,
} from '../log.ts';
import type { OutgoingRecord, Position, RecordBatch } from '../record.ts';
import type { TopicSettings } from '../topics.ts';
import { appendAll, prepare } from './access/append.ts';
import { checkRange } from './access/partition-reader.ts';
import { checkedKey, checkTopics, createTopics, expectUnsealed, topicOf } from './access/topic-catalogue.ts';
import { writeError } from './access/write-queue.ts';
import type { Damage } from './files/damage.ts';
import { GroupMember } from './group/group-member.ts';
import { readClaim } from './group/group-tables.ts';
import { Session } from './group/session.ts';
import { type GroupPartition, parseClaimKey, type StoredClaim } from './journal/tables.ts';
import type { Transaction } from './journal/transaction.ts';
import { backUp, type Backup, type BackupOptions } from './repair/backup.ts';
import { repair, type Verification, verify } from './repair/verify.ts';
import type { LogUsage } from './space/usage.ts';
import { type EmbeddedLogOptions, openStore } from './store/options.ts';
import type { Store } from './store/store.ts';

const MAX_GROUP_LENGTH = 249;

/** The log, with what only its own files allow. */
export interface EmbeddedLog extends Log {
  usage(): LogUsage;
  /** Lists the partitions that groups have claimed at any time. */
  claimed(): readonly GroupPartition[];
  /** Returns the ids of the running processes that are members of groups. It misses those in other containers. */
  consumerPids(isCounted?: (group: string) => boolean): readonly number[];
  /** Returns the damage that any process has found since the last repair. */
  damage(): readonly Damage[];
  /** Checks the records, the newest first, until the signal aborts. The result includes the damage that was known. */
  verify(options?: { readonly signal?: AbortSignal }): Promise<Verification>;
  /** Rewrites damaged files with all that can be read, and returns what is lost. Other processes may go on working. */
  repair(): Promise<readonly Damage[]>;
  /** Writes the log as it is now into an empty folder. Other processes may go on working. */
  backup(to: string, options?: BackupOptions): Promise<Backup>;
}

/**
 * Opens the log in a data directory, which any number of clients and processes on the machine may share.
 *
 * @throws {LogError} `earlier-format` if the directory has to be converted, `unavailable` if it cannot be opened
 */
export async function openEmbeddedLog(options: EmbeddedLogOptions): Promise<EmbeddedLog> {
  return new Client(await openStore(options), options);
}

/** One client of a shared {@link Store}. */
class Client implements EmbeddedLog {
  readonly #store: Store;
  readonly #options: EmbeddedLogOptions;
  readonly #logger: Logger;
  readonly #session: Session;
  readonly #members = new Set<GroupMember>();
  readonly #reads = new Set<AbortController>();
  readonly #inFlight = new Set<Promise<unknown>>();
  #isClosing = false;
  #closed: Promise<void> | undefined;

  constructor(store: Store, options: EmbeddedLogOptions) {
    this.#store = store;
    this.#options = options;
    this.#logger = options.logger ?? NO_LOGGER;
    this.#session = new Session({
      store,
      logger: this.#logger,
      heartbeatMs: options.heartbeatMs ?? 1000,
      sessionTimeoutMs: options.sessionTimeoutMs ?? 4000,
    });
  }

  async append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    this.#checkOpen('append');
    const { queue, space, handover, journal } = this.#store;
    // Waiting here would change the order of calls, so a topic that another process has just created is looked up now.
    if (records.some(({ topic }) => this.#store.rows.get('topics', topic) === undefined)) journal.catchUp();
    const prepared = prepare(this.#store.rows, records);
    if (prepared.records.length === 0) return [];
    const run = (transaction: Transaction): Position[] => {
      expectUnsealed(transaction, records);
      space.checkFit(prepared, transaction.body.bytes);
      return appendAll(transaction, prepared, handover);
    };
    return this.#track(space.admit(prepared, () => queue.offer({ bytes: prepared.bytes, run })));
  }

  async *read(request: ReadRequest): AsyncGenerator<RecordBatch, void, void> {
    checkRange(request);
    await this.#refresh('read');
    const read = new AbortController();
    const abort = (): void => read.abort();
    if (this.#isClosing || request.signal?.aborted === true) abort();
    request.signal?.addEventListener('abort', abort);
    this.#reads.add(read);
    try {
      yield* this.#store.reader.read(request, read.signal);
    } finally {
      this.#reads.delete(read);
      request.signal?.removeEventListener('abort', abort);
    }
  }

  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    await this.#refresh('look up a topic');
    return this.#store.reader.bounds({ topic, partition });
  }

  async offsetAt(topic: string, partition: number, timeMs: number): Promise<number> {
    await this.#refresh('look up a topic');
    return this.#store.reader.offsetAt({ topic, partition }, timeMs);
  }

  async partitions(topic: string): Promise<number> {
    await this.#refresh('look up a topic');
    return topicOf(this.#store.rows, topic).partitions;
  }

  async join(request: JoinRequest): Promise<Membership> {
    this.#checkOpen('join');
    if (request.group === '' || request.group.length > MAX_GROUP_LENGTH || request.group.includes('\0')) {
      throw new LogError(
        'misconfigured',
        `cannot join group "${request.group}": the name must have 1 to ${MAX_GROUP_LENGTH} characters`,
      );
    }
    await this.#refresh('join');
    await this.#session.start();
    const member = await GroupMember.join({
      store: this.#store,
      session: this.#session.id,
      request,
      revokeTimeoutMs: this.#options.revokeTimeoutMs ?? 10_000,
      onError: (error) => this.#onClaimError(request, error),
    });
    this.#members.add(member);
    if (this.#isClosing) await member.leave();
    this.#checkOpen('join');
    return member;
  }

  async committed(group: string, topic: string, partition: number): Promise<number | undefined> {
    return (await this.#claimRow({ group, topic, partition })).position;
  }

  async committedProgress(group: string, topic: string, partition: number): Promise<CommittedProgress | undefined> {
    const { position, progress } = await this.#claimRow({ group, topic, partition });
    return position === undefined || progress === undefined ? undefined : { position, progress };
  }

  async createTopics(topics: readonly TopicSettings[]): Promise<readonly TopicOutcome[]> {
    return this.#change('create topics', (transaction) => createTopics(transaction, topics));
  }

  async checkTopics(
    topics: readonly TopicSettings[],
    onDifference?: (difference: TopicDifference) => void,
  ): Promise<readonly TopicMismatch[]> {
    await this.#refresh('check topics');
    return checkTopics(this.#store.rows, topics, onDifference);
  }

  /** Claims can still commit outputs to a sealed topic. */
  async seal(topics: readonly TopicSettings[], isSealed: boolean): Promise<void> {
    return this.#change('seal topics', (transaction) => {
      for (const { name } of topics) {
        if (isSealed) transaction.set('sealed', name, true);
        else transaction.delete('sealed', name);
      }
    });
  }

  async isSealed(topic: string): Promise<boolean> {
    await this.#refresh('look up a topic');
    return this.#store.rows.get('sealed', topic) !== undefined;
  }

  async ping(): Promise<void> {
    await this.#refresh('ping');
    try {
      this.#store.journal.checkPresent();
    } catch (cause) {
      throw writeError(cause, this.#store.path);
    }
  }

  usage(): LogUsage {
    return this.#store.usage();
  }

  claimed(): readonly GroupPartition[] {
    return Array.from(this.#store.rows.all('claims').keys(), parseClaimKey);
  }

  consumerPids(isCounted: (group: string) => boolean = () => true): readonly number[] {
    const { rows } = this.#store;
    const members = [...rows.all('groups')].flatMap(([name, group]) =>
      isCounted(name) ? Object.values(group.members) : [],
    );
    const processes = members.flatMap(({ session }) => rows.get('sessions', session)?.process ?? []);
    return [...new Set(processes.filter((one) => isSameScope(one) && !hasEnded(one)).map(({ pid }) => pid))];
  }

  damage(): readonly Damage[] {
    return this.#store.damage.all();
  }

  async verify(options: { readonly signal?: AbortSignal } = {}): Promise<Verification> {
    this.#checkOpen('verify');
    return this.#track(verify(this.#store, options.signal));
  }

  async repair(): Promise<readonly Damage[]> {
    this.#checkOpen('repair');
    return this.#track(repair(this.#store));
  }

  async backup(to: string, options: BackupOptions = {}): Promise<Backup> {
    this.#checkOpen('back up');
    return this.#track(backUp(this.#store, to, options));
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#isClosing = true;
    for (const read of this.#reads) read.abort();
    const results = await Promise.allSettled([...this.#members].map((member) => member.leave()));
    await Promise.allSettled(this.#inFlight);
    results.push(...(await Promise.allSettled([this.#session.stop()])));
    for (const result of results) {
      if (result.status === 'rejected') {
        this.#logger.warn(
          { error: messageOf(result.reason) },
          'cannot leave the group cleanly; the other members will evict this client',
        );
      }
    }
    await this.#store.release();
  }

  /** The row is taken before the sync, so that it is never ahead of the disk. */
  async #claimRow(source: GroupPartition): Promise<StoredClaim> {
    const refreshed = this.#refresh('look up a topic');
    const row = readClaim(this.#store.rows, source);
    await refreshed;
    checkedKey(this.#store.rows, source);
    return row;
  }

  async #refresh(action: string): Promise<void> {
    this.#checkOpen(action);
    await this.#track(this.#store.refresh());
  }

  #change<T>(action: string, run: (transaction: Transaction) => T): Promise<T> {
    this.#checkOpen(action);
    return this.#track(this.#store.queue.change(run));
  }

  #checkOpen(action: string): void {
    if (this.#isClosing) throw new LogError('closed', `cannot ${action}: the log is closed`);
  }

  async #track<T>(call: Promise<T>): Promise<T> {
    this.#inFlight.add(call);
    try {
      return await call;
    } finally {
      this.#inFlight.delete(call);
    }
  }

  #onClaimError(request: JoinRequest, error: unknown): void {
    this.#logger.warn({ group: request.group, error: messageOf(error) }, 'a partition claim failed');
    request.onError?.(error);
  }
}
