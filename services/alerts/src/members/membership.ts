import { compareText, MemberTable, ownerOf, type Member } from '@tandem/alertmanager';
import { partitionOf, type LogRecord, type RecordAppender } from '@tandem/log';

import { type AlertsClock } from '../clock.ts';
import { inTime } from '../log/patience.ts';
import { type Written } from '../log/written.ts';
import { type LogClock } from './log-clock.ts';
import { MemberCodec } from './member-codec.ts';

/** Time after which an instance that vanished without leaving is deleted. */
const FORGOTTEN_MS = 24 * 3_600_000;

export interface MembershipOptions {
  readonly cluster: string;
  readonly topic: string;
  readonly appender: Pick<RecordAppender, 'append'>;
  readonly own: Omit<Member, 'configHash'>;
  readonly startedAtMs: number;
  /** Time without a heartbeat after which an instance is considered dead. */
  readonly timeoutMs: number;
  /** The local clock. */
  readonly clock: AlertsClock;
  readonly logClock: LogClock;
  readonly patienceMs: number;
  readonly signal: AbortSignal;
  /** Called for a failed heartbeat or an unreadable record. */
  readonly onError: (error: unknown) => void;
  readonly onChange: () => void;
}

/** Sends heartbeats and tracks the live instances of the cluster. */
export class Membership {
  readonly #options: MembershipOptions;
  readonly #codec: MemberCodec;
  readonly #table: MemberTable;
  #configHash: string;
  #isBeating = false;
  #live: readonly Member[];
  #names = '';
  #heardBeforeMs: number | undefined;

  constructor(options: MembershipOptions, configHash: string) {
    this.#options = options;
    this.#table = new MemberTable(options.timeoutMs);
    this.#codec = new MemberCodec(options.cluster);
    this.#configHash = configHash;
    this.#live = [{ ...options.own, configHash }];
  }

  /** Sets the hash that the following heartbeats announce. */
  set configHash(hash: string) {
    this.#configHash = hash;
    this.#look();
  }

  /** The log time of the newest record from another instance or from an earlier run of this one. */
  get heardBeforeMs(): number | undefined {
    return this.#heardBeforeMs;
  }

  /** Returns the names of instances that stopped sending heartbeats without leaving. */
  failed(): readonly string[] {
    return this.#table.gone(this.#table.lastHeardMs() ?? 0);
  }

  /**
   * Returns the live instances sorted by name, including this one. The list is frozen while the log is unavailable.
   */
  live(): readonly Member[] {
    return this.#live;
  }

  /** Returns the index of this instance among the live ones. */
  position(): number {
    return this.#live.findIndex(({ name }) => name === this.#options.own.name);
  }

  /** Reports whether this instance flushes the group in `owners` mode. */
  owns(groupId: string): boolean {
    const names = this.#live.map(({ name }) => name);
    return ownerOf(groupId, names) === this.#options.own.name;
  }

  /** Returns the live instances whose configuration differs from ours. */
  differing(): readonly Member[] {
    return this.#live.filter(({ configHash }) => configHash !== this.#configHash);
  }

  apply(record: LogRecord): void {
    const decoded = this.#codec.decode(record);
    if (decoded === undefined) return;
    switch (decoded.kind) {
      case 'heard': {
        const { member, sentAtMs } = decoded.heartbeat;
        this.#table.heard(member, record.timestampMs);
        if (member.life === this.#options.own.life) this.#options.logClock.measured(sentAtMs, record.timestampMs);
        else this.#heardBefore(record.timestampMs);
        break;
      }
      case 'left':
        this.#table.left(decoded.name, record.timestampMs);
        this.#heardBefore(record.timestampMs);
        break;
      case 'unreadable':
        this.#options.onError(new Error(decoded.problem));
        break;
    }
    this.#look();
  }

  /** Sends a heartbeat, unless the previous one is still in flight. */
  async beat(partitions: number): Promise<void> {
    if (this.#isBeating) return;
    this.#isBeating = true;
    const member = { ...this.#options.own, configHash: this.#configHash };
    const { startedAtMs, clock, onError } = this.#options;
    try {
      await this.#append([this.#codec.heartbeat({ member, startedAtMs, sentAtMs: clock.now() })], partitions);
    } catch (error) {
      onError(error);
    } finally {
      this.#isBeating = false;
    }
  }

  /** Announces that this instance is leaving. If that fails, the others notice the missing heartbeats. */
  async leave(partitions: number): Promise<void> {
    const { clock, patienceMs } = this.#options;
    const goodBye = [this.#codec.left(this.#options.own.name)];
    await inTime(() => this.#append(goodBye, partitions), { clock, patienceMs, signal: new AbortController().signal });
  }

  /** Deletes instances that vanished long ago without leaving. */
  async collect(partitions: number): Promise<void> {
    const heardMs = this.#table.lastHeardMs() ?? 0;
    const gone = this.#table.gone(heardMs - FORGOTTEN_MS);
    if (gone.length === 0) return;
    await inTime(
      () =>
        this.#append(
          gone.map((name) => this.#codec.left(name)),
          partitions,
        ),
      this.#options,
    );
  }

  async #append(records: readonly Written[], partitions: number): Promise<void> {
    const { topic, appender } = this.#options;
    await appender.append(
      records.map((record) => ({
        topic,
        partition: partitionOf(record.key ?? new Uint8Array(), partitions),
        ...record,
      })),
    );
  }

  #heardBefore(timeMs: number): void {
    this.#heardBeforeMs = Math.max(this.#heardBeforeMs ?? timeMs, timeMs);
  }

  #look(): void {
    this.#live = this.#listen();
    const names = this.#live.map(({ name, life }) => `${name} ${life}`).join('\n');
    if (names === this.#names) return;
    this.#names = names;
    this.#options.onChange();
  }

  #listen(): readonly Member[] {
    const heardMs = this.#table.lastHeardMs();
    const others = heardMs === undefined ? [] : this.#table.live(heardMs);
    const own = { ...this.#options.own, configHash: this.#configHash };
    return [own, ...others.filter(({ name }) => name !== own.name)].toSorted((a, b) => compareText(a.name, b.name));
  }
}
