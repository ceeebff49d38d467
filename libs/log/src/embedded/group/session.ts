import { randomUUID } from 'node:crypto';

import { hasEnded, thisProcess } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';

import { isFull, messageOf } from '../../log-error.ts';
import type { Transaction } from '../journal/transaction.ts';
import type { Store } from '../store/store.ts';
import { changeMembers } from './group-tables.ts';

/** The heartbeat of a session that has no row. */
const NO_BEAT = 0;

interface SessionOptions {
  readonly store: Store;
  readonly logger: Logger;
  readonly heartbeatMs: number;
  /** A client is evicted from its groups after this long without a heartbeat. */
  readonly sessionTimeoutMs: number;
}

/**
 * Writes a client's heartbeat and evicts other clients whose heartbeat has stopped or whose process has exited. It
 * counts missed heartbeats instead of comparing clocks, so neither a clock jump nor a pause of the observer causes an
 * eviction.
 */
export class Session {
  readonly id = randomUUID();
  readonly #options: SessionOptions;
  readonly #process = thisProcess();
  readonly #lastSeen = new Map<string, { beat: number; unchanged: number }>();
  #started: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #beat = 0;
  #ended = false;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  /** Writes a heartbeat and evicts dead clients, first immediately and then periodically, even on a full disk. */
  start(): Promise<void> {
    return (this.#started ??= this.#tick().then(
      () => this.#schedule(),
      (error: unknown) => {
        if (!isFull(error)) {
          this.#started = undefined;
          throw error;
        }
        this.#schedule();
      },
    ));
  }

  /** Stops the heartbeat and deletes the session. */
  async stop(): Promise<void> {
    this.#ended = true;
    clearTimeout(this.#timer);
    if (this.#beat === 0) return;
    await this.#options.store.queue.change((transaction) => transaction.delete('sessions', this.id));
  }

  #schedule(): void {
    if (this.#ended) return;
    this.#timer = setTimeout(() => {
      void this.#tick()
        .catch((error: unknown) => {
          this.#options.logger.warn({ error: messageOf(error) }, 'cannot write the heartbeat, retrying');
        })
        .then(() => this.#schedule());
    }, this.#options.heartbeatMs);
    this.#timer.unref();
  }

  async #tick(): Promise<void> {
    const { store } = this.#options;
    await store.refresh();
    const dead = this.#findDead();
    // Nobody watches the heartbeat of a client that is alone.
    const isAlone = store.rows.all('sessions').size === 1 && store.rows.get('sessions', this.id) !== undefined;
    if (isAlone && dead.size === 0) return;
    this.#beat += 1;
    const row = { beat: this.#beat, process: this.#process };
    await store.queue.change((transaction) => {
      if (this.#ended) return;
      transaction.set('sessions', this.id, row);
      for (const [session, beat] of dead) this.#evict(transaction, session, beat);
    });
    for (const session of dead.keys()) {
      this.#options.logger.info({ session }, 'evicted a dead client from its groups');
    }
  }

  /** Returns the sessions to evict, each with its last seen heartbeat. */
  #findDead(): Map<string, number> {
    const { store, heartbeatMs, sessionTimeoutMs } = this.#options;
    const maxMissed = Math.ceil(sessionTimeoutMs / heartbeatMs);
    const dead = new Map<string, number>();
    const sessions = store.rows.all('sessions');
    // A member can outlast its session's row: it joins again after an eviction, or fails to leave.
    const members = [...store.rows.all('groups').values()].flatMap((group) => Object.values(group.members));
    const ids = new Set([...sessions.keys(), ...members.map(({ session }) => session)]);
    ids.delete(this.id);
    for (const id of ids) {
      const { beat, process } = sessions.get(id) ?? { beat: NO_BEAT };
      const before = this.#lastSeen.get(id);
      const unchanged = before?.beat === beat ? before.unchanged + 1 : 0;
      this.#lastSeen.set(id, { beat, unchanged });
      if (unchanged >= maxMissed || (process !== undefined && hasEnded(process))) dead.set(id, beat);
    }
    for (const id of this.#lastSeen.keys()) if (dead.has(id) || !ids.has(id)) this.#lastSeen.delete(id);
    return dead;
  }

  #evict(transaction: Transaction, session: string, beat: number): void {
    if ((transaction.get('sessions', session)?.beat ?? NO_BEAT) !== beat) return;
    transaction.delete('sessions', session);
    for (const [group, { members }] of transaction.all('groups')) {
      if (!Object.values(members).some((member) => member.session === session)) continue;
      changeMembers(transaction, group, (all) => {
        for (const [id, member] of Object.entries(all)) {
          if (member.session === session) Reflect.deleteProperty(all, id);
        }
      });
    }
  }
}
