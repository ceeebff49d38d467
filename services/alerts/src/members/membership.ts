import { compareText, type Member, MemberTable, ownerOf } from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';
import { memberRecord } from '@tandem/records';
import type { Clock } from '@tandem/runtime/time';

import { FollowedTopic, type TopicOptions } from '../log/followed-topic.ts';
import type { Hearing } from './hearing.ts';
import type { LogClock } from './log-clock.ts';

/** Time after which an instance that vanished without leaving is deleted. */
const RETENTION_MS = 24 * 3_600_000;

interface MembershipOptions extends TopicOptions {
  readonly own: Omit<Member, 'configHash'>;
  readonly apiUrl?: string | undefined;
  /** Time without a heartbeat after which an instance is considered dead. */
  readonly memberTimeoutMs: number;
  readonly localClock: Clock;
  readonly clock: LogClock;
  readonly hearing: Hearing;
  /** Called when the set of live instances changes. */
  readonly onChange: () => void;
}

/** Sends heartbeats and tracks the live instances of the cluster. */
export class Membership {
  readonly topic: FollowedTopic;
  readonly #options: MembershipOptions;
  readonly #table: MemberTable;
  #configHash: string;
  #isSending = false;
  #live: readonly Member[];
  #names = '';
  #othersSeenAtMs: number | undefined;

  constructor(options: MembershipOptions, configHash: string) {
    this.#options = options;
    this.#table = new MemberTable(options.memberTimeoutMs);
    this.topic = new FollowedTopic(options, (name, record): undefined => {
      this.#apply(name, record);
    });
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

  /** Sends a heartbeat, unless the topic is not open yet or the previous one is still in flight. */
  async sendHeartbeat(): Promise<void> {
    if (this.#isSending || !this.topic.isOpen) return;
    this.#isSending = true;
    const { own, apiUrl = null, localClock, onError } = this.#options;
    const heartbeat = { ...own, configHash: this.#configHash, apiUrl, sentAtMs: localClock.now() };
    const { value, headers } = memberRecord.encode(heartbeat);
    const key = this.topic.keys.encode(own.name);
    await this.topic.append([{ key, value, headers }]).catch(onError);
    this.#isSending = false;
  }

  /** Announces that this instance is leaving. If that fails, the others notice the missing heartbeats. */
  leave(): Promise<unknown> {
    return this.topic.append([this.topic.keys.tombstone(this.#options.own.name)]);
  }

  /** Deletes instances that vanished long ago without leaving. */
  async collect(): Promise<void> {
    const seenMs = this.#table.lastSeenMs() ?? 0;
    const expired = this.#table.pastRetention(seenMs, RETENTION_MS);
    const { topic } = this;
    if (expired.length > 0)
      await topic.withTimeout(() => topic.append(expired.map((name) => topic.keys.tombstone(name))));
  }

  #apply(name: string, record: LogRecord): void {
    const { own, clock, hearing, onError, onChange } = this.#options;
    const decoded = record.value === null ? undefined : memberRecord.decode(record);
    if (decoded === undefined) {
      this.#table.left(name, record.timestampMs);
      hearing.peerLeft(name);
      this.#sawOthersAt(record.timestampMs);
    } else if (decoded.ok) {
      const { apiUrl: _apiUrl, sentAtMs, ...member } = decoded.value;
      this.#table.recordHeartbeat(member, record.timestampMs);
      if (member.life === own.life) {
        clock.observe(sentAtMs, record.timestampMs);
        this.#table.followClock(record.timestampMs);
        hearing.heardItself();
      } else {
        this.#sawOthersAt(record.timestampMs);
        hearing.heardPeer(name, record.timestampMs);
      }
    } else onError(new Error(decoded.problem));
    if (this.#refresh()) onChange();
  }

  #sawOthersAt(timeMs: number): void {
    this.#othersSeenAtMs = Math.max(this.#othersSeenAtMs ?? timeMs, timeMs);
  }

  /** Returns whether the set of live instances changed. */
  #refresh(): boolean {
    const self = { ...this.#options.own, configHash: this.#configHash };
    const others = this.#table.live(this.#table.lastSeenMs() ?? 0).filter(({ name }) => name !== self.name);
    this.#live = [self, ...others].toSorted((a, b) => compareText(a.name, b.name));
    const names = this.#live.map(({ name, life }) => `${name} ${life}`).join('\n');
    if (names === this.#names) return false;
    this.#names = names;
    return true;
  }
}
