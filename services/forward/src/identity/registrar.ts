import {
  type Backlog,
  decodeRegistry,
  encodeRegistry,
  type KnownTarget,
  readRegistryText,
  registryPlace,
  targetGroup,
  type TargetRegistry,
} from '@tandem/admin/log/target-registry';
import { type Claim, type ConsumerGroups, LogError, type RecordReader } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { sleep, whenAborted } from '@tandem/runtime/time';

import type { Target } from '../config/target.ts';
import { candidatesOf, configuredIn, type IdentityLog } from './identify.ts';
import { matchTargets } from './match-targets.ts';
import { backlogOf } from './undelivered.ts';

export interface RegistrarOptions {
  readonly log: IdentityLog & ConsumerGroups & Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly groupPrefix: string;
  readonly logger: Logger;
  /** Ends a wait for the lock. */
  readonly signal: AbortSignal;
}

/** Samples are not held up for longer than this by a registry that cannot be written. */
const LOCK_MS = 30_000;
export const RENEW_MS = 60_000;
const DAY_MS = 86_400_000;

/** Tells which target of the log each configured one is. The instance that first sees a change decides for all. */
export class Registrar {
  readonly #options: RegistrarOptions;
  /** It stands in for a registry that somebody has deleted from Kafka. */
  #known: string | undefined;
  #renewals = 0;
  /** Whether an ACL is missing. Each further attempt would make the process unready for a while. */
  #isForbidden = false;

  constructor(options: RegistrarOptions) {
    this.#options = options;
  }

  /**
   * Returns what the registry says of the targets, after it has stored any change. Where forward has run before, even
   * without a target, a new one begins now, because its store may have got the log's past another way.
   *
   * @param nowMs when the targets were configured, Unix ms
   * @throws {LogError} if the log cannot be read
   */
  async register(targets: readonly Target[], nowMs: number): Promise<TargetRegistry> {
    const { log, groupPrefix } = this.#options;
    const candidates = await candidatesOf(log, groupPrefix, targets, nowMs);
    let before: TargetRegistry = [];
    let after: TargetRegistry = [];
    let backlogs: ReadonlyMap<string, Backlog | undefined> = new Map();
    const change = (latest = this.#known): string => {
      before = decodeRegistry(latest);
      after = matchTargets(before, candidates, latest === undefined ? 0 : nowMs).map((target) =>
        target.isRemoved ? { ...target, backlog: target.backlog ?? backlogs.get(target.id) } : target,
      );
      return encodeRegistry(after);
    };
    const stored = await readRegistryText(log, groupPrefix);
    if (change(stored) !== stored) {
      backlogs = await this.#backlogsOfRemoved(before, after, nowMs);
      await this.#write(change);
    }
    this.#known = encodeRegistry(after);
    const hadPosition = new Set(candidates.filter(({ hasPosition }) => hasPosition).map(({ name }) => name));
    for (const target of after) {
      const former = before.find(({ id }) => id === target.id);
      if (former !== undefined) this.#reportChange(former, target);
      else if (target.id !== target.name || !hadPosition.has(target.name)) this.#reportNew(target);
    }
    return configuredIn(after);
  }

  /**
   * Writes the registry again if it is gone, and once a day. Brokers expire the offsets of a group without members, and
   * operators delete such groups. Call it every {@link RENEW_MS}. Never rejects.
   */
  async renew(): Promise<void> {
    const { log, groupPrefix } = this.#options;
    const known = this.#known;
    if (known === undefined || this.#isForbidden) return;
    const stored = await readRegistryText(log, groupPrefix).catch(() => known);
    const isDue = ++this.#renewals % (DAY_MS / RENEW_MS) === 0;
    if (stored === undefined || isDue) await this.#write((latest) => latest ?? known);
  }

  /** Never rejects. */
  async #write(change: (latest: string | undefined) => string): Promise<void> {
    const { log, groupPrefix, logger, signal } = this.#options;
    const { group, topic, partition } = registryPlace(groupPrefix);
    const over = new AbortController();
    let failure: unknown = 'another instance holds it';
    const onClaim = async (claim: Claim): Promise<void> => {
      if (claim.partition === partition && !over.signal.aborted) {
        // At the end of the topic, Kafka's tools show no lag.
        const { end } = await log.bounds(topic, partition);
        await claim.commit(end, [], change(claim.progress));
        failure = undefined;
        over.abort();
      }
      await whenAborted(claim.signal);
    };
    const onError = (error: unknown): void => {
      if (over.signal.aborted) return;
      failure = error;
      if (error instanceof LogError && (error.reason === 'misconfigured' || error.reason === 'full')) over.abort();
    };
    try {
      const membership = await log.join({ group, topics: [topic], onClaim, onError });
      await sleep(LOCK_MS, AbortSignal.any([over.signal, signal]));
      await membership.leave();
    } catch (error) {
      onError(error);
    }
    this.#isForbidden = failure instanceof LogError && failure.reason === 'misconfigured';
    if (failure === undefined || signal.aborted) return;
    logger.warn({ group, error: failure }, 'cannot register the stores, so a renamed one may get the whole log again');
  }

  #reportNew({ name: target, startFrom, startMs }: KnownTarget): void {
    const { logger } = this.#options;
    if (startMs > 0)
      logger.info({ target, startFrom: startFrom || 'now', from: new Date(startMs).toISOString() }, 'new store begins');
    else logger.info({ target }, 'new store begins at the oldest record of the log');
  }

  #reportChange(former: KnownTarget, { id, name: target, isRemoved, startFrom, backlog }: KnownTarget): void {
    const { logger, groupPrefix } = this.#options;
    const group = targetGroup(groupPrefix, id);
    if (isRemoved) {
      if (former.isRemoved) return;
      const message = 'store is no longer configured, and the log keeps no samples for it';
      const remedy = 'if another entry took its place, send that what is missing with "tandem replay"';
      if (backlog === undefined) logger.info({ target, group }, message);
      else logger.warn({ target, group, unsentFrom: new Date(backlog.fromMs).toISOString(), remedy }, message);
    } else if (former.name !== target)
      logger.info({ target, was: former.name, group }, 'store renamed; it continues where it was');
    else if (former.isRemoved && startFrom !== '')
      logger.warn(
        { target, group, startFrom },
        'store is back with its old start_from, so it continues where it was; change its name and start_from to begin anew',
      );
    else if (former.isRemoved) logger.info({ target, group }, 'store is back; it continues where it was');
    else if (startFrom !== '' && startFrom !== former.startFrom)
      logger.warn({ target }, 'start_from does not move a store that has begun; change its name too to begin anew');
  }

  /** Returns what the targets lack that a change removes, by their IDs. Never rejects. */
  async #backlogsOfRemoved(
    before: TargetRegistry,
    after: TargetRegistry,
    nowMs: number,
  ): Promise<ReadonlyMap<string, Backlog | undefined>> {
    const { log, groupPrefix, signal } = this.#options;
    const added = after.filter(({ id }) => before.every((known) => known.id !== id));
    const kept = new Set(configuredIn(after).map(({ id }) => id));
    const backlogs = new Map<string, Backlog | undefined>();
    for (const { id } of configuredIn(before).filter((target) => !kept.has(target.id))) {
      // The ACL of a removed target's group may be gone, which must not keep the others from starting.
      backlogs.set(id, await backlogOf(id, { log, groupPrefix, added, nowMs, signal }).catch(() => undefined));
    }
    return backlogs;
  }
}
