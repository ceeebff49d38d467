import { compareText, type Member, MemberTable, ownerOf } from '@tandem/alertmanager';
import type { LogRecord, RecordAppender } from '@tandem/log';
import { headersOf, memberRecord } from '@tandem/records';
import type { Clock } from '@tandem/runtime/time';

import { ClusterKeys, type EncodedRecord, partitionByKey } from '../log/keys.ts';
import { withLogTimeout } from '../time/log-timeout.ts';
import type { LogClock } from './log-clock.ts';

/** Time after which an instance that vanished without leaving is deleted. */
const RETENTION_MS = 24 * 3_600_000;

interface MembershipOptions {
  readonly cluster: string;
  readonly topic: string;
  readonly appender: Pick<RecordAppender, 'append'>;
  readonly own: Omit<Member, 'configHash'>;
  readonly apiUrl?: string | undefined;
  readonly startedAtMs: number;
  /** Time without a heartbeat after which an instance is considered dead. */
  readonly memberTimeoutMs: number;
  /** The local clock. */
  readonly clock: Clock;
  readonly logClock: LogClock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called for a failed heartbeat or an unreadable record. */
  readonly onError: (error: unknown) => void;
}

/** Sends heartbeats and tracks the live instances of the cluster. */
export class Membership {
  readonly #options: MembershipOptions;
  readonly #codec: MemberCodec;
  readonly #table: MemberTable;
  #configHash: string;
  #isSending = false;
  #live: readonly Member[];
  #names = '';
  #othersSeenAtMs: number | undefined;

  constructor(options: MembershipOptions, configHash: string) {
    this.#options = options;
    this.#table = new MemberTable(options.memberTimeoutMs);
    this.#codec = new MemberCodec(options.cluster);
    this.#configHash = configHash;
    this.#live = [{ ...options.own, configHash }];
  }

  /** Sets the hash that the following heartbeats announce. */
  set configHash(hash: string) {
    this.#configHash = hash;
    this.#refresh();
  }

  /** The log time of the newest record from another instance or from an earlier run of this one. */
  get othersSeenAtMs(): number | undefined {
    return this.#othersSeenAtMs;
  }

  /** Returns the names of instances that stopped sending heartbeats without leaving. */
  failed(): readonly string[] {
    return this.#table.gone(this.#table.lastSeenMs() ?? 0);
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

  /** Applies a record from the topic. Returns true if the set of live instances changed. */
  apply(record: LogRecord): boolean {
    const decoded = this.#codec.decode(record);
    if (decoded === undefined) return false;
    switch (decoded.kind) {
      case 'heartbeat': {
        const { member, sentAtMs } = decoded.heartbeat;
        this.#table.recordHeartbeat(member, record.timestampMs);
        if (member.life === this.#options.own.life) {
          this.#options.logClock.observe(sentAtMs, record.timestampMs);
          this.#table.followClock(record.timestampMs);
        } else this.#sawOthersAt(record.timestampMs);
        break;
      }
      case 'left':
        this.#table.left(decoded.name, record.timestampMs);
        this.#sawOthersAt(record.timestampMs);
        break;
      case 'unreadable':
        this.#options.onError(new Error(decoded.problem));
        break;
    }
    return this.#refresh();
  }

  /** Sends a heartbeat, unless the previous one is still in flight. */
  async sendHeartbeat(partitions: number): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    const member = { ...this.#options.own, configHash: this.#configHash };
    const { startedAtMs, apiUrl, clock, onError } = this.#options;
    try {
      await this.#append([this.#codec.heartbeat({ member, startedAtMs, sentAtMs: clock.now() }, apiUrl)], partitions);
    } catch (error) {
      onError(error);
    } finally {
      this.#isSending = false;
    }
  }

  /** Announces that this instance is leaving. If that fails, the others notice the missing heartbeats. */
  async leave(partitions: number): Promise<void> {
    const { clock, timeoutMs } = this.#options;
    const tombstone = [this.#codec.left(this.#options.own.name)];
    await withLogTimeout(() => this.#append(tombstone, partitions), {
      clock,
      timeoutMs,
      signal: new AbortController().signal,
    });
  }

  /** Deletes instances that vanished long ago without leaving. */
  async collect(partitions: number): Promise<void> {
    const seenMs = this.#table.lastSeenMs() ?? 0;
    const expired = this.#table.gone(seenMs - RETENTION_MS);
    if (expired.length === 0) return;
    await withLogTimeout(
      () =>
        this.#append(
          expired.map((name) => this.#codec.left(name)),
          partitions,
        ),
      this.#options,
    );
  }

  async #append(records: readonly EncodedRecord[], partitions: number): Promise<void> {
    const { topic, appender } = this.#options;
    await appender.append(records.map((record) => partitionByKey(record, topic, partitions)));
  }

  #sawOthersAt(timeMs: number): void {
    this.#othersSeenAtMs = Math.max(this.#othersSeenAtMs ?? timeMs, timeMs);
  }

  #refresh(): boolean {
    this.#live = this.#liveMembers();
    const names = this.#live.map(({ name, life }) => `${name} ${life}`).join('\n');
    if (names === this.#names) return false;
    this.#names = names;
    return true;
  }

  #liveMembers(): readonly Member[] {
    const seenMs = this.#table.lastSeenMs();
    const others = seenMs === undefined ? [] : this.#table.live(seenMs);
    const self = { ...this.#options.own, configHash: this.#configHash };
    return [self, ...others.filter(({ name }) => name !== self.name)].toSorted((a, b) => compareText(a.name, b.name));
  }
}

/** Times are Unix ms. */
interface Heartbeat {
  readonly member: Member;
  readonly startedAtMs: number;
  /** The sender's local time. */
  readonly sentAtMs: number;
}

type DecodedMember =
  | { readonly kind: 'heartbeat'; readonly heartbeat: Heartbeat }
  | { readonly kind: 'left'; readonly name: string }
  | { readonly kind: 'unreadable'; readonly problem: string };

/** Encodes and decodes one cluster's records in the `members` topic. */
class MemberCodec {
  readonly #keys: ClusterKeys;

  constructor(cluster: string) {
    this.#keys = new ClusterKeys(cluster);
  }

  heartbeat({ member, startedAtMs, sentAtMs }: Heartbeat, apiUrl: string | undefined): EncodedRecord {
    const { value, headers } = memberRecord.encode({ ...member, startedAtMs, sentAtMs });
    const key = this.#keys.encode(member.name);
    return { key, value, headers: { ...headers, ...headersOf({ apiUrl }) } };
  }

  left(name: string): EncodedRecord {
    return { key: this.#keys.encode(name), value: null };
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedMember | undefined {
    const key = this.#keys.decode(record.key);
    if (key === undefined) return undefined;
    if (record.value === null) return { kind: 'left', name: key };
    const decoded = memberRecord.decode(record);
    if (!decoded.ok) return { kind: 'unreadable', problem: decoded.problem };
    const { startedAtMs, sentAtMs, ...member } = decoded.value;
    return { kind: 'heartbeat', heartbeat: { member, startedAtMs, sentAtMs } };
  }
}
