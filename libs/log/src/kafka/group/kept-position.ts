import type { Logger } from '@tandem/runtime/telemetry';
import { withTimeout } from '@tandem/runtime/time';

import { messageOf } from '../../log-error.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { TopicLife } from '../cluster/topic-lives.ts';
import { committedOffset } from '../read/offsets.ts';
import { BrokerError } from '../wire/errors.ts';
import { commitLasting, type CommittedOffset, type OffsetFetchFields } from '../wire/offset-requests.ts';
import { retry } from '../wire/retry.ts';
import { commitPurpose, transactionalIdOf } from './transaction.ts';

/*
 * Kafka deletes the offsets of a group that has had no member for `offsets.retention.minutes`, and leaves no trace of
 * them. Only a commit outside a transaction can ask for more time. It cannot be fenced, so it goes to a second group,
 * which counts only when the first has no offset.
 */

export const RETENTION_MS = 2 * 365 * 24 * 3_600_000;
/** The most work that is repeated if a crash is followed by the expiry of the offsets. */
const INTERVAL_MS = 15_000;
/** A partition's next owner waits for the last copy. */
const LAST_COPY_MS = 1000;

/** The second group has the name of the first, and this. */
export const KEPT_SUFFIX = ':kept';

const keptIn = (fields: OffsetFetchFields): OffsetFetchFields => ({ ...fields, group: fields.group + KEPT_SUFFIX });

/** Returns a group's committed offset, or else its copy. It does not retry. */
export async function storedPosition(
  cluster: Cluster,
  fields: OffsetFetchFields,
): Promise<(CommittedOffset & { readonly isCopy: boolean }) | undefined> {
  const committed = await committedOffset(cluster, fields);
  if (committed !== undefined) return { ...committed, isCopy: false };
  const kept = await committedOffset(cluster, keptIn(fields)).catch((error: unknown) => {
    // ACLs that name each group do not cover the second one. The keeper reports that.
    if (error instanceof BrokerError && error.type === 'GROUP_AUTHORIZATION_FAILED') return undefined;
    throw error;
  });
  return kept && { ...kept, isCopy: true };
}

/** Copies a claim's position from time to time, and when the claim ends. */
export class PositionKeeper {
  readonly #cluster: Cluster;
  readonly #fields: OffsetFetchFields;
  readonly #purpose: string;
  readonly #logger: Logger;
  #position: CommittedOffset | undefined;
  #kept: CommittedOffset | undefined;
  /** The topic that the positions belong to. */
  #life: TopicLife | undefined;
  #timer: NodeJS.Timeout | undefined;
  #copying: Promise<void> = Promise.resolve();
  #isEnded = false;
  #hasWarned = false;

  constructor(cluster: Cluster, fields: OffsetFetchFields, logger: Logger) {
    this.#cluster = cluster;
    this.#fields = keptIn(fields);
    this.#purpose = commitPurpose(transactionalIdOf(fields.group, fields));
    this.#logger = logger;
  }

  /** Notes a position that is committed. The first is copied at once. */
  note(position: CommittedOffset): void {
    if (this.#timer === undefined) this.#schedule(0);
    this.#life ??= this.#cluster.lives.of(this.#fields.topic);
    const isSame = position.offset === this.#position?.offset && position.metadata === this.#position.metadata;
    if (!isSame) this.#position = position;
  }

  /** Copies even an unchanged position, because a former owner may have overwritten it. Never rejects. */
  async end(): Promise<void> {
    this.#isEnded = true;
    clearTimeout(this.#timer);
    const copied = this.#copying.then(() => this.#copy(undefined));
    await withTimeout(copied, LAST_COPY_MS, () => undefined);
  }

  #schedule(delayMs: number): void {
    if (this.#isEnded) return;
    this.#timer = setTimeout(() => {
      this.#copying = this.#copy(this.#kept).then(() => this.#schedule(INTERVAL_MS));
    }, delayMs).unref();
  }

  async #copy(unless: CommittedOffset | undefined): Promise<void> {
    const position = this.#position;
    if (position === undefined || position === unless || this.#life?.signal.aborted === true) return;
    try {
      await retry({ timeoutMs: LAST_COPY_MS, shouldRetry: isMoved }, () => this.#commit(position));
      this.#kept = position;
    } catch (error) {
      if (this.#hasWarned || !(error instanceof BrokerError) || error.transient) return;
      this.#hasWarned = true;
      this.#logger.warn(
        { group: this.#fields.group, cause: messageOf(error) },
        'Cannot keep a copy of the position, so a stop for longer than offsets.retention.minutes would lose it',
      );
    }
  }

  #commit(position: CommittedOffset): Promise<void> {
    return this.#cluster.withGroupCoordinator(this.#fields.group, async (node) => {
      await commitLasting(await this.#cluster.connection(node, this.#purpose), this.#fields, position, RETENTION_MS);
    });
  }
}

function isMoved(error: unknown): boolean {
  return error instanceof BrokerError && error.transient && error.type !== 'UNKNOWN_TOPIC_OR_PARTITION';
}
